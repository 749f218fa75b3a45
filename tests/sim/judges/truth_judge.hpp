// The judge `truth`: the state that `inquest vm list` shows on each node agrees with the
// hypervisors within a bound, or is `unknown` while a fault hides it; and each node raises an alert
// for a VM that stays down.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/steady_hosts.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::sim {

class TruthJudge : public Watcher {
 public:
    /// All must outlive it.
    TruthJudge(const Circumstances& circumstances, const SteadyHosts& steady, Findings& findings)
        : truth_(circumstances), steady_(steady), findings_(findings) {}

    void sampled(const World& world) override;
    void hypervisor_worked(const World& world, std::size_t) override { follow_vms(world); }
    void happened(const World& world, const Event&) override { follow_vms(world); }

 private:
    /// The last moments at which these were true of one VM.
    struct History {
        std::map<std::size_t, Moment> executed;     ///< by host
        std::map<std::size_t, Moment> paused;       ///< by host
        std::map<std::size_t, Moment> absent;       ///< by host: it did not execute there
        std::map<std::size_t, Moment> shown_wrong;  ///< by host
        std::map<std::size_t, Period> vague;  ///< by host: it claimed nothing, and could have known
        Moment was_down{};
        Moment was_fine{};                       ///< it ran, or was not wanted
        Duration unowned{};                      ///< of the time since then
        std::map<std::size_t, Moment> unwanted;  ///< by the ledger of each host
        std::set<std::size_t> alert_due;         ///< on these hosts, in this outage
    };

    void follow_vms(const World& world);
    void judge_list(const World& world, std::size_t host);
    void judge_vagueness(const World& world, std::size_t host, const GuardedVm& vm,
                         std::string_view shown);
    void judge_alerts(const World& world, std::size_t host);

    const Circumstances& truth_;
    const SteadyHosts& steady_;
    Findings& findings_;
    std::map<VmUuid, History> vms_;
};

}  // namespace inquest::sim
