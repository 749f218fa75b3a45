#include "heartbeat/daemon/actors/storage_cuts.hpp"

#include "heartbeat/wire/fence_line.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// A device that has not let this node in is asked again after so long.
constexpr Duration pause = 5s;

constexpr std::string_view in_line = "in ";
constexpr std::string_view doubtful_line = "doubtful ";
constexpr std::string_view heeded_line = "heeded ";

std::string first_line(Incarnation incarnation) {
    return fmt::format("incarnation {}", incarnation.value);
}

/// How long it may take makes no other order of it.
std::string order_of(const FenceDevice& device, const AgreedMember& member) {
    wire::AgentCall call = wire::call_of(device, member.id, member.name);
    call.timeout = fence_timeout_default;
    return wire::to_text(wire::FenceOn{wire::AgentJobId(1), std::move(call)});
}

bool owns_any_in(const ClusterState& state, MemberId member, Incarnation incarnation) {
    return std::any_of(state.vms.list.begin(), state.vms.list.end(), [&](const GuardedVm& vm) {
        return vm.owner && vm.owner->member == member && vm.owner->incarnation == incarnation;
    });
}

}  // namespace

StorageCuts::StorageCuts(MemberId self, Incarnation incarnation, std::string_view lifted_before)
    : self_(self), incarnation_(incarnation) {
    bool is_first = true;
    while (!lifted_before.empty()) {
        const std::string_view line = lifted_before.substr(0, lifted_before.find('\n'));
        lifted_before.remove_prefix(std::min(line.size() + 1, lifted_before.size()));
        // What was lifted for an earlier boot says nothing of this one.
        if (std::exchange(is_first, false) && line != first_line(incarnation)) return;
        if (line.starts_with(in_line))
            words_[std::string(line.substr(in_line.size()))] = Word::in;
        else if (line.starts_with(doubtful_line))
            words_[std::string(line.substr(doubtful_line.size()))] = Word::doubtful;
        else if (line.starts_with(heeded_line))
            std::from_chars(line.data() + heeded_line.size(), line.data() + line.size(), heeded_);
    }
}

bool StorageCuts::is_lifted(const Cut& cut) const {
    const auto word = words_.find(cut.order);
    return word != words_.end() && word->second == Word::in;
}

StorageCuts::Turn StorageCuts::consider(const Surroundings& now) {
    Turn turn;
    const AgreedMember* member = now.state.member(self_);
    if (member == nullptr) return turn;
    follow(*member, now.state, turn);
    note_attempt(*member);
    hold_starts(now);
    // Never beside guests: this machine may stand still over it, be condemned and cut off, and the
    // late order would lift that cut.
    const bool may_ask = member->incarnation == incarnation_ && !member->condemnation &&
                         now.in_touch && holds_starts_;
    for (Cut& cut : cuts_) {
        if (cut.asked && !may_ask) {
            turn.give_up.push_back(cut.device.name);
            cut.asked = false;
        }
        // A device that is new to a node with guests has usually never cut it off.
        const bool is_new = now.guests == RunningVms::some && !words_.contains(cut.order);
        if (is_new && now.now >= cut.due && !std::exchange(cut.is_queried, true))
            turn.query.push_back(cut.device);
        if (cut.asked || !may_ask || is_lifted(cut) || now.now < cut.due) continue;
        cut.asked = true;
        turn.ask.push_back(cut.device);
    }
    return turn;
}

/// Each device of the node's own plan that cuts off instead of switching off; once, however often
/// the plan names it.
void StorageCuts::follow(const AgreedMember& member, const ClusterState& state, Turn& turn) {
    std::vector<Cut> wanted;
    for (const FenceLevel& level : member.fence.levels) {
        for (const FencePart& part : level) {
            const FenceDevice* device = state.device(part.device);
            if (device == nullptr || device->proves != FenceProof::storage) continue;
            Cut cut{.device = *device, .order = order_of(*device, member)};
            const auto same = [&](const Cut& other) { return other.order == cut.order; };
            if (std::any_of(wanted.begin(), wanted.end(), same)) continue;
            const auto known = std::find_if(cuts_.begin(), cuts_.end(), same);
            if (known != cuts_.end()) {
                cut = std::move(*known);
                cut.device = *device;
                cuts_.erase(known);
            }
            wanted.push_back(std::move(cut));
        }
    }
    for (const Cut& gone : cuts_) {
        if (gone.asked) turn.give_up.push_back(gone.device.name);
    }
    cuts_ = std::move(wanted);
}

/// A level of which one device has done its work and another has not is no proof. The node may be
/// acquitted after that, and is cut off from some of its disks.
void StorageCuts::note_attempt(const AgreedMember& member) {
    const bool is_ours =
        member.incarnation == incarnation_ && member.condemnation && member.condemnation->attempt;
    if (!is_ours) return;
    for (const FenceTask& task : member.condemnation->attempt->tasks) {
        for (const Cut& cut : cuts_) {
            if (cut.device.name == task.part.device) words_[cut.order] = Word::doubtful;
        }
    }
}

void StorageCuts::attempted(std::uint64_t index) {
    if (index <= heeded_) return;
    heeded_ = index;
    for (const Cut& cut : cuts_) words_[cut.order] = Word::doubtful;
}

/// Begins only while nothing runs here and nothing of this boot is to: then no guard can have been
/// told to start anything. Afterwards a VM that is given to this node all the same waits.
void StorageCuts::hold_starts(const Surroundings& now) {
    if (all_lifted())
        holds_starts_ = false;
    else if (holds_starts_)
        holds_starts_ = now.guests != RunningVms::some;
    else
        holds_starts_ =
            now.guests == RunningVms::none && !owns_any_in(now.state, self_, incarnation_);
}

void StorageCuts::answered(const std::string& device, bool done, const std::string& why,
                           Instant now) {
    for (Cut& cut : cuts_) {
        if (cut.device.name != device || !cut.asked) continue;
        cut.asked = false;
        cut.due = now + pause;
        cut.why = done ? "" : why;
        if (done) words_[cut.order] = Word::in;
    }
}

void StorageCuts::queried(const FenceDevice& device, Status status, Instant now) {
    for (Cut& cut : cuts_) {
        if (cut.device.name != device.name) continue;
        cut.is_queried = false;
        if (cut.device != device) continue;
        cut.due = now + pause;
        // An attempt since the query has made it doubtful, and that stands.
        if (status == Status::on) words_.try_emplace(cut.order, Word::in);
    }
}

std::string StorageCuts::trouble() const {
    for (const Cut& cut : cuts_) {
        if (is_lifted(cut)) continue;
        if (!holds_starts_)
            return fmt::format(
                "its storage may be cut off: {} unfences it when no guarded VM runs here",
                cut.device.name);
        if (cut.why.empty())
            return fmt::format("its storage may still be cut off: {} has not unfenced it yet",
                               cut.device.name);
        return fmt::format("its storage is still cut off: {}: {}", cut.device.name, cut.why);
    }
    return "";
}

bool StorageCuts::all_lifted() const {
    return std::all_of(cuts_.begin(), cuts_.end(), [&](const Cut& cut) { return is_lifted(cut); });
}

std::string StorageCuts::lifted() const {
    std::string lines;
    for (const Cut& cut : cuts_) {
        const auto word = words_.find(cut.order);
        if (word == words_.end()) continue;
        lines +=
            fmt::format("{}{}\n", word->second == Word::in ? in_line : doubtful_line, cut.order);
    }
    if (lines.empty()) return "";
    return fmt::format("{}\n{}{}\n{}", first_line(incarnation_), heeded_line, heeded_, lines);
}

}  // namespace inquest::daemon
