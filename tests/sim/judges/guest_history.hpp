// What has befallen each VM: whether it serves, when each host has lacked its disks, and how often
// it has crashed. The judges share this record, which is brought up to date once for each sample.
#pragma once

#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/sim/judges/circumstances.hpp"
#include "tests/sim/judges/host_facts.hpp"
#include "tests/sim/judges/service.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace inquest::sim {

/// It must come after Circumstances, and before the judges, among the watchers.
class GuestHistory : public Watcher {
 public:
    struct AtHost {
        Disks disks = Disks::answer;
        Period outage{};       ///< the newest of its disks; a short break does not end it
        Period unreadable{};   ///< the newest time in which reads have hung or failed throughout
        Period stuck_read{};   ///< a single read of the host hangs meanwhile
        Moment had_process{};  ///< the host had a process or a write of the VM then
        bool has_block_job = false;  ///< as its guard could last see it
    };
    /// The cluster gets three tries for each fault or command. Further ones buy it no time.
    struct Tries {
        std::size_t count = 0;
        Moment last_granted{};

        void add(Moment now) {
            if (++count <= 3) last_granted = now;
        }
    };
    struct OfVm {
        Service service{};
        ServiceOptions asked{};   ///< the options that a person has set
        VmStartup startup{};      ///< as a person has set it in Proxmox VE
        Duration time_to_stop{};  ///< from its power button until its power may be cut
        /// Where it has last executed. A host that has shut down stays its home until it returns.
        std::optional<std::size_t> home{};
        std::optional<std::size_t> former_home{};  ///< before its last boot or migration
        Moment booted{};                           ///< its last guest
        Moment executed{};
        std::vector<AtHost> at{};
        Moment owner_changed{};
        Moment migrated{};  ///< the last sample of a migration
        Moment migration_began{};
        Tries migrations{};
        Tries owners{};
        Tries orders{};
        /// When the cluster has ordered each move that has brought the guest to its target.
        std::map<Moment, MoveCause> moves_done{};
        /// A crash has exceeded the `--max-restarts` of that moment, and nobody has asked for a
        /// start since.
        bool has_crashed_too_often = false;
        /// A guard has watched it on the agreed disks for a while, and nothing has changed since.
        bool are_disks_certain = false;
        std::size_t restarts = 0;  ///< after true faults, since a person has asked for a start
    };

    /// `circumstances` must outlive it.
    explicit GuestHistory(const Circumstances& circumstances) : truth_(circumstances) {}

    void sampled(const World& world) override;
    void planned(const World& world, const Event& event) override;
    void happened(const World& world, const Event& event) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// Pre: the world was founded with that VM.
    const OfVm& of(const VmUuid& vm) const { return vms_.at(vm).known; }
    const Images& images(const VmUuid& vm) const { return vms_.at(vm).images; }
    /// By the orders of Proxmox VE, which `--after` overrides. A VM without one comes last.
    bool has_lower_order(const VmUuid& vm, const VmUuid& other) const;
    /// Has its owner had a process of it, or told its hypervisor to start one?
    bool may_have_begun(const World& world, const VmUuid& vm, std::size_t owner) const;
    /// TCP is as late as the host's own network was away, for two minutes at most.
    Moment reconnected(std::size_t host) const { return networks_.at(host).reconnected; }

 private:
    struct Record {
        OfVm known;
        VmDefinition definition;
        Images images;  ///< of that definition
        std::uint64_t epoch = 0;
        Duration shutdown_timeout{};  ///< the option of Inquest
        bool has_stopped_with_cluster = false;
        std::size_t unreported_panics = 0;
        std::vector<Moment> crashes;
        Moment met_fault{};         ///< one that no report of a failure has used yet
        Moment migrant_executed{};  ///< the guest of its last migration
        std::optional<AutomaticMove> open_move;
        Moment move_ordered{};
        Moment unwatched{};  ///< or out of the quorum, or without its disks
    };
    struct HostNetwork {
        std::map<std::size_t, Moment> lost_since;  ///< by path
        Moment reconnected{};
    };

    void read_ledger(const World& world);
    void follow_guest(const World& world, const VmUuid& vm, Record& record) const;
    void follow_watch(const World& world, const VmUuid& vm, Record& record) const;
    static void forget_failures(Record& record);
    void follow_network(const World& world, std::size_t host);
    bool meets_fault(const World& world, const VmUuid& vm) const;
    void take_report(const World& world, const VmFailed& failed);
    static void follow(const World& world, const VmUuid& vm, std::size_t host, Record& record);

    const Circumstances& truth_;
    std::map<VmUuid, Record> vms_;
    std::uint64_t state_read_ = 0;
    std::uint64_t entry_seen_ = 0;
    std::map<std::size_t, HostNetwork> networks_;
    std::set<std::size_t> shut_down_;  ///< until they are in the quorum again
};

}  // namespace inquest::sim
