// Lists what the cluster lacks for a failover, arms it, and guards the first VMs.
#include "heartbeat/api/status.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/commands/fence_retry.hpp"
#include "heartbeat/cli/commands/one_switch.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/member_checks.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/host/asking.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <ctime>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::setup {
namespace {

using Gaps = std::vector<std::string>;

Gaps design_gaps(const ClusterState& state, const Session& session) {
    const config::HostConfig host = session.host();
    Gaps gaps;
    if (state.members.size() < 3)
        gaps.emplace_back("a third vote: invite another node, or a witness");
    std::set<std::string> fates;
    for (const AgreedPath& path : state.paths) fates.insert(path.fate);
    if (fates.size() < 2 && state.timing.lease < switch_reboot_lease)
        gaps.emplace_back("a second failure domain: one switch could cut all heartbeats");
    for (const AgreedMember& member : state.members) {
        const auto& levels = member.fence.levels;
        if (has_expired_invitation(member, std::time(nullptr)))
            gaps.push_back("`inquest remove " + member.name + "`: " + expired_invitation_reason);
        else if (member.join_state == AgreedMember::JoinState::invited)
            gaps.push_back(member.name + " has not joined: run `inquest setup --this-node` there");
        else if (state.members.size() == 1 && !state.devices.empty())
            gaps.push_back("a second node, to run the fence device of " + member.name);
        else if (member.role != Role::witness && !can_self_fence(member) &&
                 std::none_of(levels.begin(), levels.end(), has_device))
            gaps.push_back("a fence device for " + member.name +
                           ": without one, failover needs a trusted watchdog");
        else if (lacks_ceph_key(state, member.id))
            gaps.push_back("Ceph's key on " + member.name + ": run `inquest setup` there");
    }
    if (!host.watchdog) gaps.emplace_back("a watchdog on this node");
    return gaps;
}

std::string awaited_probe(const api::FenceProbe& probe) {
    return "the answer \"on\" of " + probe.device + " about " + probe.node + " to " + probe.from +
           ": see `inquest fence status`";
}

void add_awaited_guards(const api::Vms& vms, Gaps& gaps) {
    for (const api::Room& room : vms.rooms) {
        if (room.role != Role::witness && !room.ready)
            gaps.push_back("inquest-guardd on " + room.node + ": " + room.trouble);
    }
}

/// One for each node.
Gaps missing_passwords(const Session& session) {
    const config::HostConfig host = session.host();
    std::map<std::string, std::set<std::string>> by_node;
    for (const api::FenceProbe& probe : session.status().fence) {
        if (lacks_password(session, host, probe)) by_node[probe.from].insert(probe.device);
    }
    Gaps gaps;
    for (const auto& [node, devices] : by_node)
        gaps.push_back("the password of " + listing({devices.begin(), devices.end()}) + " on " +
                       node + ": run `inquest setup --this-node` there");
    return gaps;
}

/// The plan of one node knows too little about the others, so it arms only if nothing is missing.
bool insists_on_arming(const Session& session) {
    return session.says_yes("arm") && !session.has_answer("plan.only_without_gaps");
}

bool has_all_members(const ClusterState& state) {
    return std::ranges::count(state.members, AgreedMember::JoinState::invited,
                              &AgreedMember::join_state) == 0;
}

void tell_unarmed(const Session& session) {
    if (has_all_members(session.state()))
        return tell(
            "The cluster only observes. Arm it later with `inquest setup` or `inquest arm`.");
    tell(std::string(missing_passwords(session).empty() ? "This node is ready. " : "") +
         "The cluster can be armed once all nodes have joined.");
}

/// The answers that the wizard awaits after a start. An answers file arms only once all have come,
/// even if the list has no item for them, or a muted one.
Gaps awaited_answers(const Session& session) {
    Gaps gaps;
    const api::Status status = session.status();
    for (const api::Peer& peer : status.peers) {
        if (peer.verdict != Verdict::alive)
            gaps.push_back("heartbeats from " + peer.name + " on every path: see `inquest paths`");
    }
    const config::HostConfig host = session.host();
    // Scripts run on several nodes at once, so another node may be about to store its password.
    const bool awaits_others = insists_on_arming(session) && session.state().armed != Armed::yes;
    for (const api::FenceProbe& probe : status.fence) {
        const bool may_come = awaits_others && probe.from != host.member(host.self).name;
        if (!may_come && lacks_password(session, host, probe)) continue;
        // A device that is too slow has answered, and only causes a warning.
        const bool has_answered = probe.ready == true || probe.slow == true;
        if (!has_answered || (probe.power == wire::PowerReply::off && !probe.outdated))
            gaps.push_back(awaited_probe(probe));
    }
    add_awaited_guards(session.vms(), gaps);
    return gaps;
}

/// The wizard may have just corrected a password.
void probe_again(const Session& session) {
    const config::HostConfig host = session.host();
    must(status_after_retry(session.command, [&](const api::FenceProbe& probe) {
        return probe.slow != true && !lacks_password(session, host, probe);
    }));
}

/// Returns the answers that have not come.
Gaps await_answers(const Session& session, const std::string& timeout) {
    Waiting waiting(timeout);
    Gaps passing = awaited_answers(session);
    while (!passing.empty() && waiting.goes_on(passing.front())) passing = awaited_answers(session);
    return passing;
}

/// The last check of this node may have found what the wizard has just set up.
void renew_check(const Session& session) {
    if (!must(api::ask<api::Findings>(session.command.run)).checked.empty())
        session.run({"doctor"});
}

/// The list has power cuts only once the cluster is armed.
void show_before_arming(const Session& session, const Gaps& gaps) {
    const health::Survey survey = must(health::survey(session.command.run));
    if (!survey.list.findings.empty()) print(health_text(screen_here(), survey.list));
    for (const std::string& gap : gaps) tell("Missing: " + gap + ".");
    const api::Checks power_cuts =
        bmc_loss_warnings(session.host_with(session.node_text()), survey.status);
    for (const api::Check& one : power_cuts) tell("Warning: " + one.what + ". " + one.remedy);
}

bool may_own_vms(const Session& session) {
    const api::Status status = session.status();
    if (!status.watchdog.trouble.empty())
        stop("the watchdog does not open", status.watchdog.trouble);
    return status.terms.has_value();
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

bool needs_repair(const api::Status& status) {
    const auto has_failed = [](const api::FenceProbe& probe) {
        return probe.ready == false && probe.slow != true;
    };
    return has_dead_path_or_peer(status) || std::ranges::any_of(status.fence, has_failed);
}

bool arm_cluster(const Session& session) {
    heading("Arming");
    const ClusterState state = session.state();
    const bool is_whole = has_all_members(state);
    Gaps gaps = design_gaps(state, session);
    const bool will_arm = state.armed != Armed::yes && insists_on_arming(session);
    if (is_whole) probe_again(session);
    const bool may_complete = gaps.empty() && !needs_repair(session.status());
    const std::string timeout = may_complete || will_arm ? session.command.life.timeout : "5s";
    Gaps passing = is_whole ? await_answers(session, timeout) : Gaps();
    const Gaps passwords = missing_passwords(session);
    passing.insert(passing.begin(), passwords.begin(), passwords.end());
    gaps.insert(gaps.end(), passing.begin(), passing.end());
    renew_check(session);
    if (state.armed == Armed::yes) {
        tell("The cluster is armed.");
        print(forecast_text(screen_here(), session.vms()));
        return true;
    }
    show_before_arming(session, gaps);
    if (is_whole) set_up_placement(session);
    const bool risks_all = is_stopped_by_switch_reboot(session.state());
    if (!is_whole || !(will_arm || (session.says_yes("arm") && gaps.empty() && !risks_all))) {
        tell_unarmed(session);
        return false;
    }
    if (risks_all && !session.has_answer("plan.despite_gaps"))
        stop(std::string("the cluster is not armed: ") + switch_reboot_harm, switch_reboot_remedy);
    if (!passing.empty()) stop("the cluster is not armed: it lacks " + passing.front(), "");
    must(session.run({"arm"}));
    return true;
}

void conclude_unarmed(const Session& session) {
    heading("Result");
    Gaps gaps = design_gaps(session.state(), session);
    std::ranges::move(missing_passwords(session), std::back_inserter(gaps));
    show_before_arming(session, gaps);
    tell_unarmed(session);
}

void conclude_on_witness(const Session& session) {
    tell(session.state().armed == Armed::yes
             ? "This witness is ready, and the cluster is armed."
             : "This witness is ready. Run `inquest setup` on another node to arm the cluster.");
}

void guard_vms(const Session& session) {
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
    for (const std::string& name : vms_in(session.answer("guard", "none", check), is_known)) {
        if (is_guarded(name)) continue;
        must(session.run({"vm", "guard", name}));
    }
}

void conclude(const Session& session) {
    heading("Result");
    // The other nodes open their watchdogs a moment after the arming.
    Waiting waiting("3s");
    health::Survey survey = must(health::survey(session.command.run));
    while (!survey.list.findings.empty() && waiting.goes_on("the nodes to report"))
        survey = must(health::survey(session.command.run));
    print(health_text(screen_here(), survey.list));
    Gaps gaps = design_gaps(session.state(), session);
    // The list has no item for a device before its first probe, or for a guard before the first VM.
    const auto& probes = survey.status.fence;
    const auto first = std::ranges::find_if(
        probes, [](const api::FenceProbe& one) { return !one.ready.has_value(); });
    if (first != probes.end()) gaps.push_back(awaited_probe(*first));
    std::ranges::move(missing_passwords(session), std::back_inserter(gaps));
    if (survey.vms.vms.empty()) add_awaited_guards(survey.vms, gaps);
    for (const std::string& gap : gaps) tell("Missing: " + gap + ".");
    // The node that applies a plan goes on with what is left.
    if (session.has_answer("plan.leaves_work")) return tell("The cluster is armed.");
    const auto ends_by_itself = [](const api::Item& item) { return item.wait.has_value(); };
    const bool only_waits =
        !needs_repair(survey.status) && std::ranges::all_of(survey.list.findings, ends_by_itself);
    if (gaps.empty() && (survey.list.findings.empty() || only_waits))
        tell(
            "Setup is complete. The cluster is armed; watch it with `inquest status` and `inquest "
            "health`.");
    else
        tell(
            "The cluster is armed, but the points above are left to do. Afterwards, `inquest "
            "setup` checks again.");
}

}  // namespace inquest::cli::setup
