// Says what the cluster does for a VM that lacks its storage or its uplink.
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/placement/recovery.hpp"

#include <fmt/format.h>

namespace inquest::placement {

std::string describe(const ClusterState& state, const Trouble& trouble) {
    const bool is_storage = trouble.kind == Trouble::Kind::storage;
    const bool is_live = !is_storage && trouble.blocker.empty();
    const AgreedMember* to = state.member(trouble.to);
    const std::string there = to == nullptr ? "another node" : to->name;
    switch (trouble.outlook) {
        case Trouble::Outlook::moves:
            return (is_storage ? "it restarts on " : "it migrates to ") + there;
        case Trouble::Outlook::awaits_restart:
            return fmt::format("it cannot migrate live ({}), and restarts on {} if that lasts {}",
                               trouble.blocker, there, text(network_restart_delay));
        case Trouble::Outlook::restarts:
            return "it restarts on " + there + ", unless it can still migrate";
        case Trouble::Outlook::fences:
            return fmt::format(
                "it restarts elsewhere once {} has handed over its healthy VMs and is fenced",
                state.member(trouble.owner)->name);
        case Trouble::Outlook::no_better_node:
            return is_storage ? "it stays, because no other node reads all its disks, or none for "
                                "long enough"
                              : "it stays, because no other node has that uplink either";
        case Trouble::Outlook::only_reported:
            return is_storage ? "it stays, because it lacks `--on-storage-loss recover`"
                              : "it stays, because it lacks `--on-network-loss migrate`";
        case Trouble::Outlook::disarmed:
            return fmt::format("an armed cluster would {} it {} {}",
                               is_live ? "migrate" : "restart", is_live ? "to" : "on", there);
        case Trouble::Outlook::blocked: break;
    }
    return "it stays, because " + trouble.blocker;
}

}  // namespace inquest::placement
