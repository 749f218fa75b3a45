// The judge `wishes`: `--prefer`, `--failback`, `--spread` and `--together` are followed where
// nothing is in their way, and no earlier than the manual says.
//
// `runs` and `no-harm` know no wish, so they find one that keeps a VM down or restarts it.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/move_budget_judge.hpp"
#include "tests/sim/judges/steady_hosts.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace inquest::sim {

class WishJudge : public Watcher {
 public:
    /// All must outlive it.
    WishJudge(const Circumstances& circumstances, const SteadyHosts& steady, MoveBudgetJudge& moves,
              Findings& findings)
        : truth_(circumstances), steady_(steady), moves_(moves), findings_(findings) {}

    void sampled(const World& world) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

 private:
    struct OfHost {
        Moment could_be_ready{};  ///< the last sample at which it could have reported that
        Moment ready_since{};     ///< without a break that the coordinator must have noticed
        int failures = 0;
        bool was_fenced = false;  ///< by the cluster's own decision
    };
    struct OfVm {
        MemberId sent_to = no_member_id;  ///< by a person's move that is under way
        bool was_ever_sent = false;
        bool is_placed_by_hand = false;
        Moment move_not_due{};  ///< the last sample at which its wish could wait
    };

    void take(const World& world, const ClusterEntry& entry);
    void count_failures(const World& world, const ClusterEntry& entry);
    void judge_start(const World& world, const ClusterState& state, const VmAssigned& assigned);
    std::string objection(const World& world, const ClusterState& state, const VmMoveOrdered& move);
    std::string failback_objection(const World& world, const ClusterState& state,
                                   const VmMoveOrdered& move);
    bool is_free_to_move(const World& world, const GuardedVm& vm);
    /// The wait after which the VM must have moved, if nothing is in the way now.
    std::optional<Duration> wait_for_move(const World& world, const GuardedVm& vm);

    const Circumstances& truth_;
    const SteadyHosts& steady_;
    MoveBudgetJudge& moves_;
    Findings& findings_;
    std::map<std::size_t, OfHost> hosts_;
    std::map<VmUuid, OfVm> vms_;
    std::set<MemberId> accused_;  ///< condemned for a fault, and not yet counted
    std::uint64_t entry_seen_ = 0;
};

}  // namespace inquest::sim
