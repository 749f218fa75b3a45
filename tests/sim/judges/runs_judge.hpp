// The judge `runs`: a wanted VM serves within its bound, or a cause of the closed list is true.
//
// The bound counts from the latest of: the start of the outage, the end of a cause, a person's
// command, and a fault of the timeline that changes the quorum or the VM's owner. What Inquest does
// itself never restarts it, so a loop of resets or of failed starts is found.
#pragma once

#include "tests/sim/judges/departures.hpp"
#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/outage_causes.hpp"
#include "tests/sim/judges/start_order_judge.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::sim {

class RunsJudge : public Watcher {
 public:
    /// All must outlive it.
    RunsJudge(const Circumstances& circumstances, const GuestHistory& guests,
              const Departures& departures, const StartOrderJudge& order, Findings& findings)
        : truth_(circumstances),
          guests_(guests),
          departures_(departures),
          order_(order),
          findings_(findings) {}

    void sampled(const World& world) override;
    void planned(const World&, const Event& event) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// Does a wanted VM not execute, or is its remedy due?
    bool is_any_down() const;
    bool is_any_bound_open() const;
    /// Counts the outages that the end of the run leaves without a verdict.
    void conclude();

 private:
    struct Outage {
        Moment counts_from{};
        Duration bound{};  ///< the longest since then
        std::vector<std::uint32_t> situation{};
        Downtime booked = Downtime::within_bound;
        Moment awaits_order_since = end_of_time;
    };

    void judge(const World& world, const GuardedVm& vm, Outage& outage);
    bool awaits_order(const World& world, const GuardedVm& vm, Outage& outage) const;
    std::vector<std::uint32_t> situation_of(const World& world, const GuardedVm& vm) const;
    std::string describe(const World& world, const GuardedVm& vm) const;

    const Circumstances& truth_;
    const GuestHistory& guests_;
    const Departures& departures_;
    const StartOrderJudge& order_;
    Findings& findings_;
    std::map<VmUuid, Outage> outages_;
    std::set<VmUuid> were_fine_;  ///< they served or booted at the last sample, or were not wanted
    FencesBegun fences_;
    bool was_disturbed_ = false;  ///< since the last sample
    std::uint64_t entry_seen_ = 0;
};

}  // namespace inquest::sim
