#include "heartbeat/cli/import/plan/ha_release.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <utility>

namespace inquest::cli::importing {

std::optional<std::string> ReleaseWatch::blocker(const ReleaseSample& sample) {
    const unsigned idle_before = std::exchange(idle_samples_, 0);
    if (!sample.listed.empty()) {
        first_timestamp_.reset();
        return "pve-ha-crm to release " + listing(sample.listed);
    }
    // A new LRM begins with the new status.
    if (!sample.lrm_runs) return std::nullopt;
    // An LRM that is asked to end writes its status at once, and may queue a stop for each guest.
    if (sample.lrm && (sample.lrm->mode == "restart" || sample.lrm->mode == "shutdown")) {
        first_timestamp_.reset();
        return "pve-ha-lrm, which is shutting down";
    }
    if (sample.lrm && !first_timestamp_) first_timestamp_ = sample.lrm->timestamp;
    if (!sample.lrm || sample.lrm->timestamp == first_timestamp_)
        return "pve-ha-lrm to end its round";
    // One sample may fall between the reaping of a worker and the fork of the next.
    if (!sample.has_workers) idle_samples_ = idle_before + 1;
    if (idle_samples_ < 3) return "the tasks of pve-ha-lrm to end";
    return std::nullopt;
}

}  // namespace inquest::cli::importing
