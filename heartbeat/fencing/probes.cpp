#include "heartbeat/fencing/probes.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/contradiction_text.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace inquest::fencing {
namespace {

using namespace std::chrono_literals;

/// Varied by 25 % either way, so that the probes of nodes and devices do not coincide.
constexpr Duration probe_interval = 60s;
/// The first probe runs within this time after a start, or after a change of the plans.
constexpr Duration first_within = 5s;
/// Longer than a probe may run, so that a slow member keeps its turn.
constexpr Duration turn_length = probe_interval / 2;
/// The least pause before a requested retry: BMCs lock an account after many failed logins.
constexpr Duration retry_pause_min = 3s;

/// The wait of the member that is `places` behind the last asker. Distant members follow each other
/// closely, so that even the last one probes before the result expires.
constexpr Duration wait_for_turn(std::int64_t places) {
    const std::int64_t whole_turns = std::min<std::int64_t>(places, 4);
    return whole_turns * turn_length + (places - whole_turns) * 2s;
}
static_assert(wait_for_turn(members_max) + turn_length < probe_lifetime);

bool takes_turns(const Fenceability& one) { return one.askers.size() > 2 && one.ready == true; }

std::vector<MemberId> askers_of(const ClusterState& state, const Fenceability& one) {
    std::vector<MemberId> askers;
    for (const AgreedMember& member : state.members) {
        if (member.id != one.target && may_run_device(one.device, member.id))
            askers.push_back(member.id);
    }
    return askers;
}

/// The devices that this node may probe. Each appears once, however often a plan names it.
std::vector<Fenceability> wanted_of(const ClusterState& state, MemberId self) {
    std::vector<Fenceability> wanted;
    for (const AgreedMember& member : state.members) {
        if (member.id == self) continue;
        for (const FenceLevel& level : member.fence.levels) {
            for (const FenceMethod& part : level) {
                const FenceDevice* device = state.device(part.device);
                const bool there = std::any_of(wanted.begin(), wanted.end(), [&](const auto& each) {
                    return each.target == member.id && each.device.name == part.device;
                });
                if (device == nullptr || there || !may_run_device(*device, self)) continue;
                wanted.push_back({.device = *device, .target = member.id, .node = member.name});
            }
        }
    }
    return wanted;
}

}  // namespace

void Probes::update_from(const ClusterState& state, Instant now) {
    std::vector<Fenceability> wanted = wanted_of(state, self_);
    for (Fenceability& one : wanted) {
        const auto known = std::find_if(all_.begin(), all_.end(), [&](const Fenceability& each) {
            return each.target == one.target && each.device == one.device;
        });
        if (known != all_.end())
            one = *known;
        else
            one.due = now + random_.below(first_within);
        one.askers = askers_of(state, one);
        const std::string gap_before = one.gap;
        one.gap = storage_fence_gap(state, one.device, one.target);
        const AgreedMember& target = *state.member(one.target);
        if (const Contradiction* found = contradiction_of(target, one.device.name))
            one.gap = contradiction_cause(target, *found);
        if (one.answers && one.gap != gap_before) one.due = now;
    }
    all_ = std::move(wanted);
}

std::vector<agreement::PowerQuery> Probes::due(Instant now) {
    std::vector<agreement::PowerQuery> queries;
    for (Fenceability& one : all_) {
        if (one.asked || now < one.due) continue;
        one.asked = true;
        queries.push_back({one.device, one.target, one.node});
    }
    return queries;
}

Instant Probes::next_deadline() const {
    Instant next = never;
    for (const Fenceability& one : all_) {
        if (!one.asked) next = std::min(next, one.due);
    }
    return next;
}

Fenceability* Probes::find(const std::string& device, MemberId target) {
    const auto one = std::find_if(all_.begin(), all_.end(), [&](const Fenceability& each) {
        return each.target == target && each.device.name == device;
    });
    return one == all_.end() ? nullptr : &*one;
}

std::optional<Fenceability> Probes::take(const std::string& device, MemberId target, bool answers,
                                         const wire::DeviceReply& reply, Instant now,
                                         Duration took) {
    Fenceability* one = find(device, target);
    if (one == nullptr) return std::nullopt;
    // inquest-fenced has ended the probe itself, so the last result stands.
    if (!answers && reply.power == wire::PowerReply::preempted) {
        one->asked = false;
        one->due = now + turn_length;
        return std::nullopt;
    }
    const bool ready = answers && one->gap.empty();
    if (one->ready != ready) one->since = now;
    one->ready = ready;
    one->answers = answers;
    one->why = answers && !ready ? one->gap : reply.text;
    one->power = ready ? reply.power : wire::PowerReply::none;
    one->seen = now;
    one->asked = false;
    one->took = took;
    if (takes_turns(*one))
        one->due = now + wait_for_turn(std::ssize(one->askers));
    else
        one->due = now + probe_interval * 3 / 4 + random_.below(probe_interval / 2);
    return *one;
}

void Probes::take_peer_success(MemberId by, const std::string& device, MemberId target,
                               Instant now) {
    Fenceability* one = find(device, target);
    if (one == nullptr || by == self_ || !takes_turns(*one)) return;
    const auto peer = std::ranges::find(one->askers, by);
    if (peer == one->askers.end()) return;
    const std::int64_t count = std::ssize(one->askers);
    const std::int64_t places = (std::ranges::find(one->askers, self_) - peer + count) % count;
    // A peer that probes out of turn must not put this member off for ever.
    one->due = std::min(now + wait_for_turn(places), one->seen + 2 * count * turn_length);
}

void Probes::retry_failed(Instant now) {
    for (Fenceability& one : all_) {
        if (one.ready == false)
            one.due = std::min(one.due, std::max(now, one.seen + retry_pause_min));
    }
}

void Probes::repeat_all(Instant now) {
    for (Fenceability& one : all_)
        one.due = std::min(one.due, std::max(now, one.seen + retry_pause_min));
}

agreement::Power power_of(bool answers, const wire::DeviceReply& reply) {
    const wire::PowerReply power = answers ? reply.power : wire::PowerReply::none;
    if (power == wire::PowerReply::on) return agreement::Power::on;
    return power == wire::PowerReply::off ? agreement::Power::off : agreement::Power::unknown;
}

}  // namespace inquest::fencing
