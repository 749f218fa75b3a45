// The judge `health-restarts`: a guest is restarted for its health when, and only when, the fault
// is its own and a restart can follow. It goes by the true faults, and by the checks that have
// reached the guest.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/guest_history.hpp"
#include "tests/sim/judges/steady_hosts.hpp"
#include "tests/sim/world/hypervisor.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>

namespace inquest::sim {

class HealthJudge : public Watcher {
 public:
    /// All must outlive it.
    HealthJudge(const Circumstances& circumstances, const GuestHistory& guests,
                const SteadyHosts& steady, Findings& findings)
        : truth_(circumstances), guests_(guests), steady_(steady), findings_(findings) {}

    void sampled(const World& world) override;
    void happened(const World& world, const Event& event) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;
    void harmed(const World& world, std::size_t host, const Harm& harm) override;

    /// For a harm that has no other reason. True: it has ended a guest that has a health check, and
    /// this judge has judged it.
    bool judge_restart(const World& world, std::size_t host, const Harm& harm);

 private:
    /// A fault outside the guest, or an act of a person, that a restart would not end or would
    /// spoil.
    struct Excuse {
        const char* name;
        bool is_true;
        Duration noticed_within;
    };
    /// One QEMU process, under one check.
    struct Watched {
        int pid = 0;
        std::string check{};
        std::size_t earlier_passes = 0;  ///< under another check
        Duration timeout{};
        Moment last_pass{};
        Duration failed_for{};  ///< by its own fault, since that pass
        Moment last_failing{};
        Moment last_deaf{};  ///< it could not have obeyed its power button
        std::map<std::string, Moment> excused_since{};
        Moment last_excused{};  ///< by something that the host had the time to notice
        std::string last_excuse{};
        std::string objection{};  ///< to a restart at the last sample
        Moment last_justified{};  ///< there was none
        Moment had_corosync{};
        Moment last_armed{};       ///< the host may have believed so
        Moment restart_not_due{};  ///< the last sample at which a restart could be left out
    };
    struct Restarts {
        std::size_t for_health = 0;  ///< since a person's request has cleared the failures
        std::size_t possible = 0;    ///< everything that may have used a restart
    };

    void watch(const World& world, std::size_t host, const GuardedVm& vm,
               const Hypervisor::Domain& domain);
    bool may_lack_dependency(const World& world, const VmUuid& vm) const;
    bool may_have_copy_elsewhere(const World& world, const GuardedVm& vm) const;
    bool follow_excuses(const World& world, std::size_t host, const GuardedVm& vm,
                        const Hypervisor::Domain& domain, Watched& watched) const;
    std::string objection(const World& world, const GuardedVm& vm, const Hypervisor::Domain& domain,
                          const Watched& watched) const;
    bool must_count(const World& world, std::size_t host, const GuardedVm& vm,
                    const Hypervisor::Domain& domain, const Watched& watched);

    const Circumstances& truth_;
    const GuestHistory& guests_;
    const SteadyHosts& steady_;
    Findings& findings_;
    std::map<std::pair<std::size_t, VmUuid>, Watched> watched_;
    std::map<VmUuid, Restarts> restarts_;
    std::uint64_t entry_seen_ = 0;
    bool has_clock_stepped_ = false;
};

}  // namespace inquest::sim
