// The judge `way-down`: where no fault has a part, each guest gets its power button, in order, with
// its full time and its disks. A host that shuts down waits for nothing else.
#pragma once

#include "tests/sim/judges/departures.hpp"
#include "tests/sim/judges/findings.hpp"

#include <string>

namespace inquest::sim {

class WayDownJudge : public Watcher {
 public:
    /// All must outlive it.
    WayDownJudge(const Circumstances& circumstances, const GuestHistory& guests,
                 const Departures& departures, Findings& findings)
        : truth_(circumstances), guests_(guests), departures_(departures), findings_(findings) {}

    void sampled(const World& world) override;
    void happened(const World& world, const Event& event) override;
    void harmed(const World& world, std::size_t host, const Harm& harm) override;

 private:
    bool is_orderly(const World& world, Moment since) const;
    bool is_known_to_stop(const GuardedVm& vm, std::size_t host, Moment when) const;
    void judge_button(const World& world, std::size_t host, const GuardedVm& vm);
    void judge_power_cut(const World& world, std::size_t host, const Harm& harm);
    void object(const World& world, const std::string& what);

    const Circumstances& truth_;
    const GuestHistory& guests_;
    const Departures& departures_;
    Findings& findings_;
    Moment last_progress_{};  ///< a guest was shutting down within its time, or migrating
    std::map<std::size_t, Moment> awaited_reboot_;  ///< by host
};

}  // namespace inquest::sim
