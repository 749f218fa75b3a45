// The world: hosts, wires, one queue of what comes next, and one seed for all that is chance.
//
// It runs the very core and codec that the daemon runs. Nothing in it depends on the machine that
// it runs on: the same setup and events make the same run, to the byte.
#pragma once

#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/world/bus.hpp"
#include "tests/sim/world/ceph_cluster.hpp"
#include "tests/sim/world/clients.hpp"
#include "tests/sim/world/corosync.hpp"
#include "tests/sim/world/errand.hpp"
#include "tests/sim/world/event_queue.hpp"
#include "tests/sim/world/fence_yard.hpp"
#include "tests/sim/world/host.hpp"
#include "tests/sim/world/images.hpp"
#include "tests/sim/world/keys.hpp"
#include "tests/sim/world/moment.hpp"
#include "tests/sim/world/network.hpp"
#include "tests/sim/world/poison_pills.hpp"
#include "tests/sim/world/post.hpp"
#include "tests/sim/world/pve_files.hpp"
#include "tests/sim/world/timeline.hpp"
#include "tests/sim/world/watcher.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::sim {

class Hypervisor;

class World {
 public:
    struct Setup {
        ClusterConfig cluster;  ///< all machines
        Nodes outside;          ///< those that are no members at the start
        int guests = 0;         ///< guarded VMs (vms.hpp)
        std::uint64_t seed = 1;
        Authentication authentication = Authentication::every;
        Nodes absent{};                 ///< members that are off from the first instant on
        Level level = supported_level;  ///< of the ledger, and of each program until its `upgrade`
        bool with_clients = true;       ///< clients.hpp
        std::optional<Bond> bond{};
        std::optional<PathId> ceph{};  ///< the path of a Ceph on the machines
    };

    struct Counts {
        std::uint64_t steps = 0;      ///< things that came out of the queue
        std::uint64_t datagrams = 0;  ///< that reached a host
        std::uint64_t ledger_steps = 0;
        /// Of everything that happened, in order: two runs with the same digest were the same.
        std::uint64_t digest = 0;
    };

    /// All hosts are off. The watchers must outlive the world.
    World(Setup setup, std::vector<Watcher*> watchers);
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    /// Every host on, at moments a little apart.
    void power_on_all();
    /// Has these happen at their times. They must live as long as the world. Once.
    void plan(const Events& events);
    /// Carries out one event now.
    void apply(const Event& event);
    void run(Moment until);

    Moment now() const { return now_; }
    /// All machines: what they are called, and the paths that they are on. Which of them are
    /// members, and under which id, is agreed on.
    const ClusterConfig& cluster() const { return setup_.cluster; }
    std::size_t size() const { return hosts_.size(); }
    const Host& host(std::size_t place) const { return hosts_[place]; }
    const Network& network() const { return network_; }
    const Counts& counts() const { return counts_; }
    const Post::Counts& post() const { return post_.counts(); }
    const Bus& bus() const { return bus_; }
    const FenceYard& fences() const { return fences_; }
    /// Each is nullptr in a world that has none.
    const Corosync* corosync() const { return corosync_ ? &*corosync_ : nullptr; }
    const CephCluster* ceph() const { return ceph_ ? &*ceph_ : nullptr; }
    bool has_stale_watch(const VmUuid& vm) const { return ceph_ && ceph_->has_stale_watch(vm); }
    /// What all ledgers begin with.
    const ClusterState& founded() const { return founded_; }
    /// Guarded VMs are vm1 to this one.
    std::size_t vms() const { return static_cast<std::size_t>(setup_.guests); }
    /// The machines on which that VM executes now: no more than one, if all is well.
    Nodes executing(const VmUuid& vm) const;
    const DiskNotes& disk_notes() const { return *disk_notes_; }
    const std::vector<FormerMachine>& former_machines() const { return formers_; }
    /// Who leads the newest term that anyone leads, among those that run.
    std::optional<std::size_t> coordinator() const;
    /// The machine that this member is, or was.
    std::optional<std::size_t> place(MemberId member) const;
    /// What the node of `host` says of another, by its name; nothing where it knows no such member.
    /// Pre: it runs.
    std::optional<Verdict> verdict(std::size_t host, std::size_t of) const;
    /// The same as it is told, with what the ledger makes of it.
    std::optional<Verdict> shown_verdict(std::size_t host, std::size_t of) const;
    /// Are both running members, each of the other's configuration, that understand each other's
    /// key?
    bool in_touch(std::size_t a, std::size_t b) const;
    /// Does somebody still wait for an answer of the cluster?
    bool has_errands() const {
        return std::any_of(errands_.begin(), errands_.end(),
                           [](const Errand& errand) { return !errand.over; });
    }
    /// Do clients ask for something?
    bool has_clients() const { return clients_ask_; }

