// Opens the ledger before the event loop starts, and derives the configuration to run with.
//
// The ledger wins over cluster.toml. The files count alone only where there is no ledger, or where
// an invited node has not received its first entries yet.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/host_files.hpp"
#include "heartbeat/daemon/membership/bootstrap.hpp"

#include <filesystem>
#include <optional>
#include <vector>

namespace inquest::daemon {

struct MembershipStart {
    LedgerStart start;
    std::optional<agreement::Agreement> agreement;  ///< if there is a ledger
    HostFiles files;                                ///< the configuration to run with
    bool file_differs = false;                      ///< cluster.toml differs from it
};

/// Also carries out a pending `init`, `join` or recovery. `scratch` is empty, or a folder for a
/// copy of a ledger that cannot be written. Throws Failure.
MembershipStart load_membership(const Identity& identity, HardwareId hardware,
                                const std::filesystem::path& etc,
                                const std::filesystem::path& state, HostFiles files,
                                const std::filesystem::path& scratch);

/// False for an invited node that has received no entry yet. It runs with its token's contents.
bool is_member(const ClusterState& state, MemberId self);

/// The configuration by the committed state, with this host's own settings from `here`.
HostFiles committed_files(const ClusterState& state, const config::HostConfig& here,
                          const std::vector<AgreedKey>& keys);

}  // namespace inquest::daemon
