// What an administrator asks for, as a sentence of the ledger: names become numbers, and what must
// be drawn by chance is drawn.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/guests/asked_vms.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/local/change.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <tl/expected.hpp>

#include <optional>

namespace inquest::daemon {

struct AskedChange {
    ClusterEntry::Body body;
    std::optional<wire::Secret> secret;  ///< of an invitation; told to whoever asked, once
    bool more = false;  ///< the same change must be asked for again: it takes several sentences
};

/// Where it is asked.
struct AskedHere {
    guests::ThisBoot boot;
    const wire::CandidateFound* found =
        nullptr;  ///< the VM that is meant, as its hypervisor has it
};

/// Error: a name that nobody has, an address that is none, a path that is not there.
tl::expected<AskedChange, wire::Complaint> sentence_of(const wire::Change& change,
                                                       const ClusterState& state,
                                                       const AskedHere& here);

}  // namespace inquest::daemon
