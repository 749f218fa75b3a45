// Keeps a storage cut in place for as long as VMs elsewhere rest on it.
//
// One command lifts a cut, and the node then writes its disks again. So each device that has cut a
// condemned node is asked for its status every minute. Unless it reports off, this node confirms
// that the condemnation still stands, repeats the cut, and raises an alert.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/fencing/steps.hpp"

#include <optional>
#include <vector>

namespace inquest::fencing {

class StandingCuts {
 public:
    explicit StandingCuts(MemberId self) : self_(self) {}

    /// The state has changed.
    void update_from(const Context& context, StepWriter& out);
    void step(const Context& context, StepWriter& out);
    void take(const CommandResult& result, Instant now, StepWriter& out);

    /// A later attempt that repeats a standing cut may be the first to find it lifted.
    void attempt_begun(const agreement::FenceRequest& command);
    void attempt_ended(const agreement::FenceResult& result, StepWriter& out);

    Instant next_deadline() const;

 private:
    struct Cut {
        FenceDevice device;
        MemberId target;
        std::string node;
        std::uint64_t condemnation = 0;
        Instant due{};            ///< of the next check
        bool is_doubted = false;  ///< its last check did not report off
        std::optional<CommandId> command{};
        std::optional<agreement::FenceRequestId> attempt{};

        bool is_same(const Cut& other) const {
            return condemnation == other.condemnation && device == other.device;
        }
    };

    std::vector<Cut> cuts_in(const ClusterState& state) const;
    static void report(const Cut& cut, bool is_cut_again, const std::string& why, StepWriter& out);

    MemberId self_;
    std::vector<Cut> cuts_;
};

}  // namespace inquest::fencing
