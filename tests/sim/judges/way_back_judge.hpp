// The judge `way-back`: a VM that has had to stay down starts on its last node if that is there,
// and in the platform's order. It judges until the first fault that may last. `runs` bounds the
// time, and `start-order` judges `--after`.
#pragma once

#include "tests/sim/judges/departures.hpp"
#include "tests/sim/judges/findings.hpp"

#include <map>
#include <optional>

namespace inquest::sim {

class WayBackJudge : public Watcher {
 public:
    /// All must outlive it.
    WayBackJudge(const Circumstances& circumstances, const GuestHistory& guests,
                 const Departures& departures, Findings& findings)
        : truth_(circumstances), guests_(guests), departures_(departures), findings_(findings) {}

    void sampled(const World& world) override;
    void applied(const World& world, std::size_t host) override;
    void unfencing(const World& world, const StorageWork& work) override {
        unfenced_[work.target] = world.now();
    }

 private:
    struct OfVm {
        Moment hindered{};  ///< the last sample at which it was down, and no node could start it
        std::optional<std::size_t> home{};  ///< at that sample; nothing: it has executed since
    };

    bool is_hindered(const World& world, const GuardedVm& vm) const;
    void judge_place(const World& world, const GuardedVm& vm, std::size_t home);
    void judge_turn(const World& world, const GuardedVm& vm);

    const Circumstances& truth_;
    const GuestHistory& guests_;
    const Departures& departures_;
    Findings& findings_;
    std::map<VmUuid, OfVm> vms_;
    std::map<std::size_t, Moment> unfenced_;
    std::map<MemberId, Moment> in_maintenance_;  ///< at the last entry that found it so
};

}  // namespace inquest::sim
