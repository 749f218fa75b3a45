// The judge `move-budget`: the moves that the cluster orders by itself need an armed cluster, keep
// the manual's limits, and do not go to and fro. It keeps its own list of them, in true time.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/world/watcher.hpp"

#include <map>
#include <string>
#include <vector>

namespace inquest::sim {

class MoveBudgetJudge : public Watcher {
 public:
    struct Move {
        AutomaticMove order;
        Moment when;
        std::uint64_t epoch = 0;
        bool has_failed = false;
    };

    /// `findings` must outlive it.
    explicit MoveBudgetJudge(Findings& findings) : findings_(findings) {}

    void happened(const World& world, const Event& event) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// The committed ones, oldest first.
    const std::vector<Move>& moves_of(const VmUuid& vm) { return moves_[vm]; }
    /// The cluster counts hours and days by the clocks of day, so no such wait is judged then.
    bool has_clock_stepped() const { return has_clock_stepped_; }

 private:
    void note_failures(const ClusterState& state);
    std::string objection(const std::vector<Move>& earlier, const Move& move) const;

    Findings& findings_;
    std::map<VmUuid, Moment> decided_;
    std::map<VmUuid, std::vector<Move>> moves_;
    std::uint64_t entry_seen_ = 0;
    bool is_armed_ = true;
    bool has_clock_stepped_ = false;
};

}  // namespace inquest::sim
