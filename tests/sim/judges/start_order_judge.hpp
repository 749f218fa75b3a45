// The judge `start-order`: until its timeout, the coordinator gives a VM to no node while a VM of
// its `--after` is on its way up, nor before a VM of a higher priority. A co-owner that inherits a
// VM from a lost source obeys `--after` too. `runs` judges that a VM waits no longer.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/guest_history.hpp"
#include "tests/sim/judges/steady_hosts.hpp"

#include <map>
#include <optional>
#include <utility>

namespace inquest::sim {

class StartOrderJudge : public Watcher {
 public:
    /// All must outlive it.
    StartOrderJudge(const Circumstances& circumstances, const GuestHistory& guests,
                    const SteadyHosts& steady, Findings& findings)
        : truth_(circumstances), guests_(guests), steady_(steady), findings_(findings) {}

    void sampled(const World& world) override;
    void hypervisor_worked(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// Has the VM no owner, and may one of its `--after` be on its way up?
    bool may_wait(const World& world, const GuardedVm& vm) const;
    /// A new coordinator counts `--after-timeout` from the beginning.
    Moment timeout_restarted() const { return steady_.coordinator_since(); }

 private:
    /// What a person means by "up": that the VM has run so long, or else that its check passes.
    using Measure = std::optional<Duration>;
    /// A guest is named by the moment of its boot, which a migration keeps.
    struct Ascent {
        Moment guest_up{};       ///< the last guest that may have been up
        Moment guest_seen_up{};  ///< the last one that was up on a host that could tell the others
        Moment last_up{};        ///< the last sample at which `guest_up` lived
    };
    /// A co-owner on which the guest has not executed.
    struct Heir {
        std::size_t host = 0;
        std::uint64_t epoch = 0;  ///< of the source
        Moment shared{};          ///< the last sample of the hand-over
    };
    struct OfVm {
        Moment needed_no_owner{};  ///< the last sample at which it had one, or was not wanted
        Moment assigned{};
        Moment executed{};
        bool is_moving = false;  ///< it executed, with its disks, when it got its destination
        std::map<Measure, Ascent> ascents{};
        std::optional<Heir> heir{};
    };

    Measure measure_of(const VmUuid& vm, const VmUuid& dependency) const;
    void follow(const World& world, const VmUuid& vm, Measure measure);
    bool may_be_rising(const World& world, const GuardedVm& vm, Measure measure) const;
    bool is_surely_coming(const World& world, const ClusterState& state, const GuardedVm& vm) const;
    bool may_stay_without_disks(const World& world, const ClusterState& state, const GuardedVm& vm,
                                const GuardedVm& needed) const;
    void judge_heir(const World& world, const GuardedVm& vm);
    void judge_dependencies(const World& world, const ClusterState& state, const GuardedVm& vm);
    void judge_priority(const World& world, const ClusterState& state, const GuardedVm& vm,
                        std::size_t target);

    const Circumstances& truth_;
    const GuestHistory& guests_;
    const SteadyHosts& steady_;
    Findings& findings_;
    std::map<VmUuid, OfVm> vms_;
};

/// False if the VM has migrated to its next owner, or runs there already.
bool is_start(const World& world, const GuardedVm& vm, const VmAssigned& assigned);

}  // namespace inquest::sim
