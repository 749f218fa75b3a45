#include "vmguard/rules/disk_wait.hpp"

namespace inquest::vmguard {
namespace {

constexpr Duration disk_sample_interval = std::chrono::seconds(30);
constexpr Duration waiting_sample_interval = std::chrono::seconds(5);

}  // namespace

void DiskWait::reset(Instant now) {
    sampled_ = now;
    requests_ = 0;
    since_.reset();
}

bool DiskWait::begin_sample(Instant now) {
    const Duration interval = since_ ? waiting_sample_interval : disk_sample_interval;
    if (is_sampling_ || now < after(sampled_, interval)) return false;
    is_sampling_ = true;
    return true;
}

void DiskWait::take(const DiskSample& sample, Instant now) {
    if (!sample.awaits_disk || sample.requests != requests_)
        since_.reset();
    else if (!since_)
        since_ = now;
    is_sampling_ = false;
    sampled_ = now;
    requests_ = sample.requests;
}

bool DiskWait::has_lasted(Duration timeout) const {
    return since_ && sampled_ > after(*since_, timeout);
}

}  // namespace inquest::vmguard