 private:
    struct Eye final : agreement::LedgerObserver {
        World* world = nullptr;
        std::size_t place = 0;
        void stepped(const ledger::Event& event, const ledger::Standing& before,
                     const ledger::Ledger& after, const ledger::Actions& actions) override;
    };

    /// A heartbeat in a stuck queue.
    struct HeldBeat {
        std::size_t from;
        std::size_t to;
        PathId path;
        Post::Letter letter;
    };

    void begin_hosts();
    void sample_until(Moment until);
    void take(const Due& due);
    void put(Due::Kind kind, Moment moment, std::size_t host = 0, std::uint32_t what = 0,
             PathId path = PathId(0));

    void apply_to(const Event& event, std::size_t host);
    std::optional<Event> resolved(const Event& event) const;
    void carry_out(const Event& event);
    void start(std::size_t host);
    void keep(std::size_t host);
    void announce_panic(std::size_t host);
    void watch(std::size_t host);
    void look_at_watchdog(std::size_t host);
    void reboot(std::size_t host);
    void befall(std::size_t host, Verb verb);
    void finish_shutdown(std::size_t host);
    void update_links();
    void wake(std::size_t host);
    void look_at_shared_disks(std::size_t host);
    void look_at_memories(std::size_t host);
    void arm(std::size_t host);
    void carry_out(std::size_t from);
    void send(std::size_t from, std::size_t to, PathId path, Post::Letter letter);
    void note(std::uint64_t value);

    // Bonds, full-size probes and stuck queues (world_links.cpp).
    void probe_sizes(std::size_t from);
    void send_probe(std::size_t from, std::size_t to, const SizeProbe& probe);
    void mend_bond(std::size_t place);
    void follow_bond(std::size_t place);
    void hold(const HeldBeat& beat);
    void release_held_beats();

    // Detours (world_detours.cpp).
    void steer_detours(std::size_t place);
    DetourRule adopt_routes(std::size_t place) const;

    // corosync and Ceph (world_platform.cpp).
    void begin_ceph();
    void befall_platform(const Event& event);
    void leave_platform(std::size_t place);
    void step_platform();
    void follow_platform();
    void follow_corosync(Corosync& rings, const HostSet& living);
    void follow_ceph(CephCluster& servers, std::size_t place);

    // What is agreed (world_agreement.cpp).
    void deliver(std::size_t host, PathId path, Bus::Parcel parcel);
    void attend(std::size_t host);
    void wake_agreement(std::size_t host);
    void arm_agreement(std::size_t host);
    void look_at_disk(std::size_t host);
    void step_agreement(std::size_t host, const agreement::Event& event);
    void carry_out(std::size_t host, const ledger::Persist& persist);
    void carry_out(std::size_t host, const agreement::SendMessage& message);
    void carry_out(std::size_t host, const agreement::Applied& applied);
    void carry_out(std::size_t host, const agreement::StateReplaced&);
    void carry_out(std::size_t host, const agreement::KeysChanged&) { update_from(host); }
    void carry_out(std::size_t host, const agreement::Answered& answered);
    void carry_out(std::size_t, const agreement::CoordinatorChanged&) {}
    void carry_out(std::size_t host, const agreement::Dismissed&);
    void carry_out(std::size_t, const agreement::Diverged&) {}
    void carry_out(std::size_t host, const agreement::Unreadable&);
    void carry_out(std::size_t host, const agreement::Outdated&);
    void carry_out(std::size_t host, const agreement::FenceRequest& order);
    void carry_out(std::size_t host, const agreement::DropFence& drop);
    void carry_out(std::size_t host, const agreement::PowerQuery& query);
    void update_from(std::size_t host);
    void introduce(std::size_t host);
    void ask(std::size_t host, ClusterEntry entry, Duration within);
    void ask_for_something();

    // Fence devices (world_fencing.cpp).
    void switch_off_by_fence(std::uint32_t work);
    std::optional<std::uint32_t> ask_for_power(std::size_t by, const agreement::PowerQuery& query);
    void run_probes(std::size_t place);
    void answer_probe(const FenceWork& work, agreement::Power power);
    void answer_power(std::uint32_t work);
    void record_fence_result(std::uint32_t work);
    void tell_fence(std::size_t host);

