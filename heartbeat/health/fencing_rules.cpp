// Would each node be fenced if it failed now?
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

namespace inquest::health {
namespace {

/// A failing device is probed each minute, so an older result has been left behind.
constexpr Duration probe_age_max = 5min;

bool is_running(const api::Status& status, const std::string& node) {
    const api::Peer* peer = find_peer(status, node);
    return peer == nullptr ? !status.condemned : is_up(*peer) && !peer->condemned;
}

bool is_current(const api::Status& status, const api::FenceProbe& probe) {
    return probe.ready && probe.age < probe_age_max && is_running(status, probe.from);
}

/// Only the node that timed a device knows that it is too slow, and its `doctor` reports that.
bool has_failed(const api::FenceProbe& probe) { return probe.ready == false && probe.slow != true; }

bool is_contradicted(const api::Status& status, const std::string& node) {
    return std::ranges::count(status.contradicted, node, &api::ContradictedDevice::node) > 0;
}

/// A node whose inquest-fenced is stopped has not asked the device at all.
std::string repair_remedy(const api::Status& status, const std::string& node) {
    std::set<std::string> stopped;
    bool has_device_failed = false;
    for (const api::FenceProbe& probe : status.fence) {
        if (probe.node != node || !has_failed(probe) || !is_current(status, probe)) continue;
        if (probe.why.find("inquest-fenced is not listening") == std::string::npos)
            has_device_failed = true;
        else
            stopped.insert(probe.from);
    }
    if (!has_device_failed && !stopped.empty())
        return "Run `systemctl start inquest-fenced` on " +
               listing({stopped.begin(), stopped.end()}) + ". Inquest tries again each minute.";
    return "Inquest tries again each minute. Check the device's power, network and password. Then "
           "run `inquest fence test " +
           node + "` on another node. `inquest fence status` shows the result of each node.";
}

/// "bmc-n3 from n1 and n2: timed out". It covers `device` for all nodes, or else all devices of
/// `node`.
std::string device_failures(const api::Status& status, const std::string& node,
                            const std::string& device = "") {
    std::map<std::pair<std::string, std::string>, std::set<std::string>> probers;
    for (const api::FenceProbe& probe : status.fence) {
        if ((device.empty() ? probe.node == node : probe.device == device) && has_failed(probe) &&
            is_current(status, probe))
            probers[{probe.device, probe.why}].insert(probe.from);
    }
    std::vector<std::string> clauses;
    clauses.reserve(probers.size());
    for (const auto& [failure, nodes] : probers)
        clauses.push_back(fmt::format("{} from {}: {}", failure.first,
                                      listing({nodes.begin(), nodes.end()}), failure.second));
    return join(clauses, "; ");
}

void check_probes(const api::Status& status, Raised& raise) {
    std::map<std::pair<std::string, std::string>, std::set<std::string>> failing;
    for (const api::FenceProbe& probe : status.fence) {
        if (is_current(status, probe) && has_failed(probe))
            failing[{probe.node, probe.device}].insert(probe.from);
    }
    for (const auto& [target, probers] : failing) {
        const auto& [node, device] = target;
        raise("fence-device-failed", {.subject = device,
                                      .node = node,
                                      .what = "the fence device " + device + " does not work",
                                      .cause = device_failures(status, node, device),
                                      .remedy = repair_remedy(status, node)});
        if (probers.contains(status.node)) raise.show_last("fencing");
    }
    for (Finding& finding : devices_saying_off(status)) raise.all.push_back(std::move(finding));
}

void check_proofs(const api::Status& status, Raised& raise) {
    for (const api::ContradictedDevice& one : status.contradicted) {
        const Finding finding{.subject = one.node + "/" + one.device,
                              .node = one.node,
                              .what = one.device + " does not switch " + one.node,
                              .cause = one.what,
                              .remedy = one.remedy};
        if (one.evidence == Contradiction::Evidence::false_fence)
            raise("false-fence", finding).what = one.node + " kept running after it was fenced";
        else if (one.evidence == Contradiction::Evidence::other_silent)
            raise("fence-device-wrong", finding).what = one.device + " may not switch " + one.node;
        else
            raise("fence-device-wrong", finding);
        raise.show_last("fencing of " + one.node).what = one.what;
    }
    for (const api::CutOffMachine& one : status.removed_machines) {
        raise("removed-machine", {.subject = one.node,
                                  .what = "the removed machine " + one.node + " is not proven off",
                                  .cause = one.what,
                                  .remedy = one.remedy});
        raise.show_last("fencing of " + one.node).what = one.what;
    }
}

/// Empty: it would be fenced, or the cluster only observes.
std::string why_unfenced(const Replies& replies, const std::string& node,
                         api::ForecastFault fault) {
    const api::Outage* outage = forecast_of(replies.vms, node, fault);
    return outage == nullptr ? "" : outage->why_unfenced;
}

void check_levels(const Replies& replies, const api::Fenceable& one, Raised& raise) {
    const std::string& node = one.node;
    const std::string failures = device_failures(replies.status, node);
    std::string why = why_unfenced(replies, node, api::ForecastFault::hang);
    if (why.empty() && one.state == FenceReadiness::unfenceable)
        why = "none of its fencing levels would work";
    if (!why.empty()) {
        raise.on(node, "node-unfenceable",
                 {.what = node + " cannot be fenced",
                  .cause = why + (failures.empty() ? "" : "; " + failures),
                  .remedy = failures.empty() ? "Run `inquest setup` on " + node +
                                                   ", and give it a BMC or a trusted watchdog."
                                             : repair_remedy(replies.status, node)});
        // A device that fails has its own row, and so has a watchdog that is not open.
        const api::Room* room = find_room(replies.vms, node);
        if (one.state == FenceReadiness::unplanned && room != nullptr && room->enforces)
            raise.show_last("failover of " + node);
    } else if (one.state == FenceReadiness::later && failures.empty()) {
        raise.on(node, "fence-device-failed",
                 {.what = "the first fence level of " + node + " would fail",
                  .cause = "it counts on a device or a watchdog that proves nothing now",
                  .remedy = "See `inquest fence status`."});
    }
    const std::string why_cut = why_unfenced(replies, node, api::ForecastFault::power_and_bmc);
    if (why_cut.empty()) return;
    raise.on(node, "power-cut-no-failover",
             {.what = "if " + node + " loses power together with its BMC, its VMs stay down",
              .cause = "then " + why_cut,
              .remedy = power_cut_remedy(node)});
    // If nothing fences the node at all, the cause has its own row.
    if (why.empty()) raise.show_last("power cut");
}

}  // namespace

std::string power_cut_remedy(const std::string& nodes) {
    return "Run `inquest setup` on " + nodes +
           ". If it offers that, choose the board's watchdog or trust watchdog-mux, and reboot in "
           "maintenance mode. Or add a storage cut or a power strip to the fencing levels.";
}

std::vector<Finding> devices_saying_off(const api::Status& status) {
    std::set<std::pair<std::string, std::string>> off;
    for (const api::FenceProbe& probe : status.fence) {
        if (is_current(status, probe) && !has_failed(probe) &&
            probe.power == wire::PowerReply::off && !probe.outdated &&
            is_running(status, probe.node) && !is_contradicted(status, probe.node))
            off.emplace(probe.node, probe.device);
    }
    std::vector<Finding> all;
    all.reserve(off.size());
    for (const auto& [node, device] : off)
        all.push_back(finding_of(
            "fence-device-says-off",
            {.subject = fmt::format("{}/{}", node, device),
             .node = node,
             .what = fmt::format("{} reports {} off while it runs", device, node),
             .cause =
                 "its address or plug is that of another machine, or a storage cut still stands",
             .remedy = "Check the device's address and plug. `inquest doctor` on " + node +
                       " shows a cut."}));
    return all;
}

void check_fencing(const Replies& replies, Raised& raise) {
    check_proofs(replies.status, raise);
    check_probes(replies.status, raise);
    for (const api::Fenceable& one : replies.status.fenceable) check_levels(replies, one, raise);
}

}  // namespace inquest::health
