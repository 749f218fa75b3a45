#include "heartbeat/cli/text/fence_status_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/checks.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace inquest::cli {
namespace {

std::string state(const Screen& screen, const api::FenceProbe& probe) {
    if (!probe.ready) return "not checked";
    if (!*probe.ready) return paint(screen, Tone::bad, "NOT READY");
    return probe.slow == true ? paint(screen, Tone::warning, "slow")
                              : paint(screen, Tone::good, "ready");
}

/// The findings on fencing, then what inquestd says of the devices beyond them.
std::string fencing_findings(const Screen& screen, const api::Status& status,
                             const api::Health& list) {
    const std::vector<api::Item> items =
        flat_items(list, {"no-quorum", "node-unfenceable", "power-cut-no-failover",
                          "fence-device-failed", "fence-device-says-off", "fence-device-wrong",
                          "false-fence", "removed-machine", "storage-uncovered"});
    std::string text, notes;
    for (const api::Item& item : items) text += "\n" + item_text(screen, item, list.time);
    for (const api::Fenceable& one : status.fenceable) {
        if (one.state == FenceReadiness::unknown)
            notes += paragraph(
                "", "this node has no result for the fence devices of " + one.node + " yet",
                screen.width);
    }
    for (const api::Warning& one : status.fence_warnings) {
        if (std::ranges::count(items, one.what, &api::Item::cause) > 0) continue;
        notes += paragraph(paint(screen, Tone::bad, "warning: "), one.what, screen.width) +
                 paragraph("  ", one.remedy, screen.width);
    }
    return text + (notes.empty() ? "" : "\n" + notes);
}

std::vector<api::FenceProbe> sorted_devices(const api::Status& status) {
    std::vector<api::FenceProbe> all = status.fence;
    std::ranges::sort(all, {}, [](const api::FenceProbe& one) {
        return std::tie(one.node, one.device, one.from);
    });
    return all;
}

std::string probe_detail(const api::Status& status, const api::FenceProbe& probe) {
    if (const api::Peer* peer = find_peer(status, probe.from)) {
        for (const Verdict down : {Verdict::lost, Verdict::held, Verdict::fenced, Verdict::left}) {
            if (peer->verdict == down) return peer->name + " is down now";
        }
    }
    return probe.outdated ? "power state outdated" : probe.why;
}

bool is_unfenceable(const api::Status& status) {
    return std::ranges::any_of(status.fenceable, [](const api::Fenceable& one) {
        return one.state == FenceReadiness::unfenceable;
    });
}

}  // namespace

bool is_node_running(const api::Status& status, const std::string& node) {
    const api::Peer* peer = find_peer(status, node);
    return peer == nullptr ? node == status.node : is_heard(*peer);
}

std::string fence_status_text(const Screen& screen, const api::Status& status,
                              const api::Health& list) {
    Column nodes{"node", {}}, devices{"device", {}}, from{"from", {}}, states{"state", {}},
        ages{"checked", {}}, details{"detail", {}};
    for (const api::FenceProbe& one : sorted_devices(status)) {
        nodes.cells.push_back(one.node);
        devices.cells.push_back(one.device);
        from.cells.push_back(one.from);
        states.cells.push_back(state(screen, one));
        const auto age = one.age;
        ages.cells.push_back(age ? format_duration(*age) + " ago" : "-");
        details.cells.push_back(probe_detail(status, one));
    }
    if (nodes.cells.empty() && status.peers.empty())
        return "This node is the only member, so no fence device is checked.\n" +
               fencing_findings(screen, status, list);
    if (nodes.cells.empty())
        return "No fence device is known to this node. See docs/reference/fencing.md.\n" +
               fencing_findings(screen, status, list);
    return table(screen, {nodes, devices, from, states, ages, details}) +
           fencing_findings(screen, status, list);
}

wire::Exit fence_status_exit(const api::Status& status) {
    const auto& all = status.fence;
    const bool bad = std::any_of(all.begin(), all.end(),
                                 [](const api::FenceProbe& one) { return one.ready == false; });
    return bad || is_unfenceable(status) ? wire::Exit::degraded : wire::Exit::healthy;
}

api::Checks false_power_offs(const api::Status& status, const std::vector<FenceDevice>& devices) {
    api::Checks found;
    for (const api::Finding& finding : health::devices_saying_off(status)) {
        const std::string name = finding.subject.substr(finding.node.size() + 1);
        const auto device = std::ranges::find(devices, name, &FenceDevice::name);
        if (device == devices.end() || device->proves != FenceProof::power) continue;
        found.push_back(health::check_of("fencing of " + finding.node, finding, status.node));
        found.back().subject = finding.node;
    }
    return found;
}

}  // namespace inquest::cli
