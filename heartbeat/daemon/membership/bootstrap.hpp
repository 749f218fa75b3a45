// Decides at the start how this node gets its ledger: by founding a cluster, by an invitation, from
// a backup, or from the existing file. Without any of these, cluster.toml defines the members.
//
//   STATE/begin      written by `inquest init` or `join`: "found UUID", "join MEMBER SECRET", or
//                    "restore WALL PERSON" with a backup in STATE/restore; deleted when done
//   STATE/join-seed  the secret with which `inquest join` has fetched the keys; deleted with it
//   STATE/member     this node's member id. If it exists without ledger.db, the ledger is lost,
//                    and the node does not vote
//   STATE/removed    the cluster has removed this node; it stays out until it is reset
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/ledger/snapshot.hpp"
#include "heartbeat/store/database.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <tl/expected.hpp>

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace inquest::daemon {

struct BeginFounding {
    ClusterUuid uuid{};
};
struct BeginJoining {
    MemberId member;
    wire::Secret secret{};
};
struct BeginRestoring {
    std::int64_t wall_seconds = 0;  ///< Unix time of the confirmation
    std::string user;
};
using Begin = std::variant<BeginFounding, BeginJoining, BeginRestoring>;

/// Parses the contents of STATE/begin.
tl::expected<Begin, std::string> parse_begin(std::string_view text);

/// The ledger of a new cluster whose only member is this node, as its files describe it: a snapshot
/// at supported_level, without entries. `keys` is the text of cluster.keys.
ledger::Restored founding(const config::HostConfig& here, const ClusterUuid& uuid,
                          std::string_view keys, std::int64_t wall_seconds);

/// This node's ledger as the start finds it.
struct LedgerStart {
    enum class Mode : std::uint8_t {
        files_only,  ///< no ledger is wanted: cluster.toml defines the members
        ledger,
        ledger_lost,  ///< the node sends heartbeats, but does not vote
        removed,      ///< the others have removed it
    };
    Mode mode = Mode::files_only;
    std::optional<store::Database::Opened> opened;  ///< of mode `ledger`
    std::optional<wire::Secret> secret;  ///< of the invitation, until the node has joined
    /// For the administrator: why the ledger is lost, or why the node was removed. In mode
    /// `ledger`, the outcome of a recovery.
    std::string word;
    bool generation_began = false;       ///< at this start: a recovery, or a restored backup
    bool was_begun = false;              ///< a command has just written STATE/begin and the files
    std::optional<Error> write_error{};  ///< why `opened` is only a copy of the ledger
};

/// Opens the ledger, or creates it if STATE/begin asks for that. After an error the daemon must not
/// start.
tl::expected<LedgerStart, std::string> begin_membership(const std::filesystem::path& state,
                                                        const Identity& boot,
                                                        const config::HostConfig& here,
                                                        std::string_view keys,
                                                        std::int64_t wall_seconds);

/// For a restart on a state directory that cannot be written. The node reads a copy of its ledger,
/// made in `scratch`, so that it keeps its lease and goes on granting. It must never vote by it.
tl::expected<LedgerStart, std::string> begin_from_copy(const std::filesystem::path& state,
                                                       const config::HostConfig& here,
                                                       const std::filesystem::path& scratch);

/// Deletes STATE/begin, once the invitation is accepted or the cluster is founded.
void end_bootstrap(const std::filesystem::path& state);
/// Writes STATE/removed durably, if the disk allows it.
void mark_removed(const std::filesystem::path& state, std::string_view word);

}  // namespace inquest::daemon
