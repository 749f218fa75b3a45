#include "vmguard/rules/last_writes.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::vmguard {
namespace {

constexpr Duration write_check_pause = std::chrono::milliseconds(500);

}  // namespace

std::string LastWrites::reason() const {
    return "its process is gone, but " +
           (pending_ ? pending_->message : "its storage has not confirmed the last writes yet");
}

Duration LastWrites::stuck_for(Instant now) const {
    return std::max(check_ == Check::none ? Duration::zero() : now - begun_,
                    stuck_since_ ? checked_ - *stuck_since_ : Duration::zero());
}

void LastWrites::mark_in_flight() {
    may_land_ = true;
    if (check_ == Check::running) check_ = Check::outdated;
    next_check_ = {};
    pending_.reset();
    stuck_since_.reset();
}

bool LastWrites::begin_check(Instant now) {
    if (!may_land_ || check_ != Check::none || now < next_check_) return false;
    check_ = Check::running;
    begun_ = now;
    return true;
}

void LastWrites::checked(const std::optional<domain::PendingWrite>& pending, Instant now) {
    const bool counts = check_ == Check::running;
    check_ = Check::none;
    if (!counts) return;
    may_land_ = pending.has_value();
    pending_ = pending;
    checked_ = now;
    stuck_since_ = pending && pending->is_held_by_kernel ? std::optional(stuck_since_.value_or(now))
                                                         : std::nullopt;
    next_check_ = after(now, write_check_pause);
}

}  // namespace inquest::vmguard
