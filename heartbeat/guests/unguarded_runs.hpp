// libvirt keeps a definition on each node, so a VM may run or start unguarded on one host while it
// is guarded on another. These rules keep that from becoming a second copy.
#pragma once

#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/control.hpp"
#include "heartbeat/wire/local/vm_definitions.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::guests {

/// True if the state has the entry of this boot, and so each VM that was guarded before it.
bool knows_boot(const ClusterState& state, const ThisBoot& here);

/// Adds the findings that name this host's running unguarded VMs.
void report_unguarded(const std::vector<VmUuid>& vms, placement::Findings& findings);

/// The names of the other hosts that have not confirmed that the VM is stopped there, and are not
/// proven off. Empty for a VM that runs here, is guarded already, or has one definition only.
std::vector<std::string> possible_runners(const ClusterState& state, const placement::Hosts& hosts,
                                          MemberId self, const wire::VmLookupResult& found);

/// Why the VM cannot be guarded; nothing if no other host may run it, now or at its next boot.
std::optional<wire::ErrorMessage> unconfirmed_stop(const ClusterState& state,
                                                   const placement::Hosts& hosts, MemberId self,
                                                   const wire::VmLookupResult& found);

}  // namespace inquest::guests
