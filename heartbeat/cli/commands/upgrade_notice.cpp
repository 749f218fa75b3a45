#include "heartbeat/cli/commands/upgrade_notice.hpp"

#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/stored_settings.hpp"
#include "heartbeat/watchdog/trust.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli {
namespace {

constexpr const char* at_the_end = "once all nodes run 0.6";

/// Only this node's own node.toml shows who has trusted its watchdog.
bool may_lose_trust(const AgreedMember& member, const config::HostConfig& host) {
    if (!can_self_fence(member)) return false;
    if (member.id != host.self) return member.self_fencing->watchdog.kind == WatchdogKind::shared;
    return host.watchdog && host.watchdog->trusted_because == watchdog::former_default_reason;
}

bool has_device_level(const FenceTopology& plan) {
    return std::ranges::any_of(plan.levels, [](const FenceLevel& level) {
        return has_device(level) && !has_self_fencing(level);
    });
}

std::string lost_watchdog(const AgreedMember& member, const ClusterState& state, bool is_certain) {
    const bool has_devices = has_device_level(member.fence);
    const bool needs_bmc = depends_on_bmc(member.fence, state.devices, Trusted::no);
    return fmt::format(
        "warning: {} loses its failover{} {}, {} only `inquest setup` has trusted its "
        "watchdog-mux; choose the board's watchdog, or add a power strip (docs/hardware.md)",
        member.name,
        !has_devices ? ""
        : needs_bmc  ? " after a power cut"
                     : " for the VMs that no working device frees",
        at_the_end, is_certain ? "because" : "if");
}

}  // namespace

std::vector<std::string> upgrade_notices(const ClusterState& state,
                                         const config::HostConfig& host) {
    std::vector<std::string> lines;
    if (state.level >= 5) return lines;
    ClusterState renewed = state;
    for (const std::string& change : renew_settings(renewed, supported_level))
        lines.push_back(fmt::format("note: {}, {}", at_the_end, change));
    if (state.recovery && state.recovery != renewed.recovery)
        lines.emplace_back(
            "note: that also overrides what you have chosen in [recovery]; to keep it, "
            "push it again after the upgrade");
    for (const AgreedMember& member : renewed.members) {
        if (member.role == Role::witness) continue;
        if (has_device_level(state.member(member.id)->fence) && !has_device_level(member.fence))
            lines.push_back(fmt::format(
                "warning: {} loses its failover by its outlets {}, because one level cannot hold "
                "them all; correct its levels with `inquest config push`",
                member.name, at_the_end));
        if (may_lose_trust(member, host))
            lines.push_back(lost_watchdog(member, renewed, member.id == host.self));
    }
    return lines;
}

void say_upgrade_notices(const Command& command) {
    const Or<ClusterState> state = agreed_state(command);
    const auto host = config::read_folder(command.etc);
    if (!state || !host)
        return say("warning: the settings cannot be read; see `inquest config check`\n");
    for (const std::string& notice : upgrade_notices(*state, *host)) say(notice + "\n");
}

}  // namespace inquest::cli
