#include "heartbeat/fencing/storage_fencing.hpp"

#include <algorithm>
#include <utility>

namespace inquest::fencing {
namespace {

/// Retry interval for blocked work: a lease may begin without an event.
constexpr Duration poll_interval = std::chrono::seconds(1);

}  // namespace

StorageFencing::StorageFencing(MemberId self, Incarnation incarnation, std::string_view saved,
                               std::uint64_t seed)
    : self_(self),
      incarnation_(incarnation),
      out_(seed),
      cuts_(self),
      unfencing_(self, incarnation, saved),
      ceph_(self),
      power_on_(self),
      removed_(self) {}

Steps StorageFencing::step(const Context& context) {
    if (std::exchange(followed_, context.state.index) != context.state.index) {
        cuts_.update_from(context, out_);
        unfencing_.update_from(context, out_);
    }
    cuts_.step(context, out_);
    unfencing_.step(context, out_);
    ceph_.step(context, out_);
    power_on_.step(context, out_);
    removed_.step(context, out_);
    return out_.take();
}

void StorageFencing::take(const CommandResult& result, Instant now) {
    cuts_.take(result, now, out_);
    unfencing_.take(result, now, out_);
    ceph_.take(result, now);
    power_on_.take(result);
    removed_.take(result);
}

void StorageFencing::take(const agreement::Applied& applied) {
    if (applied.outcome != EntryRefusal::none) return;
    const auto* condemned = std::get_if<Condemned>(&applied.entry.body);
    if (condemned != nullptr && condemned->member == self_ &&
        condemned->incarnation == incarnation_)
        condemned_at_ = applied.index;
    const auto* begun = std::get_if<FenceBegun>(&applied.entry.body);
    if (begun != nullptr && condemned_at_ != 0 && begun->condemnation == condemned_at_)
        unfencing_.attempted(applied.index);
}

Instant StorageFencing::next_deadline(Instant now) const {
    const Instant due =
        std::min({cuts_.next_deadline(), unfencing_.next_deadline(), removed_.next_deadline()});
    const Instant poll = now + poll_interval;
    if (due <= now) return poll;
    return power_on_.is_waiting() ? std::min(due, poll) : due;
}

}  // namespace inquest::fencing
