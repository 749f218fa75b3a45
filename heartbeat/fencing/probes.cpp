#include "heartbeat/fencing/probes.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <utility>

namespace inquest::fencing {
namespace {

using namespace std::chrono_literals;

/// Varied by 25 % either way, so that the probes of nodes and devices do not coincide.
constexpr Duration probe_interval = 60s;
/// The first probe runs within this time after a start, or after a change of the plans.
constexpr Duration first_within = 5s;

/// The devices that this node may probe. Each appears once, however often a plan names it.
std::vector<Fenceability> wanted_of(const ClusterState& state, MemberId self) {
    std::vector<Fenceability> wanted;
    for (const AgreedMember& member : state.members) {
        if (member.id == self) continue;
        for (const FenceLevel& level : member.fence.levels) {
            for (const FencePart& part : level) {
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

void Probes::follow(const ClusterState& state, Instant now) {
    std::vector<Fenceability> wanted = wanted_of(state, self_);
    for (Fenceability& one : wanted) {
        const auto known = std::find_if(all_.begin(), all_.end(), [&](const Fenceability& each) {
            return each.target == one.target && each.device == one.device;
        });
        if (known != all_.end())
            one = *known;
        else
            one.due = now + random_.below(first_within);
        if (state.level >= 1) one.gap = storage_fence_gap(state, one.device, one.target);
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

std::optional<Fenceability> Probes::take(const std::string& device, MemberId target, bool answers,
                                         const std::string& reply, Instant now) {
    const auto one = std::find_if(all_.begin(), all_.end(), [&](const Fenceability& each) {
        return each.target == target && each.device.name == device;
    });
    if (one == all_.end()) return std::nullopt;
    const bool ready = answers && one->gap.empty();
    if (one->ready != ready) one->since = now;
    one->ready = ready;
    one->why = answers && !ready ? one->gap : reply;
    one->seen = now;
    one->asked = false;
    one->due = now + probe_interval * 3 / 4 + random_.below(probe_interval / 2);
    return *one;
}

agreement::Power power_of(bool answers, const std::string& reply) {
    const wire::PowerReply power = answers ? wire::power_reply_of(reply) : wire::PowerReply::none;
    if (power == wire::PowerReply::on) return agreement::Power::on;
    return power == wire::PowerReply::off ? agreement::Power::off : agreement::Power::unknown;
}

}  // namespace inquest::fencing
