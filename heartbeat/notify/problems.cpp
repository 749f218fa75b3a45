#include "heartbeat/notify/problems.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/health/assess.hpp"
#include "heartbeat/health/code.hpp"
#include "heartbeat/health/rules.hpp"
#include "heartbeat/incidents/downtime.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::notify {
namespace {

using namespace std::chrono_literals;
using health::Told;

/// The other nodes boot within this time.
constexpr Duration boot_grace = 10min;
/// A shorter failover is told once it is over.
constexpr Duration quiet_failover_max = 1min;

Problem problem_of(const api::Finding& finding) {
    const health::Row& row = health::row_of(finding);
    const bool is_outage = row.told == Told::outage;
    Problem problem{.key = health::topic_of(finding),
                    .node = is_outage ? "" : finding.node,
                    .vm = is_outage ? finding.subject : "",
                    .is_failure = row.told != Told::warning && row.told != Told::if_armed,
                    .is_notable = row.told == Told::ended_boot,
                    .is_under_way = finding.wait.has_value(),
                    .grace = row.delay,
                    .what = finding.what,
                    .why = finding.what.ends_with(finding.cause) ? "" : finding.cause,
                    .remedy = finding.remedy,
                    .over = finding.what,
                    .impact = finding.impact,
                    .needs_arming = row.told == Told::if_armed};
    if (problem.key != node_key(finding.node)) return problem;
    problem.over =
        finding.node + (row.source == health::Source::host ? " has a quorum again" : " is back");
    // An isolated node gives the same subject, which people filter by.
    if (health::has_code(finding, "no-quorum")) problem.what = finding.node + " has no quorum";
    if (problem.is_notable)
        problem.afterwards =
            fmt::format("Look for the cause with `inquest why-rebooted` on {}.", finding.node);
    return problem;
}

Problem ended_boot(const std::string& node, const std::string& what) {
    return problem_of(
        health::finding_of("node-failed", {.subject = node, .node = node, .what = what}));
}

/// It has a key of its own, because an earlier message may have said that the cluster helps itself.
Problem call_for_help(const api::Item& item) {
    return {.key = "needs-person:" + item.node,
            .vm = item.vms.front(),
            .is_failure = true,
            .is_notable = true,
            .is_urgent = true,
            .what = "the failover of " + item.node + " needs a person",
            .remedy = item.remedy,
            .impact = item.impact,
            .is_listed = false};
}

/// It has a key of its own, because an earlier message may have said that the VMs keep running.
Problem halt(const api::Status& status, const api::Item& item) {
    return {.key = halt_key,
            .is_failure = true,
            .is_urgent = true,
            .what = item.node + " has halted " + health::vm_listing(status, item.vms),
            .why = "its lease has ended",
            .impact = item.impact,
            .is_listed = false};
}

/// A problem that is not told is still tracked, so that it does not seem to have ended.
void add_item(const api::Item& item, bool is_armed, Observation& seen) {
    Problem cause = problem_of(item);
    cause.is_listed = !item.mute && item.severity != api::Severity::advice;
    const bool is_told = cause.is_listed && (is_armed || !cause.needs_arming);
    if (!is_told) cause.grace = health::never;
    cause.is_urgent = is_told && is_armed && cause.is_notable && !item.vms.empty() &&
                      item.wait.value_or(health::never) > quiet_failover_max;
    if (const std::string effects = health::effects_of(item); !effects.empty())
        cause.why += (cause.why.empty() ? "" : ". ") + ("With it, " + effects);
    seen.problems.push_back(cause);
    if (cause.is_urgent && !item.command.empty()) seen.problems.push_back(call_for_help(item));
    for (const api::Finding& finding : item.effects) {
        Problem& effect = seen.problems.emplace_back(problem_of(finding));
        effect.is_listed = false;
        // A VM may be cut off long after the message about the port has left.
        if (health::has_code(finding, "vm-no-uplink") && is_told && !cause.is_failure) continue;
        effect.remedy.clear();
        // People are told when a VM is down and when it runs again, whatever the cause.
        if (effect.vm.empty() || finding.severity == api::Severity::advice)
            effect.grace = health::never;
        else if (cause.is_urgent)
            effect.grace = 0s;
        else if (!cause.is_under_way && health::describes_outage(item))
            effect.grace = std::min<Duration>(effect.grace, 1min);
    }
}

}  // namespace

