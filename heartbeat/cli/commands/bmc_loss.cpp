#include "heartbeat/cli/commands/bmc_loss.hpp"

#include "heartbeat/config/fence_agents.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/watchdog/trust.hpp"

#include <algorithm>
#include <optional>

namespace inquest::cli {
namespace {

bool is_bmc_part(const FenceMethod& part, std::span<const FenceDevice> devices) {
    const auto device = std::ranges::find(devices, part.device, &FenceDevice::name);
    return device != devices.end() &&
           config::kind_of_agent(device->agent) == config::AgentKind::controller;
}

bool works_without_bmc(const FenceMethod& part, std::span<const FenceDevice> devices,
                       Trusted watchdog) {
    switch (part.kind) {
        case FenceMethod::Kind::device: return !is_bmc_part(part, devices);
        case FenceMethod::Kind::self_fencing: return watchdog == Trusted::yes;
        case FenceMethod::Kind::operator_confirmed: break;
    }
    return false;
}

/// Nothing: that node has not opened a watchdog.
std::optional<Trusted> trust_in(const Json& node) {
    const Json& terms = object_of(node, "terms");
    if (terms.empty()) return std::nullopt;
    return flag_of(terms, "trusted") ? Trusted::yes : Trusted::no;
}

std::optional<Trusted> peer_trust(const Json& status, const std::string& node) {
    for (const Json& peer : list_of(status, "peers")) {
        if (text_of(peer, "name") == node) return trust_in(peer);
    }
    return std::nullopt;
}

/// What this node has committed, or else will commit.
std::optional<Trusted> own_trust(const config::HostConfig& host, const Json& status) {
    const auto committed = trust_in(status);
    return committed || !host.watchdog ? committed : watchdog::expected_trust(*host.watchdog);
}

std::string stay_down(const std::vector<std::string>& nodes, const std::string& cause) {
    return "if " + join(nodes, " or ") +
           " loses power together with its BMC, its VMs stay down until `inquest confirm-off`, "
           "because " +
           cause;
}

}  // namespace

bool depends_on_bmc(const FenceTopology& plan, std::span<const FenceDevice> devices,
                    Trusted watchdog) {
    const auto is_bmc = [&](const FenceMethod& part) { return is_bmc_part(part, devices); };
    const auto works = [&](const FenceMethod& part) {
        return works_without_bmc(part, devices, watchdog);
    };
    bool uses_bmc = false;
    for (const FenceLevel& level : plan.levels) {
        if (std::ranges::all_of(level, works)) return false;
        uses_bmc = uses_bmc || std::ranges::any_of(level, is_bmc);
    }
    return uses_bmc;
}

std::vector<BmcLossWarning> bmc_loss_warnings(const config::HostConfig& host, const Json& status) {
    std::vector<std::string> untrusted, without_level;
    for (const MemberConfig& member : host.cluster.members) {
        const Trusted trust =
            (member.id == host.self ? own_trust(host, status) : peer_trust(status, member.name))
                .value_or(Trusted::yes);
        if (member.role != Role::witness &&
            depends_on_bmc(member.fence, host.cluster.devices, trust))
            (trust == Trusted::no ? untrusted : without_level).push_back(member.name);
    }
    std::vector<BmcLossWarning> warnings;
    if (!untrusted.empty())
        warnings.push_back({stay_down(untrusted, "its watchdog is not trusted"),
                            "trust it there with `inquest setup` or `trusted_because`, or add a "
                            "switched power strip as a level"});
    if (!without_level.empty())
        warnings.push_back(
            {stay_down(without_level, "no fencing level works without the BMC"),
             "add a switched power strip, or the level `self` if no VM has `keep-running`"});
    return warnings;
}

bool awaits_watchdogs(const config::HostConfig& host, const Json& status) {
    const auto& members = host.cluster.members;
    return std::ranges::any_of(list_of(status, "peers"), [&](const Json& peer) {
        const auto member = std::ranges::find(members, text_of(peer, "name"), &MemberConfig::name);
        return member != members.end() && text_of(peer, "verdict") == "alive" && !trust_in(peer) &&
               depends_on_bmc(member->fence, host.cluster.devices, Trusted::no) &&
               !depends_on_bmc(member->fence, host.cluster.devices, Trusted::yes);
    });
}

}  // namespace inquest::cli
