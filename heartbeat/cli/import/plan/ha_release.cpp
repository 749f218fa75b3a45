#include "heartbeat/cli/import/plan/ha_release.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <utility>

namespace inquest::cli::importing {

std::optional<std::string> ReleaseWatch::blocker(const ReleaseSample& sample) {
    const unsigned idle_before = std::exchange(idle_samples_, 0);
    if (!sample.listed.empty()) {
        *this = ReleaseWatch(resources_);
        return "pve-ha-crm to release " + listing(sample.listed);
    }
    // A new LRM begins with the new status.
    if (!sample.lrm_runs) return std::nullopt;
    // An LRM that is asked to end writes its status at once, and may queue a stop for each guest.
    if (sample.lrm && (sample.lrm->mode == "restart" || sample.lrm->mode == "shutdown")) {
        *this = ReleaseWatch(resources_);
        return "pve-ha-lrm, which is shutting down";
    }
    if (sample.lrm) {
        const auto before = std::exchange(timestamp_, sample.lrm->timestamp);
        if (before && before != timestamp_) ++rounds_;
    }
    if (!sample.lrm || rounds_ == 0) return "pve-ha-lrm to end its round";
    if (!sample.workers) return "/proc to list the tasks of pve-ha-lrm";
    return worker_blocker(*sample.workers, idle_before);
}

std::optional<std::string> ReleaseWatch::worker_blocker(const Workers& workers,
                                                        unsigned idle_before) {
    // One sample may fall between the reaping of a worker and the fork of the next.
    if (workers.empty()) idle_samples_ = idle_before + 1;
    if (idle_samples_ >= 3) return std::nullopt;
    for (const std::string& pid : workers) {
        if (previous_ && !previous_->contains(pid)) ++forks_;
    }
    previous_ = workers;
    if (!last_ && forks_ >= resources_ && rounds_ >= 3) last_ = workers;
    if (last_) {
        std::erase_if(*last_, [&](const std::string& pid) { return !workers.contains(pid); });
        if (last_->empty()) return std::nullopt;
    }
    if (rounds_ < 3 || workers.empty()) return "the tasks of pve-ha-lrm to end";
    return "a long task of pve-ha-lrm to end, such as a migration or a shutdown of any resource on "
           "this node; see `ha-manager status`";
}

}  // namespace inquest::cli::importing