Observation observe(const api::Status& status, const api::Health& list, bool had_quorum) {
    Observation seen{.cluster = status.cluster,
                     .node = status.node,
                     .has_quorum = health::is_in_cluster(status)};
    seen.is_armed = status.armed;
    for (const api::BriefVm& vm : status.vms) seen.labels[vm.name] = label(vm);
    for (const auto* items : {&list.findings, &list.advice, &list.muted}) {
        for (const api::Item& item : *items) add_item(item, status.armed, seen);
    }
    if (!seen.has_quorum) {
        std::erase_if(seen.problems, [&](const Problem& one) {
            return status.maintenance || one.key != node_key(seen.node);
        });
        for (Problem& own : seen.problems) {
            if (!had_quorum) own.grace = std::max(own.grace, boot_grace);
        }
        for (const api::Item& item : list.findings) {
            if (!status.maintenance && health::has_code(item, "no-quorum") && !item.vms.empty())
                seen.problems.push_back(halt(status, item));
        }
        return seen;
    }
    for (Problem& one : seen.problems) {
        if (!one.vm.empty() && !one.is_notable)
            one.over = "the outage of " + label_in(seen, one.vm) + " has ended";
        const auto vm = std::ranges::find(status.vms, one.vm, &api::BriefVm::name);
        if (vm != status.vms.end() && vm->state == api::VmState::waiting)
            one.awaits_order = std::exchange(one.is_under_way, false);
    }
    seen.present.insert(seen.node);
    for (const api::Peer& peer : status.peers) {
        const bool is_present =
            peer.standing == api::Standing::joined && is_heard(peer) && !peer.condemned;
        (is_present ? seen.present : seen.absent).insert(peer.name);
    }
    for (const api::BriefVm& vm : status.vms) {
        if (vm.state == api::VmState::running) seen.owners[vm.name] = vm.owner.value_or("");
    }
    return seen;
}

std::string label_in(const Observation& seen, const std::string& vm) {
    const auto known = seen.labels.find(vm);
    return known == seen.labels.end() ? vm : known->second;
}

std::optional<Problem> problem_in(const incidents::Event& event, const Observation& seen) {
    const auto down = incidents::downtime_in(event);
    if (!down || incidents::is_planned(down->cause) || down->cause == "unknown")
        return std::nullopt;
    // A longer downtime had an event at its begin.
    if (down->end && *down->end - down->begin > 5s) return std::nullopt;
    if (down->node.empty()) return std::nullopt;
    if (down->cause == "node") return ended_boot(down->node, down->node + " failed");
    const std::string what = label_in(seen, down->vm) + " failed on " + down->node;
    return Problem{.key = "failed:" + down->vm,
                   .vm = down->vm,
                   .is_failure = true,
                   .is_notable = true,
                   .what = what,
                   .why = std::string(incidents::cause_phrase(down->cause)),
                   .remedy = fmt::format("See `inquest explain {}`.", shell_name(down->vm)),
                   .over = what,
                   .afterwards = fmt::format(
                       "Look for the cause with `inquest vm show {}`, and in the logs of {}.",
                       shell_name(down->vm), down->node)};
}

Problem silent_daemon(const std::string& node) {
    const wire::ErrorMessage error{"no reply", "it has stopped, or hangs",
                                   "see `systemctl status inquestd`"};
    return problem_of(health::assess_silence(node, "", error).list.findings.front());
}

Problem unclean_boot(const std::string& node) {
    Problem problem = ended_boot(node, node + " booted after a crash or a power cut");
    problem.over = problem.what;
    return problem;
}

Problem power_cut(const std::string& node) {
    const std::string what = "the whole cluster restarted after a power cut or a crash";
    return {.key = power_cut_key,
            .is_failure = true,
            .is_notable = true,
            .what = what,
            .why = node + " booted without a shutdown, and no other host had kept running",
            .over = what,
            .afterwards = "Check the power supply. `inquest why-rebooted` on each node has more."};
}

Boots boots_of(const api::Status& status) {
    Boots boots;
    for (const api::Peer& peer : status.peers) {
        if (peer.role != Role::witness && is_heard(peer)) boots[peer.name] = peer.incarnation;
    }
    return boots;
}

bool have_all_rebooted(const Boots& before, const Boots& now) {
    return std::ranges::all_of(now, [&](const auto& boot) {
        const auto known = before.find(boot.first);
        return known != before.end() && known->second != boot.second;
    });
}

}  // namespace inquest::notify
