#include "vmguard/lanes/guest_step.hpp"

#include "heartbeat/base/service/clocks.hpp"

namespace inquest::vmguard {

void GuestStep::record(const std::string& subject, const std::optional<Error>& error) {
    const std::lock_guard lock(mutex_);
    if (failures_.erase(subject) == 0 && !error) return;
    if (error) failures_[subject] = {error->message, boot_now() + lasts_};
    publish();
}

void GuestStep::expire(Instant now) {
    const std::lock_guard lock(mutex_);
    if (std::erase_if(failures_, [&](const auto& one) { return now >= one.second.expires; }) > 0)
        publish();
}

void GuestStep::publish() {
    if (failures_.empty()) return step_.succeed();
    std::string causes;
    for (const auto& [subject, failure] : failures_)
        causes += (causes.empty() ? "" : "; ") + subject + ": " + failure.cause;
    step_.fail(causes);
}

}  // namespace inquest::vmguard
