#include "vmguard/rules/last_writes.hpp"

#include <chrono>

namespace inquest::vmguard {
namespace {

constexpr Duration write_check_pause = std::chrono::milliseconds(500);

}  // namespace

std::string LastWrites::reason() const {
    return "its process is gone, but " +
           (pending_ ? pending_->message : "its storage has not confirmed the last writes yet");
}

void LastWrites::mark_in_flight() {
    may_land_ = true;
    if (check_ == Check::running) check_ = Check::outdated;
    next_check_ = {};
    pending_.reset();
}

bool LastWrites::begin_check(Instant now) {
    if (!may_land_ || check_ != Check::none || now < next_check_) return false;
    check_ = Check::running;
    return true;
}

void LastWrites::checked(const std::optional<Error>& pending, Instant now) {
    const bool counts = check_ == Check::running;
    check_ = Check::none;
    if (!counts) return;
    may_land_ = pending.has_value();
    pending_ = pending;
    next_check_ = after(now, write_check_pause);
}

}  // namespace inquest::vmguard