    // Storage devices (world_storage.cpp).
    bool is_cut(std::size_t host, const FenceDevice& device) const;
    void cut_storage(std::size_t host, const FenceDevice& device);
    void cut_storage_by_hand(std::size_t host);
    void restore_storage(std::size_t host);
    void do_storage_work(std::uint32_t work);
    void step_storage(std::size_t host);
    void carry_out(std::size_t host, const fencing::DeviceCommand& order);
    void answer_storage(std::uint32_t work);

    // Guarded VMs (world_vms.cpp).
    void tell_of_vms(std::size_t host);
    void tell_of_hypervisor(std::size_t host);
    void spread_report(std::size_t from);
    void go_on_stopping(std::size_t host);
    void arm_guard(std::size_t host);
    void turn_guard(std::size_t host);
    Hypervisor* connect(std::size_t from, const std::string& address);
    RequestId ask_for_guard(std::size_t host, ClusterEntry::Body body);
    void befall_guests(const Event& event);
    void use_virsh(const Event& event);
    std::string use_virsh(const Event& event, std::size_t vm, std::size_t host);

    // Proxmox VE (world_proxmox.cpp).
    void install_proxmox(std::size_t place);
    void use_proxmox(const Event& event);
    std::string use_proxmox(const Event& event, const VmUuid& uuid);
    void run_hook_requests(std::size_t place);

    // Clones (world_clones.cpp).
    void boot_clone(std::size_t host, Verb verb);
    void turn_former(std::uint32_t former);

    // How members come and go (world_life.cpp).
    void begin_errand(const Event& event);
    void look_after_errands();
    bool attend(Errand& errand);
    std::optional<std::size_t> whom_to_ask(const Errand& errand) const;
    std::optional<ClusterEntry::Body> body_of(const Errand& errand, std::size_t asked,
                                              std::string& why_not);
    std::optional<ClusterEntry::Body> invitation_of(const Errand& errand, std::size_t asked,
                                                    std::string& why_not);
    void answered(Errand& errand, const agreement::RequestStatus& handling);
    void fail(Errand& errand, const std::string& why);
    void hand_token(std::size_t newcomer, std::size_t inviting);
    void meet(const ClusterState& state);
    void meet(MemberId member, const std::string& name);
    void answer_stranger(std::size_t host, const Beat& beat, PathId path);
    void be_removed(std::size_t host, const std::string& word);

    Setup setup_;
    ClusterState founded_;
    std::vector<Watcher*> watchers_;
    Random random_;
    Keys keys_;
    Post post_;
    Network network_;
    Bus bus_;
    Random bus_random_;
    Random probe_random_;
    Random people_;  ///< numbers of requests, secrets
    Clients clients_;
    bool clients_ask_ = false;
    std::vector<Eye> eyes_;                                  ///< [place]
    std::vector<Host> hosts_;                                ///< [place]
    std::vector<std::pair<MemberId, std::size_t>> members_;  ///< all there ever were, and where
    std::vector<Moment>
        strangers_answered_;  ///< [place]: when it last told one that it was removed
    std::vector<FormerMachine> formers_;
    std::size_t images_made_ = 0;
    FenceYard fences_;
    std::shared_ptr<DiskNotes> disk_notes_ = std::make_shared<DiskNotes>();
    std::shared_ptr<PveFiles> pve_files_;  ///< null without Proxmox VE
    std::optional<Corosync> corosync_;
    std::optional<CephCluster> ceph_;
    std::vector<StorageWork> storage_works_;
    PoisonPills poison_pills_;
    std::vector<bool> stays_off_;  ///< [place]: a fence device took its power
    std::vector<HeldBeat> held_beats_;
    std::vector<Errand> errands_;
    bool errands_due_ = false;
    EventQueue queue_;
    const Events* events_ = nullptr;
    Moment now_ = dawn;
    Moment next_sample_ = dawn + sample_interval;
    Actions actions_;
    Counts counts_;
};

inline const std::string& host_name(const World& world, std::size_t place) {
    return world.cluster().members[place].name;
}

/// What a daemon needs to be started anew, with some room.
inline constexpr Duration restart_delay = std::chrono::seconds(1);

/// How long a node asks for something of its own before it asks anew.
inline constexpr Duration own_request_time = std::chrono::seconds(30);

}  // namespace inquest::sim
