// Lists what the cluster lacks for a failover, arms it, and guards the first VMs.
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/commands/fence_retry.hpp"
#include "heartbeat/cli/setup/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/service/program_output.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::setup {
namespace {

using Gaps = std::vector<std::string>;

Gaps design_gaps(const ClusterState& state, const config::HostConfig& host) {
    Gaps gaps;
    if (state.members.size() < 3)
        gaps.emplace_back("a third vote: invite another node, or a witness");
    std::set<std::string> fates;
    for (const AgreedPath& path : state.paths) fates.insert(path.fate);
    if (fates.size() < 2)
        gaps.emplace_back("a second failure domain: one switch could cut all heartbeats");
    for (const AgreedMember& member : state.members) {
        const auto& levels = member.fence.levels;
        if (member.join_state == AgreedMember::JoinState::invited)
            gaps.push_back(member.name + " has not joined: run `inquest setup` there");
        else if (state.members.size() == 1 && !state.devices.empty())
            gaps.push_back("a second node, to run the fence device of " + member.name);
        else if (member.role != Role::witness &&
                 std::none_of(levels.begin(), levels.end(), has_device))
            gaps.push_back("a fence device for " + member.name +
                           ": without one, failover needs a trusted watchdog");
        else if (lacks_ceph_key(state, member.id))
            gaps.push_back("Ceph's key on " + member.name + ": run `inquest setup` there");
    }
    if (!host.watchdog) gaps.emplace_back("a watchdog on this node");
    if (host.watchdog && host.watchdog->path.ends_with("Software Watchdog"))
        gaps.emplace_back(
            "a hardware watchdog in node.toml: with softdog, a node whose BMC does not answer "
            "needs `inquest confirm-off`");
    return gaps;
}

/// These may pass by themselves, shortly after a start.
Gaps health_gaps(const Session& session) {
    Gaps gaps;
    const Json status = session.report(wire::Verb::status);
    for (const Json& peer : list_of(status, "peers")) {
        if (text_of(peer, "verdict") != "alive")
            gaps.push_back("heartbeats from " + text_of(peer, "name") +
                           " on every path: see `inquest paths`");
    }
    for (const Json& probe : list_of(status, "fence")) {
        const bool is_off = text_of(probe, "why").ends_with(wire::status_off);
        // A device that is too slow has answered, and only causes a warning.
        const bool has_answered = flag_of(probe, "ready") || flag_of(probe, "slow");
        if (!has_answered || (is_off && !flag_of(probe, "outdated")))
            gaps.push_back("the answer \"on\" of " + text_of(probe, "device") + " about " +
                           text_of(probe, "node") + " to " + text_of(probe, "from") +
                           ": see `inquest fence status`");
    }
    const Json vms = session.report(wire::Verb::vms);
    for (const Json& room : list_of(vms, "rooms")) {
        if (text_of(room, "role") != "witness" && !flag_of(room, "ready"))
            gaps.push_back("inquest-guardd on " + text_of(room, "node") + ": " +
                           text_of(room, "trouble"));
    }
    return gaps;
}

/// These are no gaps: an armed cluster still survives all other faults. Returns whether it warned.
bool warn_of_power_cuts(const Session& session) {
    const auto warnings = bmc_loss_warnings(session.host_with(session.node_text()),
                                            session.report(wire::Verb::status));
    for (const BmcLossWarning& one : warnings)
        tell("Warning: " + one.what + "; " + one.remedy + ".");
    return !warnings.empty();
}

bool may_own_vms(const Session& session) {
    const Json status = session.report(wire::Verb::status);
    const std::string trouble = text_of(object_of(status, "watchdog"), "trouble");
    if (!trouble.empty()) stop("the watchdog does not open", trouble);
    return !object_of(status, "terms").empty();
}

std::vector<std::string> unguarded_vms(const Session& session) {
    const ClusterState state = session.state();
    std::vector<std::string> names;
    for (const auto& [id, guest] : proxmox_cluster().guests) {
        if (guest.node == proxmox_cluster().self && state.vms.vm(std::string_view(id)) == nullptr)
            names.push_back(id);
    }
    if (proxmox::is_installed()) return names;
    std::istringstream lines(service::output_of({"virsh", "-c", "qemu:///system", "list", "--all",
                                                 "--persistent", "--name"},
                                                std::chrono::seconds(30))
                                 .text);
    for (std::string name; std::getline(lines, name);) {
        if (!name.empty() && state.vms.vm(std::string_view(name)) == nullptr) names.push_back(name);
    }
    return names;
}

/// Commas part the names. Spaces do so too, except inside the name of a VM that `is_known`.
template <typename IsKnown>
std::vector<std::string> vms_in(const std::string& answer, IsKnown is_known) {
    std::vector<std::string> names;
    std::istringstream parts(answer);
    for (std::string part; std::getline(parts >> std::ws, part, ',');) {
        const std::vector<std::string> found = is_known(part) ? std::vector{part} : items_of(part);
        names.insert(names.end(), found.begin(), found.end());
    }
    return names;
}

}  // namespace

