// Judges `cut-guest-stands-still`: no guest behind a storage cut executes beside its successor.
//
// Its host needs a moment to notice the cut, and may have had its lease renewed within
// `condemn_after`. Below level 5, or without a guard or a hypervisor that works, the guest runs
// until the lease ends.
#pragma once

#include "tests/sim/judges/circumstances.hpp"
#include "tests/sim/judges/findings.hpp"

#include <map>
#include <utility>

namespace inquest::sim {

class StandstillJudge : public Watcher {
 public:
    StandstillJudge(const Circumstances& truth, Findings& findings)
        : truth_(truth), findings_(findings) {}

    void sampled(const World& world) override;

 private:
    const Circumstances& truth_;
    Findings& findings_;
    std::map<std::size_t, Moment> unable_;  ///< when a host last could not have paused a guest
    std::map<std::pair<std::size_t, VmUuid>, Moment> cut_since_;
};

}  // namespace inquest::sim
