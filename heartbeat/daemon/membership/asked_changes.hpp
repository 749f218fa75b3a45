// Turns an administrator's request into a ledger entry: it resolves names to ids, and generates the
// random values. The caller submits the entry; the ledger's rules may still refuse it.
#pragma once

#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/guests/vm_requests.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/local/change.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <optional>

namespace inquest::daemon {

struct AskedChange {
    ClusterEntry::Body body;
    std::optional<wire::Secret> secret;  ///< of an invitation; returned to the client once
    bool more = false;  ///< the change takes several entries: the client must ask again
};

/// Where it is asked.
struct AskedHere {
    guests::ThisBoot boot;
    const wire::VmLookupResult* found = nullptr;  ///< the VM in question, as the hypervisor has it
    VmDefinition digested{};         ///< the definition of `found`, if the caller has kept it
    std::int64_t seconds_ahead = 0;  ///< of the coordinator's clock, by which tokens expire
};

/// Fails for an unknown name, an invalid address or an unknown path.
tl::expected<AskedChange, wire::ErrorMessage> entry_for(const wire::Change& change,
                                                        const ClusterState& state,
                                                        const AskedHere& here);

}  // namespace inquest::daemon
