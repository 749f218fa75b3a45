// What becomes of the VMs of a lost node, and whether a person has to act.
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <optional>

namespace inquest::health {
namespace {

/// A proof may come so much later than forecast, before the list counts on the next one.
constexpr Duration proof_slack = 10s;

/// The time since the node's fault. The heartbeats tell it best, because they need no clock of day.
std::optional<Duration> time_lost(const api::Status& status, const api::Peer& peer) {
    std::optional<Duration> silence;
    for (const api::PeerPath& path : peer.paths) {
        if (path.age) silence = std::min(*path.age, silence.value_or(*path.age));
    }
    if (!peer.condemned || (silence && !is_up(peer))) return silence;
    const auto condemned = time_since(status, peer.condemned->time);
    if (!condemned) return std::nullopt;
    return *condemned + peer.condemned->silence.value_or(Duration::zero());
}

/// False if the forecast's proof is overdue, or counts on a device that has failed or is on hold.
bool still_holds(Duration fenced_after, Duration lost, const api::Peer& peer) {
    const Duration left = fenced_after + proof_slack - lost;
    // This node has waited out the peer's watchdog. A new coordinator restarts that wait.
    if (peer.self_fence_left == Duration::zero()) return left + fenced_after > Duration::zero();
    if (left < Duration::zero()) return false;
    if (!peer.condemned || peer.condemned->is_fencing) return true;
    if (!peer.self_fence_left) return !peer.condemned->held;
    return left + peer.condemned->silence.value_or(Duration::zero()) >= *peer.self_fence_left;
}

/// Until the VMs start by themselves, by the first of `faults` whose forecast still holds. Nothing:
/// no proof is in sight.
std::optional<Duration> failover_wait(const Replies& replies, const api::Peer& peer,
                                      std::initializer_list<api::ForecastFault> faults) {
    const std::optional<Duration> lost = time_lost(replies.status, peer);
    for (const api::ForecastFault fault : faults) {
        const api::Outage* outage = forecast_of(replies.vms, peer.name, fault);
        if (outage == nullptr || !lost || !outage->fenced_after ||
            !still_holds(*outage->fenced_after, *lost, peer))
            continue;
        const Duration start = std::chrono::duration_cast<Duration>(
            std::chrono::duration<double>(outage->seconds.value_or(0)));
        return std::max(std::max(start, *outage->fenced_after) - *lost, Duration::zero());
    }
    return peer.self_fence_left > Duration::zero() ? peer.self_fence_left : std::nullopt;
}

/// The forecast is that of the last start, and a start order lets the others come earlier.
std::string start_countdown(Duration wait, std::size_t vms) {
    if (vms == 1 || wait == Duration::zero()) return countdown(wait);
    return fmt::format("within {} s", std::chrono::ceil<std::chrono::seconds>(wait).count());
}

/// A sentence if the finding's wait counts on a BMC, which may have lost its power with its host.
std::string without_bmc(const Replies& replies, const api::Peer& peer, const Finding& finding) {
    const api::Outage* outage =
        forecast_of(replies.vms, peer.name, api::ForecastFault::power_and_bmc);
    const auto longer = failover_wait(replies, peer, {api::ForecastFault::power_and_bmc});
    const std::string lead = " If the BMC of " + peer.name + " does not answer, ";
    if (outage == nullptr || (!longer && outage->fenced_after)) return "";
    if (!longer) return lead + "you will have to confirm that it is off.";
    if (longer < finding.wait.value_or(Duration::zero()) + proof_slack) return "";
    return lead + "the start comes " + start_countdown(*longer, finding.vms.size()) + ".";
}

/// Adds "They start by themselves within 19 s", or what keeps them down after the fencing.
void add_outlook(const Replies& replies, const api::Peer& peer, Finding& finding) {
    const api::Room* room = find_room(replies.vms, finding.node);
    std::vector<std::string> starting, stranded;
    bool has_order = false;
    for (const std::string& name : finding.vms) {
        const api::Vm* vm = find_vm(replies.vms, name);
        const bool has_no_room =
            (vm != nullptr && std::ssize(vm->fits) == std::ranges::count(vm->fits, finding.node)) ||
            (room != nullptr && std::ranges::count(room->stranded, name) > 0);
        (has_no_room ? stranded : starting).push_back(name);
        if (has_no_room || vm == nullptr) continue;
        has_order =
            has_order || !vm->startup.empty() || (vm->service && !vm->service->after.empty());
    }
    const bool is_one = starting.size() == 1;
    // A fence device that is late may never answer.
    const std::string when = *finding.wait == Duration::zero()
                                 ? "once " + finding.node + " is fenced"
                                 : start_countdown(*finding.wait, starting.size());
    const std::string start = (is_one ? " starts by itself " : " start by themselves ") + when +
                              (has_order ? ", as the start order allows." : ".");
    const api::Outage* forecast = forecast_of(replies.vms, finding.node, api::ForecastFault::hang);
    if (!stranded.empty()) {
        if (!starting.empty()) finding.impact += " " + vm_listing(replies.status, starting) + start;
        finding.impact += " No other node can take " + vm_listing(replies.status, stranded) + ".";
        finding.remedy += " Or make room on another node; see `inquest capacity`.";
    } else if (forecast != nullptr && forecast->fenced_after && !forecast->seconds) {
        finding.impact += fmt::format(" {} counts as fenced {}, but {}.", finding.node,
                                      countdown(*finding.wait), forecast->why);
    } else {
        finding.impact += (is_one ? " It" : " They") + start + without_bmc(replies, peer, finding);
        finding.remedy =
            "Nothing to do for the failover. Afterwards check " + finding.node + ", and boot it.";
    }
}

void ask_person(const api::Peer& peer, Finding& finding) {
    const std::string& name = peer.name;
    if (!peer.condemned || peer.condemned->is_fencing) {
        finding.impact += " The cluster is trying to fence " + name + ".";
        finding.remedy = "Wait for that; `inquest explain " + name + "` shows each step.";
    } else if (peer.condemned->held) {
        finding.impact += " Fencing is on hold.";
        finding.command = "inquest release " + name;
        finding.remedy = "If " + name + " has really failed, run `" + finding.command + "`.";
    } else {
        finding.impact +=
            " Nothing can prove that " + name + " is off, so no other node takes over.";
        finding.command = "inquest confirm-off " + name;
        finding.remedy = fmt::format("Boot {}. Or switch it off by hand, and only then run `{}`.",
                                     name, finding.command);
    }
}

}  // namespace

std::string countdown(Duration wait) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(wait).count();
    return seconds == 0 ? "in a moment" : fmt::format("in {} s", seconds);
}

