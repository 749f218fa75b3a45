// What has befallen each VM: whether it serves, when each host has lacked its disks, and how often
// it has crashed. The judges share this record, which is brought up to date once for each sample.
#pragma once

#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/sim/judges/circumstances.hpp"
#include "tests/sim/judges/host_facts.hpp"
#include "tests/sim/judges/service.hpp"

#include <map>
#include <vector>

namespace inquest::sim {

/// It must come after Circumstances, and before the judges, among the watchers.
class GuestHistory : public Watcher {
 public:
    struct AtHost {
        Disks disks = Disks::answer;
        Period outage{};       ///< the newest of its disks; a short break does not end it
        Period unreadable{};   ///< the newest time in which reads have hung or failed throughout
        Moment read_stuck{};   ///< a single read of the host has begun to hang then
        Moment had_process{};  ///< the host had a process or a write of the VM then
    };
    struct OfVm {
        Service service{};
        ServiceOptions asked{};  ///< the options that a person has set
        std::vector<AtHost> at{};
        Moment owner_changed{};
        Moment migrated{};  ///< the last sample of a migration
        /// A crash has exceeded the `--max-restarts` of that moment, and nobody has asked for a
        /// start since.
        bool has_crashed_too_often = false;
        std::size_t restarts = 0;  ///< for any reason, since a person has asked for a start
    };

    /// `circumstances` must outlive it.
    explicit GuestHistory(const Circumstances& circumstances) : truth_(circumstances) {}

    void sampled(const World& world) override;
    void planned(const World& world, const Event& event) override;
    void happened(const World& world, const Event& event) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// Pre: the world was founded with that VM.
    const OfVm& of(const VmUuid& vm) const { return vms_.at(vm).known; }
    /// Has its owner had a process of it, or told its hypervisor to start one?
    bool may_have_begun(const World& world, const VmUuid& vm, std::size_t owner) const;
    /// The last repair of a wire, a port or a switch.
    Moment network_repaired() const { return network_repaired_; }

 private:
    struct Record {
        OfVm known;
        VmDefinition definition;
        Images images;  ///< of that definition
        std::uint64_t epoch = 0;
        std::size_t unreported_panics = 0;
        std::vector<Moment> crashes;
    };

    void read_ledger(const World& world);
    void take_report(const World& world, const VmFailed& failed);
    static void follow(const World& world, const VmUuid& vm, std::size_t host, Record& record);

    const Circumstances& truth_;
    std::map<VmUuid, Record> vms_;
    std::uint64_t state_read_ = 0;
    std::uint64_t entry_seen_ = 0;
    Moment network_repaired_{};
};

}  // namespace inquest::sim
