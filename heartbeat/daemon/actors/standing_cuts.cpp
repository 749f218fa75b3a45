#include "heartbeat/daemon/actors/standing_cuts.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/daemon/actors/fencing.hpp"
#include "heartbeat/service/clocks.hpp"

#include <algorithm>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

constexpr Duration look_interval = 1min;

/// Did this device have a part in the cut? What it covers is among what was cut.
bool has_cut(const Condemnation& condemnation, const FenceDevice& device) {
    return device.proves == FenceProof::storage &&
           std::any_of(device.covers.begin(), device.covers.end(), [&](const auto& storage) {
               return std::binary_search(condemnation.cut.begin(), condemnation.cut.end(),
                                         digest_of(storage));
           });
}

}  // namespace

std::vector<StandingCut> standing_cuts(const ClusterState& state, MemberId self) {
    std::vector<StandingCut> all;
    for (const AgreedMember& member : state.members) {
        if (member.id == self || !member.condemnation) continue;
        for (const FenceLevel& level : member.fence.levels) {
            for (const FencePart& part : level) {
                const FenceDevice* device = state.device(part.device);
                if (device == nullptr || !may_ask(*device, self)) continue;
                if (!has_cut(*member.condemnation, *device)) continue;
                StandingCut cut{*device, member.id, member.name};
                if (std::find(all.begin(), all.end(), cut) == all.end())
                    all.push_back(std::move(cut));
            }
        }
    }
    return all;
}

StandingCuts::StandingCuts(boost::asio::io_context& io, Fencing& fencing, MemberId self,
                           Lifted lifted)
    : fencing_(fencing), self_(self), lifted_(std::move(lifted)), timer_(io) {
    timer_.on_ring([this] { wake(); });
}

void StandingCuts::follow(const ClusterState& state, Instant now) {
    std::vector<Watched> wanted;
    for (StandingCut& cut : standing_cuts(state, self_)) {
        const auto known = std::find_if(all_.begin(), all_.end(),
                                        [&](const Watched& each) { return each.cut == cut; });
        wanted.push_back(known != all_.end() ? *known
                                             : Watched{std::move(cut), now + look_interval});
    }
    // A late order would cut off the node's next boot.
    for (const Watched& one : all_) {
        const auto is_it = [&](const Watched& each) { return each.cut == one.cut; };
        if (one.asked && std::none_of(wanted.begin(), wanted.end(), is_it))
            fencing_.give_up(one.order);
    }
    all_ = std::move(wanted);
    arm();
}

bool StandingCuts::repeat(const agreement::FenceRequest& order, const Fencing::Answered& answered) {
    const StandingCut cut{order.device, order.target, order.node};
    const auto one = std::find_if(all_.begin(), all_.end(),
                                  [&](const Watched& each) { return each.cut == cut; });
    if (one == all_.end()) return false;
    if (std::exchange(one->asked, true)) fencing_.give_up(one->order);
    one->order = fencing_.cut_again(
        cut.device, cut.target, cut.node,
        [this, cut, id = order.id, answered](bool done, const std::string& why) {
            take(cut, done, why);
            answered({id, done ? FenceStatus::done : FenceStatus::failed, done ? "" : why});
        });
    return true;
}

void StandingCuts::wake() {
    const Instant now = read_clocks().now;
    for (Watched& one : all_) {
        if (one.asked || now < one.due) continue;
        one.asked = true;
        one.order = fencing_.cut_again(
            one.cut.device, one.cut.target, one.cut.node,
            [this, cut = one.cut](bool done, const std::string& why) { take(cut, done, why); });
    }
    arm();
}

void StandingCuts::take(const StandingCut& cut, bool done, const std::string& why) {
    for (Watched& one : all_) {
        if (one.cut != cut) continue;
        one.asked = false;
        one.due = read_clocks().now + look_interval;
        const bool stood = done && why == wire::was_off_before;
        if (!stood) lifted_(cut, done ? "" : why);
    }
    arm();
}

void StandingCuts::arm() {
    Instant next = never;
    for (const Watched& one : all_) {
        if (!one.asked) next = std::min(next, one.due);
    }
    timer_.set(next);
}

}  // namespace inquest::daemon