std::optional<Duration> time_since(const api::Status& status, const std::string& then) {
    const auto now = parse_wall(status.time), begin = parse_wall(then);
    return now && begin ? std::optional(*now - *begin) : std::nullopt;
}

const api::Outage* forecast_of(const api::Vms& vms, const std::string& node,
                               api::ForecastFault fault) {
    for (const api::NodeForecast& one : vms.forecast) {
        for (const api::Outage& outage : one.faults) {
            if (one.node == node && outage.fault == fault) return &outage;
        }
    }
    return nullptr;
}

void describe_failover(const Replies& replies, const api::Peer& peer, Finding& finding) {
    for (const api::BriefVm& vm : replies.status.vms) {
        const api::Vm* full = find_vm(replies.vms, vm.name);
        const bool is_wanted = full == nullptr || full->wanted != TargetRole::stopped;
        // A condemned node may still report its VMs, and a migration may have ended elsewhere.
        const bool runs = peer.condemned && vm.state == api::VmState::running;
        if (vm.owner == peer.name && is_wanted && !runs) finding.vms.push_back(vm.name);
    }
    finding.remedy = "Check " + peer.name + " and its cables, and boot it. It rejoins by itself.";
    if (peer.condemned && peer.condemned->cause == api::CondemnedFor::lost_storage)
        finding.remedy = "Restore the access of " + peer.name + " to its storage.";
    if (finding.vms.empty()) {
        if (peer.condemned && peer.condemned->is_fencing) finding.wait = Duration::zero();
        return;
    }
    finding.impact = vm_listing(replies.status, finding.vms);
    if (!replies.status.armed) {
        finding.impact += " may be down. The cluster is not armed, so it restarts no VM.";
        finding.remedy += " Or let the cluster fence it, with `inquest arm`.";
        return;
    }
    // Until it is fenced, a node that nobody hears may still run them.
    finding.impact += finding.vms.size() == 1 ? " is presumed down." : " are presumed down.";
    finding.wait =
        failover_wait(replies, peer, {api::ForecastFault::hang, api::ForecastFault::power_and_bmc});
    if (!finding.wait) return ask_person(peer, finding);
    add_outlook(replies, peer, finding);
    if (peer.condemned && peer.condemned->held)
        finding.remedy = fmt::format(
            "Wait for its watchdog. If {0} has really failed, `inquest release {0}` is faster.",
            peer.name);
}

}  // namespace inquest::health
