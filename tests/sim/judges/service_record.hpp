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
    /// The guest that served first has done so until then, with no longer break than a hiccup.
    Moment served_until{};
    /// The guest that served first has executed until then.
    Moment lived_until{};
    bool has_rebooted = false;  ///< since it first served
    bool serves = false;        ///< at the last sample
};

struct UsedRemedy {
    Remedy remedy = Remedy::other;
    Moment when{};
    std::size_t host = 0;       ///< of a fence
    std::vector<VmUuid> vms{};  ///< those that it was meant for
};

class ServiceRecord : public Watcher {
 public:
    /// A break of the disks is a hiccup if it ends within `storage_timeout`.
    explicit ServiceRecord(Duration storage_timeout = {}) : storage_timeout_(storage_timeout) {}

    void planned(const World& world, const Event& event) override;
    void applied(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;
    void ordered(const World& world, const StorageWork& work) override;
    void sampled(const World& world) override;

    /// Each names the node that was the coordinator then.
    const Events& events() const { return events_; }
    /// VMs count from 1.
    const std::map<std::size_t, ServiceHistory>& vms() const { return vms_; }
    /// The shortest `storage_timeout` that has been in force.
    Duration shortest_timeout() const { return shortest_timeout_; }
    /// In their order. Each fence counts as one for a lasting stall.
    const std::vector<UsedRemedy>& remedies() const { return remedies_; }

 private:
    /// The time since the VM last served steadily.
    struct Break {
        Moment began{};
        Moment seen{};
        Duration allowed{};
        bool is_too_long = false;
    };

    void follow_guest(const World& world, std::size_t vm);
    void follow_service(const World& world, std::size_t vm);

    Events events_;
    std::map<std::size_t, ServiceHistory> vms_;
    std::map<std::size_t, Moment> booted_;
    std::map<VmUuid, bool> is_stopped_;
    std::map<std::size_t, Break> breaks_;
    std::vector<UsedRemedy> remedies_;
    Duration storage_timeout_;
    Duration shortest_timeout_ = storage_timeout_max;
    std::uint64_t index_ = 0;
    std::uint64_t entry_seen_ = 0;
};

}  // namespace inquest::sim
