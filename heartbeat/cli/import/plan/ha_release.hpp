// Tells when pve-ha-manager has stopped acting on resources that were set to `ignored`.
//
//   1. The CRM drops them from manager_status in its next round.
//   2. An LRM takes its orders from manager_status at the start of a round, and writes lrm_status
//      at the end. So after the next write it queues no further order for them.
//   3. An order from before may still run, or wait for a free worker. Workers are children of the
//      LRM, and one that waits is forked as soon as another has been reaped. So an LRM
//      without children has no order left.
//   4. A busy LRM is never without children. But it forks the orders that have waited longest
//      first, and replaces those of its other resources in each round. So after one new worker for
//      each released resource, none of their orders waits. Two further rounds are allowed for
//      other old orders, such as those of a frozen resource. Then the workers of that moment must
//      end.
#pragma once

#include "heartbeat/cli/import/plan/ha_files.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace inquest::cli::importing {

/// Must be read in the order of its fields.
struct ReleaseSample {
    Words listed{};  ///< the resources that manager_status still has
    std::optional<LrmStatus> lrm{};
    bool lrm_runs = true;
    /// Their process IDs; those that have exited count until they are reaped. Nothing: unknown.
    std::optional<std::set<std::string>> workers{std::in_place};
};

class ReleaseWatch {
 public:
    explicit ReleaseWatch(std::size_t resources) : resources_(resources) {}

    /// What is still awaited; nothing: ha-manager has released the resources.
    std::optional<std::string> blocker(const ReleaseSample& sample);

 private:
    using Workers = std::set<std::string>;

    std::optional<std::string> worker_blocker(const Workers& workers, unsigned idle_before);

    std::size_t resources_;
    std::optional<std::int64_t> timestamp_;
    unsigned rounds_ = 0;  ///< that have ended since the CRM released the resources
    unsigned idle_samples_ = 0;
    std::optional<Workers> previous_;
    std::size_t forks_ = 0;
    std::optional<Workers> last_;  ///< the only ones that may still have an order for them
};

}  // namespace inquest::cli::importing
