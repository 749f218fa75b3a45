// Records what the users of each VM have seen in one run, and the events as they were played.
#pragma once

#include "tests/sim/judges/twin_table.hpp"
#include "tests/sim/world/watcher.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace inquest::sim {

/// Each set of hosts holds from its moment on.
using HostsOverTime = std::map<Moment, Nodes>;

Nodes hosts_at(const HostsOverTime& hosts, Moment when);

struct ServiceHistory {
    ServiceLoss loss;
    /// These hosts have a process of the VM: two of them while it migrates.
    HostsOverTime hosts;
    std::optional<Moment> first_served;
    /// It has served until then, with no longer break than a migration's switchover.
    Moment served_until{};
    /// The guest that served first has executed until then.
    Moment lived_until{};
    bool has_rebooted = false;  ///< since it first served
};

class ServiceRecord : public Watcher {
 public:
    void planned(const World& world, const Event& event) override;
    void applied(const World& world, std::size_t host) override;
    void sampled(const World& world) override;

    /// Each names the node that was the coordinator then.
    const Events& events() const { return events_; }
    /// VMs count from 1.
    const std::map<std::size_t, ServiceHistory>& vms() const { return vms_; }
    const HostsOverTime& hosts_down() const { return hosts_down_; }

 private:
    void follow_guest(const World& world, std::size_t vm);

    Events events_;
    HostsOverTime hosts_down_;
    std::map<std::size_t, ServiceHistory> vms_;
    std::map<std::size_t, Moment> booted_;
    std::map<VmUuid, bool> is_stopped_;
    std::uint64_t index_ = 0;
};

}  // namespace inquest::sim
