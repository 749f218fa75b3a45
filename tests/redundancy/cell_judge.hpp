// Judges one run of a cell: no guest is restarted, storage and uplink return in time, Ceph and
// corosync keep their members, and `health` names the part. The timeline itself asks for the
// migrations, and forbids a condemnation.
#pragma once

#include "tests/redundancy/cells.hpp"
#include "tests/redundancy/health_watcher.hpp"
#include "tests/sim/world/watcher.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace inquest::sim {

/// What the guests' traffic and their storage suffer, the mildest first.
enum class CellCost : std::uint8_t {
    nothing,
    short_gap,
    storage_gap,
    short_loss,
    loss,
    offline,
    failed
};

class CellJudge : public Watcher {
 public:
    /// All arguments outlive the judge.
    CellJudge(const TablePart& part, const TableWay& way, const HealthWatcher& health)
        : part_(part), way_(way), health_(health) {}

    void sampled(const World& world) override;

    CellCost cost() const { return cost_; }
    const std::set<std::string>& objections() const { return objections_; }

 private:
    void judge_guests(const World& world, std::size_t host);
    void judge_platform(const World& world, std::size_t host);
    void judge_health(const World& world, std::size_t host);

    const TablePart& part_;
    const TableWay& way_;
    const HealthWatcher& health_;
    CellCost cost_ = CellCost::nothing;
    std::map<std::size_t, Moment> last_served_;  ///< by Ceph, for each host
    std::set<std::string> objections_;
};

}  // namespace inquest::sim
