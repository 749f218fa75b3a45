// Tells when pve-ha-manager has stopped acting on resources that were set to `ignored`.
//
//   1. The CRM drops them from manager_status in its next round.
//   2. An LRM takes its orders from manager_status at the start of a round, and writes lrm_status
//      at the end. So after the next write it queues no further order for them.
//   3. An order from before may still run, or wait for a free worker. Workers are children of the
//      LRM, and one that waits is forked as soon as another has been reaped.
#pragma once

#include "heartbeat/cli/import/plan/ha_files.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace inquest::cli::importing {

/// Must be read in the order of its fields.
struct ReleaseSample {
    Words listed{};  ///< the resources that manager_status still has
    std::optional<LrmStatus> lrm{};
    bool lrm_runs = true;
    bool has_workers = false;  ///< those that have exited count until they are reaped
};

class ReleaseWatch {
 public:
    /// What is still awaited; nothing: ha-manager has released the resources.
    std::optional<std::string> blocker(const ReleaseSample& sample);

 private:
    std::optional<std::int64_t> first_timestamp_;
    unsigned idle_samples_ = 0;
};

}  // namespace inquest::cli::importing
