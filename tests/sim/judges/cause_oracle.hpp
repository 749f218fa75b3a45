// The judge of the causes of condemnations: it compares each with the true state of the machines.
#pragma once

#include "tests/sim/judges/outcome.hpp"
#include "tests/sim/world/watcher.hpp"

#include <map>
#include <vector>

namespace inquest::sim {

class CauseOracle : public Watcher {
 public:
    void happened(const World& world, const Event& event) override;
    void woke(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// The first break of `leased-is-not-condemned`, `powered-is-awaited`, `panic-is-current` or
    /// `idle-is-not-fenced`.
    const std::vector<Violation>& violations() const { return violations_; }

 private:
    struct Leased {
        Moment since{};  ///< its daemon has held a recent lease at every wake since then
        Moment woke{};
    };

    void judge(const World& world, const ClusterState& state, const Condemned& said);
    void judge(const World& world, const ClusterState& state, const FenceBegun& said);

    std::map<std::size_t, Leased> leased_;
    std::map<std::size_t, Moment> panic_announced_;  ///< by the newest message, true or forged
    std::vector<Violation> violations_;
};

}  // namespace inquest::sim
