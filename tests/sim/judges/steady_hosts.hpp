// Since when each host has been free of every fault that could keep it from its VMs. The judges of
// health, order and wishes demand an action only of such hosts.
#pragma once

#include "tests/sim/judges/circumstances.hpp"
#include "tests/sim/judges/host_facts.hpp"

#include <map>
#include <optional>

namespace inquest::sim {

/// It must come after Circumstances, and before those judges, among the watchers.
class SteadyHosts : public Watcher {
 public:
    /// `circumstances` must outlive it.
    explicit SteadyHosts(const Circumstances& circumstances) : truth_(circumstances) {}

    void sampled(const World& world) override;

    /// In the quorum with a lease, with one daemon and one guard, and a hypervisor and a storage
    /// that answer. Zero: it is not so now.
    Duration steady_for(const World& world, std::size_t host) const;
    /// The same, if it also has a bridge, an uplink and the memory of all VMs, and is not in
    /// maintenance.
    Duration hospitable_for(const World& world, std::size_t host) const;
    /// Since when one daemon has led the quorum in one term.
    Moment coordinator_since() const { return coordinator_since_; }

 private:
    struct OfHost {
        Moment unsteady{};
        Moment inhospitable{};
        std::uint32_t run = 0;
    };

    bool is_steady(const World& world, std::size_t host) const;

    const Circumstances& truth_;
    std::map<std::size_t, OfHost> hosts_;
    std::optional<ledger::Term> term_;
    Moment coordinator_since_{};
};

/// The entries that the coordinator at `host` appends with this action. Their commit may come much
/// later.
std::vector<ClusterEntry> decided_entries(const World& world, std::size_t host,
                                          const agreement::Action& action);

}  // namespace inquest::sim
