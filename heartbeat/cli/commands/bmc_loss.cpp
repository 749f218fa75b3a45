#include "heartbeat/cli/commands/bmc_loss.hpp"

#include "heartbeat/core/settings/fence_agents.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/checks.hpp"
#include "heartbeat/watchdog/trust.hpp"

#include <algorithm>
#include <optional>

namespace inquest::cli {
namespace {

bool is_bmc_part(const FenceMethod& part, std::span<const FenceDevice> devices) {
    const auto device = std::ranges::find(devices, part.device, &FenceDevice::name);
    return device != devices.end() && kind_of_agent(device->agent) == AgentKind::controller;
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
std::optional<Trusted> trust_in(const std::optional<api::Terms>& terms) {
    if (!terms) return std::nullopt;
    return terms->trusted ? Trusted::yes : Trusted::no;
}

std::optional<Trusted> peer_trust(const api::Status& status, const std::string& node) {
    const api::Peer* peer = find_peer(status, node);
    return peer == nullptr ? std::nullopt : trust_in(peer->terms);
}

/// What this node has committed, or else will commit.
std::optional<Trusted> own_trust(const config::HostConfig& host, const api::Status& status) {
    const auto committed = trust_in(status.terms);
    return committed || !host.watchdog ? committed : watchdog::expected_trust(*host.watchdog);
}

api::Check stay_down(const std::vector<std::string>& nodes, const std::string& cause) {
    return {
        "power cut", api::Check::warning,
        "if " + join(nodes, " or ") +
            " loses power together with its BMC, its VMs stay down until `inquest confirm-off`, "
            "because " +
            cause,
        health::power_cut_remedy(listing(nodes)), "power-cut-no-failover"};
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

bool is_trusted_after_reboot(const config::HostConfig& host, const api::Status& status) {
    return host.watchdog && watchdog::overrules_doubt(host.watchdog->trusted_because) &&
           status.watchdog.open && trust_in(status.terms) == Trusted::no;
}

api::Checks bmc_loss_warnings(const config::HostConfig& host, const api::Status& status) {
    std::vector<std::string> untrusted, without_level;
    for (const MemberConfig& member : host.cluster.members) {
        const Trusted trust =
            (member.id == host.self ? own_trust(host, status) : peer_trust(status, member.name))
                .value_or(Trusted::yes);
        if (member.role != Role::witness &&
            depends_on_bmc(member.fence, host.cluster.devices, trust))
            (trust == Trusted::no ? untrusted : without_level).push_back(member.name);
    }
    api::Checks warnings;
    if (is_trusted_after_reboot(host, status) &&
        std::erase(untrusted, host.member(host.self).name) > 0) {
        warnings.push_back(stay_down({host.member(host.self).name},
                                     "its watchdog is trusted only from the next boot"));
        warnings.back().remedy = "Reboot the node in maintenance mode.";
    }
    if (!untrusted.empty()) warnings.push_back(stay_down(untrusted, "its watchdog is not trusted"));
    if (!without_level.empty())
        warnings.push_back(stay_down(without_level, "no fencing level works without the BMC"));
    return warnings;
}

bool awaits_watchdogs(const config::HostConfig& host, const api::Status& status) {
    const auto& members = host.cluster.members;
    return std::ranges::any_of(status.peers, [&](const api::Peer& peer) {
        const auto member = std::ranges::find(members, peer.name, &MemberConfig::name);
        return member != members.end() && peer.verdict == Verdict::alive && !trust_in(peer.terms) &&
               depends_on_bmc(member->fence, host.cluster.devices, Trusted::no) &&
               !depends_on_bmc(member->fence, host.cluster.devices, Trusted::yes);
    });
}

}  // namespace inquest::cli
