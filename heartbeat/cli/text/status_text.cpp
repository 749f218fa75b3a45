#include "heartbeat/cli/text/status_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/nodes_text.hpp"
#include "heartbeat/cli/text/versions.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/assess.hpp"

#include <cstddef>
#include <map>
#include <vector>

namespace inquest::cli {
namespace {

const char* armed_text(const api::Status& status) {
    if (!status.armed) return "observing (no failover)";
    // A node checks only the devices of its peers.
    return status.fence.empty() && !status.peers.empty() ? "armed (no fence device)" : "armed";
}

std::string cluster_sentence(const Screen& screen, const api::Status& status) {
    if (status.removed)
        return status.node + " was removed from the cluster " + status.cluster + ".";
    std::string text = "Cluster " + paint(screen, Tone::strong, status.cluster) + " seen from " +
                       status.node + ": " +
                       (status.quorate ? "quorate" : paint(screen, Tone::bad, "NO QUORUM")) + ", " +
                       armed_text(status);
    if (status.ledger)
        text += status.coordinator ? ", coordinator " + *status.coordinator : ", no coordinator";
    return text + ".";
}

std::string nodes_sentence(const api::Status& status) {
    const auto [up, all] = count_nodes(status);
    if (all == 1) return "1 node is up.";
    if (up == all)
        return all == 2 ? "Both nodes are up." : "All " + std::to_string(all) + " nodes are up.";
    return std::to_string(up) + " of " + std::to_string(all) +
           (up == 1 ? " nodes is up." : " nodes are up.");
}

/// "VMs: 12 running, 1 waiting."
std::string vms_sentence(const api::Status& status) {
    std::map<std::string, std::size_t> counts;
    for (const api::BriefVm& vm : status.vms) ++counts[vm.state.text()];
    std::string text;
    for (const auto& [name, number] : counts)
        text += (text.empty() ? "VMs: " : ", ") + std::to_string(number) + " " + name;
    return text.empty() ? "" : text + ".";
}

/// A lost majority that was given up is told for ever: who was left out must never come back as it
/// was.
std::string recovery_sentence(const Screen& screen, const api::Status& status) {
    if (!status.recovered) return "";
    const api::QuorumRecovery& recovered = *status.recovered;
    std::string text = paint(screen, Tone::warning, "Recovered:") + " generation " +
                       std::to_string(recovered.generation) + " began at " + recovered.time +
                       " with " + recovered.survivor + " alone; " + recovered.person +
                       " confirmed that the majority before it is lost.";
    if (!recovered.left_out.empty())
        text += " Left out, to be reset (`inquest reset-node`) before they are invited again: " +
                join(recovered.left_out, ", ") + ".";
    return text;
}

/// The lease is news only while it runs out.
std::string lease_sentence(const api::Status& status) {
    if (!status.lease_remaining || status.removed) return "";
    const Duration left = *status.lease_remaining;
    if (left <= Duration::zero()) return "Lease: none.";
    if (status.quorate && !status.condemned && left > status.lease.length / 2) return "";
    return "Lease: " + format_duration(left) + " of " + format_duration(status.lease.length) +
           " left.";
}

/// A watchdog that does not work is an item of the list.
std::string watchdog_sentence(const api::Status& status) {
    const api::WatchdogState& watchdog = status.watchdog;
    if (status.removed || !watchdog.open || !watchdog.fed || !watchdog.feed_error.empty() ||
        !watchdog.trouble.empty())
        return "";
    std::string text = "Watchdog: " + watchdog.device + ", fed; ";
    if (status.guests == RunningVms::none) return text + "no guarded VM runs here.";
    text += status.guests == RunningVms::some ? "VMs run" : "VMs may run";
    if (!watchdog.enforces_lease) return text + "; since `inquest disarm` they need no lease.";
    return text + "; reset within " +
           format_duration(watchdog.reset_within.value_or(Duration::zero())) +
           " of losing the lease.";
}

}  // namespace

std::string status_text(const Screen& screen, const api::Status& status, const api::Health& list) {
    std::string text =
        brief_health_text(screen, list) + "\n" + nodes_text(screen, status, list) + "\n";
    for (const std::string& fact :
         {cluster_sentence(screen, status), nodes_sentence(status) + " " + vms_sentence(status),
          lease_sentence(status), watchdog_sentence(status), recovery_sentence(screen, status),
          versions_sentence(status, INQUEST_VERSION)}) {
        if (!fact.empty()) text += paragraph("", fact, screen.width);
    }
    return text;
}

std::string warnings_text(const Screen& screen, const api::Status& status) {
    const api::Health list = health::assess({status, {}, {}, {}}).list;
    std::string text;
    for (const api::Item& item :
         flat_items(list, {"fence-order-open", "paths-share-a-part", "path-unreliable", "path-mtu",
                           "node-unfenceable", "fence-device-failed"}))
        text += paragraph("",
                          paint(screen, Tone::warning, "Warning:") + " " + what_and_cause(item) +
                              ". " + item.remedy,
                          screen.width);
    return text;
}

}  // namespace inquest::cli
