// The judge `start-order`: the coordinator gives a VM to a node only when the VMs of its `--after`
// are truly up or its timeout has passed, and not before a VM of a higher priority. `runs` judges
// that it waits no longer.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/steady_hosts.hpp"

#include <map>
#include <optional>
#include <utility>

namespace inquest::sim {

class StartOrderJudge : public Watcher {
 public:
    /// All must outlive it.
    StartOrderJudge(const Circumstances& circumstances, const SteadyHosts& steady,
                    Findings& findings)
        : truth_(circumstances), steady_(steady), findings_(findings) {}

    void sampled(const World& world) override;
    void hypervisor_worked(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// Has the VM no owner, and is one of its `--after` not up beyond doubt?
    bool may_wait(const World& world, const GuardedVm& vm) const;
    /// A new coordinator counts `--after-timeout` from the beginning.
    Moment timeout_restarted() const { return steady_.coordinator_since(); }

 private:
    struct OfVm {
        Moment needed_no_owner{};  ///< the last sample at which it had one, or was not wanted
        Moment assigned{};
        Moment executed{};
        std::map<Duration, Moment> had_run_for{};  ///< by each delay: when that was true last
        Moment was_healthy{};
    };

    void follow(const World& world, const GuardedVm& vm, std::optional<Duration> delay);
    bool is_surely_up(const World& world, const GuardedVm& vm, std::optional<Duration> delay) const;
    void judge_dependencies(const World& world, const ClusterState& state, const GuardedVm& vm);
    void judge_priority(const World& world, const ClusterState& state, const GuardedVm& vm,
                        std::size_t target);

    const Circumstances& truth_;
    const SteadyHosts& steady_;
    Findings& findings_;
    std::map<VmUuid, OfVm> vms_;
};

/// False if the VM has migrated to its next owner, or runs there already.
bool is_start(const World& world, const GuardedVm& vm, const VmAssigned& assigned);

}  // namespace inquest::sim
