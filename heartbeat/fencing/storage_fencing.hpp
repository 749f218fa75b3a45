// One node's decisions about fence devices outside the attempts of the ledger.
//
// The caller:
//   1. calls step() after each change of the context, after each result, and at next_deadline();
//   2. carries out the steps, and hands the result of each order to take();
//   3. keeps saved() for the daemon's next run in this boot.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/fencing/ceph_recovery.hpp"
#include "heartbeat/fencing/power_on.hpp"
#include "heartbeat/fencing/removed_machines.hpp"
#include "heartbeat/fencing/standing_cuts.hpp"
#include "heartbeat/fencing/steps.hpp"
#include "heartbeat/fencing/unfencing.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::fencing {

class StorageFencing {
 public:
    /// `seed` must differ in each run of the daemon.
    StorageFencing(MemberId self, Incarnation incarnation, std::string_view saved,
                   std::uint64_t seed);

    Steps step(const Context& context);
    void take(const CommandResult& result, Instant now);
    /// Every entry that this node applies.
    void take(const agreement::Applied& applied);
    /// Every order of an attempt that this node runs, and its result.
    void take(const agreement::FenceRequest& command) { cuts_.attempt_begun(command); }
    void take(const agreement::FenceResult& result) { cuts_.attempt_ended(result, out_); }

    Instant next_deadline(Instant now) const;
    const Unfencing& own_access() const { return unfencing_; }

 private:
    MemberId self_;
    Incarnation incarnation_;
    StepWriter out_;
    StandingCuts cuts_;
    Unfencing unfencing_;
    CephRecovery ceph_;
    PowerOnOrders power_on_;
    RemovedMachines removed_;
    std::optional<std::uint64_t> followed_;  ///< the index of the state at the last step
    std::uint64_t condemned_at_ = 0;         ///< this boot's newest condemnation
};

}  // namespace inquest::fencing