bool offer_arming(const Session& session) {
    heading("Arming");
    const ClusterState state = session.state();
    const bool is_whole = std::all_of(
        state.members.begin(), state.members.end(),
        [](const AgreedMember& one) { return one.join_state == AgreedMember::JoinState::joined; });
    Gaps gaps = design_gaps(state, session.host());
    // The wizard may have just corrected a password.
    if (is_whole)
        must(status_after_retry(session.command,
                                [](const Json& probe) { return !flag_of(probe, "slow"); }));
    Gaps passing = is_whole ? health_gaps(session) : Gaps();
    const bool will_arm = is_whole && state.armed != Armed::yes && session.will_confirm("arm");
    Waiting waiting(gaps.empty() || will_arm ? session.command.life.timeout : "5s");
    while (!passing.empty() && waiting.goes_on(passing.front())) passing = health_gaps(session);
    gaps.insert(gaps.end(), passing.begin(), passing.end());
    for (const std::string& gap : gaps) tell("Missing: " + gap + ".");
    const bool has_warned = warn_of_power_cuts(session);
    if (is_whole || state.armed == Armed::yes) set_up_recovery(session);
    if (state.armed == Armed::yes) {
        tell("The cluster is armed.");
        print(forecast_text(screen_here(), session.report(wire::Verb::vms)));
        return true;
    }
    if (!is_whole) {
        tell("This node is ready. The last node's setup offers to arm the cluster.");
        return false;
    }
    set_up_placement(session);
    tell(std::string(gaps.empty() && !has_warned ? "Nothing is missing. " : "") +
         "An armed cluster fences a lost node, and restarts its guarded VMs elsewhere.");
    if (!session.confirms({"arm", "Arm the cluster now?",
                           gaps.empty() && !session.is_scripted() ? "yes" : "no"})) {
        tell("The cluster only observes. Arm it later with `inquest setup` or `inquest arm`.");
        return false;
    }
    if (session.is_scripted() && !passing.empty())
        stop("the cluster is not armed: it lacks " + passing.front(), "");
    must(session.run({"arm"}));
    return true;
}

void offer_vms(const Session& session) {
    Waiting waiting(session.command.life.timeout);
    while (session.host().watchdog && !may_own_vms(session) &&
           waiting.goes_on("the watchdog to open"))
        continue;
    heading("Virtual machines");
    const std::vector<std::string> names = unguarded_vms(session);
    if (names.empty() && !session.has_answer("guard"))
        return tell(
            "This node has no unguarded VM. Run `inquest vm guard NAME` on a node that has one.");
    if (!names.empty()) tell("Not guarded on this node: " + join(names, ", ") + ".");
    const ClusterState state = session.state();
    const auto is_guarded = [&](const std::string& name) {
        return state.vms.vm(std::string_view(name)) != nullptr;
    };
    const auto is_known = [&](const std::string& name) {
        return is_guarded(name) || std::count(names.begin(), names.end(), name) > 0;
    };
    const auto check = [&](const std::string& answer) -> std::optional<Error> {
        for (const std::string& name : vms_in(answer, is_known)) {
            if (!is_known(name)) return Error{"this node has no VM " + name};
        }
        return std::nullopt;
    };
    for (const std::string& name :
         vms_in(session.ask({"guard", "VMs to guard", "none", check}), is_known)) {
        if (is_guarded(name)) continue;
        must(session.run({"vm", "guard", name}));
    }
}

}  // namespace inquest::cli::setup
