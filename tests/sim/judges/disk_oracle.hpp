// Judges `no-outdated-disk`: a VM starts from the images that it wrote last, and never from a
// replica that has their names.
//
// Two things excuse an older image. A person asks for it; or the VM's node fails before it has
// had a few seconds to tell anybody (docs/internals/safety.md). It can tell the ledger of the
// change or that its guard is down, and it can leave a note beside the disks. A guard that can do
// neither must pause the guest.
#pragma once

#include "tests/sim/judges/outcome.hpp"
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/watcher.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace inquest::sim {

class DiskOracle : public Watcher {
 public:
    void happened(const World& world, const Event& event) override;
    void sampled(const World& world) override { watch_guards(world); }
    void woke(const World& world, std::size_t host) override;
    void hypervisor_worked(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    const std::vector<Violation>& violations() const { return violations_; }
    /// Starts from an older image that a fault of the node excuses.
    const std::vector<Violation>& breaches() const { return breaches_; }

 private:
    /// The time in which a snapshot or a block job may not be committed yet.
    struct Window {
        Moment reports_since;
        Moment notes_since;
        Moment writes_since;  ///< to the new images, under the eyes of a guard
        Moment in_step;       ///< the node had applied the coordinator's whole log then
        bool disturbed = false;
        std::vector<Images> older{};
    };
    struct History {
        std::size_t host = 0;  ///< that started it last
        Images newest;
        bool is_copying = false;
        bool has_word = false;  ///< a person has asked for the agreed disks
        std::optional<Window> window{};
    };

    void judge_start(const World& world, std::size_t host, const Hypervisor::Domain& domain);
    void note_change(const World& world, History& history, const Hypervisor::Domain& domain);
    void watch_windows(const World& world);
    void watch_guards(const World& world);

    std::map<VmUuid, History> histories_;
    std::map<std::size_t, std::vector<VmUuid>> guests_;  ///< by host, as seen last
    /// By host: since when its daemon has been able to tell the ledger that its guard is down.
    std::map<std::size_t, Moment> unwatched_since_;
    std::set<std::size_t> known_unwatched_;
    std::uint64_t applied_ = 0;
    std::vector<Violation> violations_;
    std::vector<Violation> breaches_;
};

}  // namespace inquest::sim
