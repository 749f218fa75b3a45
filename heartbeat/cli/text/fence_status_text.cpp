#include "heartbeat/cli/text/fence_status_text.hpp"

#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace inquest::cli {
namespace {

bool is_asked(const Json& one) {
    const auto ready = one.find("ready");
    return ready != one.end() && ready->is_boolean();
}

std::string state(const Screen& screen, const Json& one) {
    if (!is_asked(one)) return "not checked";
    if (flag_of(one, "slow") && flag_of(one, "ready")) return paint(screen, Tone::warning, "slow");
    return flag_of(one, "ready") ? paint(screen, Tone::good, "ready")
                                 : paint(screen, Tone::bad, "NOT READY");
}

/// One line for each node whose first level is not known to work, then the warnings.
std::string summary(const Screen& screen, const Json& status) {
    std::string text;
    const auto add = [&](const std::string& first, const std::string& sentence) {
        text += paragraph(first, sentence, screen.width);
    };
    for (const Json& one : list_of(status, "fenceable")) {
        const std::string node = text_of(one, "node");
        const std::string state = text_of(one, "state");
        if (state == "unfenceable")
            add("", paint(screen, Tone::bad,
                          node + " CANNOT BE FENCED: none of its levels would work"));
        else if (state == "later-level" && !flag_of(status, "armed"))
            add("", "the first fence level of " + node +
                        " would fail; a later `self` level is not checked while disarmed");
        else if (state == "later-level")
            add("", node + " can be fenced only by a later level: the first would fail");
        else if (state == "unknown")
            add("", "this node has no result for the fence devices of " + node + " yet");
    }
    for (const Json& one : list_of(status, "fence_warnings")) {
        add(paint(screen, Tone::bad, "warning: "), text_of(one, "what"));
        add("  ", text_of(one, "remedy"));
    }
    return text.empty() ? "" : "\n" + text;
}

Json sorted_devices(const Json& status) {
    Json all = list_of(status, "fence");
    const auto key = [](const Json& one) {
        return std::tuple(text_of(one, "node"), text_of(one, "device"), text_of(one, "from"));
    };
    std::sort(all.begin(), all.end(),
              [&](const Json& a, const Json& b) { return key(a) < key(b); });
    return all;
}

std::string probe_detail(const Json& status, const Json& probe) {
    for (const Json& peer : list_of(status, "peers")) {
        const std::string verdict = text_of(peer, "verdict");
        const bool is_down =
            verdict == "lost" || verdict == "held" || verdict == "fenced" || verdict == "left";
        if (is_down && text_of(peer, "name") == text_of(probe, "from"))
            return text_of(peer, "name") + " is down now";
    }
    return flag_of(probe, "outdated") ? "power state outdated" : text_of(probe, "why");
}

bool is_unfenceable(const Json& status) {
    const Json& all = list_of(status, "fenceable");
    return std::any_of(all.begin(), all.end(),
                       [](const Json& one) { return text_of(one, "state") == "unfenceable"; });
}

/// The reason why a slow device is not ready precedes its answer.
bool probe_says_off(const Json& probe) {
    return (flag_of(probe, "ready") || flag_of(probe, "slow")) && !flag_of(probe, "outdated") &&
           text_of(probe, "why").ends_with(wire::status_off);
}

}  // namespace

bool is_node_running(const Json& status, const std::string& node) {
    for (const Json& peer : list_of(status, "peers")) {
        const std::string verdict = text_of(peer, "verdict");
        if (text_of(peer, "name") == node) return verdict == "alive" || verdict == "degraded";
    }
    return node == text_of(status, "node");
}

std::string fence_status_text(const Screen& screen, const Json& status) {
    Column nodes{"node", {}}, devices{"device", {}}, from{"from", {}}, states{"state", {}},
        ages{"checked", {}}, details{"detail", {}};
    for (const Json& one : sorted_devices(status)) {
        nodes.cells.push_back(text_of(one, "node"));
        devices.cells.push_back(text_of(one, "device"));
        from.cells.push_back(text_of(one, "from"));
        states.cells.push_back(state(screen, one));
        const auto age = age_of(one, "age_ms");
        ages.cells.push_back(age ? format_duration(*age) + " ago" : "-");
        details.cells.push_back(probe_detail(status, one));
    }
    if (nodes.cells.empty())
        return "No fence device is known to this node. See docs/guides/fencing.md.\n";
    return table(screen, {nodes, devices, from, states, ages, details}) + summary(screen, status);
}

wire::Exit fence_status_exit(const Json& status) {
    const Json& all = list_of(status, "fence");
    const bool bad = std::any_of(all.begin(), all.end(), [](const Json& one) {
        return is_asked(one) && !flag_of(one, "ready");
    });
    return bad || is_unfenceable(status) ? wire::Exit::degraded : wire::Exit::healthy;
}

std::vector<FalsePowerOff> false_power_offs(const Json& status,
                                            const std::vector<FenceDevice>& devices) {
    std::vector<FalsePowerOff> found;
    std::set<std::pair<std::string, std::string>> named;
    for (const Json& probe : list_of(status, "fence")) {
        const std::string node = text_of(probe, "node"), name = text_of(probe, "device");
        const auto device = std::ranges::find(devices, name, &FenceDevice::name);
        if (device == devices.end() || device->proves != FenceProof::power) continue;
        if (!probe_says_off(probe) || !is_node_running(status, node)) continue;
        if (!named.emplace(node, name).second) continue;
        found.push_back({node,
                         name + " reports " + node +
                             " off while it runs, so it would confirm a fence without stopping it",
                         "check its address and plug, which may belong to another machine"});
    }
    return found;
}

}  // namespace inquest::cli
