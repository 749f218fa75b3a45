// The libvirt of one simulated machine. Its domains are the truth that the judges look at.
//
// An order takes a moment, and waits while the hypervisor hangs. A start and an incoming migration
// ask the hook first. No lock protects an image, so only Inquest keeps a VM from running twice.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "tests/sim/world/ceph_cluster.hpp"
#include "tests/sim/world/corosync.hpp"
#include "tests/sim/world/host_storage.hpp"
#include "tests/sim/world/images.hpp"
#include "tests/sim/world/moment.hpp"
#include "tests/sim/world/pve_files.hpp"
#include "tests/sim/world/timeline.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace inquest::sim {

/// An order of the guard has ended or paused a guest.
struct Harm {
    VmUuid vm{};
    vmguard::VmAction action = vmguard::VmAction::destroy;
    Moment ordered{};
    bool had_migrated = false;  ///< the guest had migrated in, and was not resumed yet
    Moment first_ordered{};     ///< of a power button that the guest could not obey; else `ordered`
    std::uint64_t migration_epoch = 0;  ///< with had_migrated: the epoch of its source
};

/// The operating system in a domain. It migrates with the domain, and a start makes a new one.
struct GuestSystem {
    Moment booted{};
    std::optional<Moment> hung_since{};
    Period overload{};
    Period backup{};
    Moment resumes_at = end_of_time;  ///< a person has paused it until then
    Moment halts_at = end_of_time;    ///< a slow guest has begun its shutdown, and is done then

    bool is_paused_by_hand() const { return resumes_at != end_of_time; }
};

/// The health checks that have reached one QEMU process, from the guard that runs now.
struct CheckRecord {
    std::size_t passes = 0;
    Moment last_pass{};
    Moment last_screenshot{};
};

enum class ServiceAnswer : std::uint8_t { accepts, refuses, none };

class PveNode;

class Hypervisor {
 public:
    struct Domain {
        vmguard::ListedVm seen;
        Images images;
        std::string mirror;                      ///< the target of a block job; empty: no job runs
        Moment pivots_at = end_of_time;          ///< the end of that job
        bool has_migrated = false;               ///< it is paused, and is the guest's only copy
        bool has_partial_memory = false;         ///< of a migration that has not finished
        std::optional<Moment> button_pressed{};  ///< first, while the guest could not obey it
        Moment button_last_pressed{};
        GuestSystem guest{};
        Moment launched{};  ///< its process, by a start or a migration
        Period qemu_hang{};
        CheckRecord checks{};
        bool is_blocklisted = false;  ///< Ceph has shut its process out for good
        /// Its start waits for a storage that hangs, and fails then. It is paused meanwhile.
        std::optional<Moment> opens_disks_until{};
        bool has_sent_memory = false;   ///< to the target of a migration, and has not run since
        bool is_on_look_alike = false;  ///< its process has opened a replica
        bool is_unguarded = false;      ///< the hook's lists lack it; it has autostart
        bool awaits_autostart = false;
        bool is_paused_by_guard = false;
    };
    /// Returns why the operation is refused; empty: it may go on.
    using Hook = std::function<std::optional<Error>(const vmguard::HookRequest&, Moment)>;
    /// Returns the hypervisor at an address; nullptr: the network does not reach it now.
    using Peers = std::function<Hypervisor*(const std::string&)>;

    explicit Hypervisor(Hook hook);
    ~Hypervisor();

    // Proxmox VE takes the place of libvirt (hypervisor_proxmox.cpp).
    void install(std::unique_ptr<PveNode> node, Moment now);
    /// nullptr: it is not installed.
    PveNode* pve() const { return pve_.get(); }
    bool is_container(const VmUuid& uuid) const;
    std::optional<PveLock> proxmox_lock(const VmUuid& uuid) const;

    // The guard's side.
    void take(vmguard::ActionRequest order, Moment now);
    /// It takes a moment, and hangs with the hypervisor or the storage.
    void examine(vmguard::Tasks::Examination examination, Moment now);
    std::vector<std::pair<std::uint64_t, wire::Preflight>> take_examined() {
        return std::exchange(examined_, {});
    }
    /// Nothing while the storage stalls.
    std::optional<domain::DiskRead> read(const std::string& path, Moment now) const;
    /// Nothing while the storage stalls.
    std::optional<vmguard::NoteResult> update_note(const vmguard::NoteUpdate& update,
                                                   Moment now) const;
    /// What a connection to the guest's service meets now.
    ServiceAnswer ask_service(const VmUuid& uuid, Moment now) const;
    /// As vmguard/libvirt/guest.cpp.
    vmguard::GuestState inspect(const VmUuid& uuid, Moment now) const;
    /// By the paths of its images. Empty for a container, and while nothing answers.
    domain::WriteCounts count_writes(const VmUuid& uuid, Moment now) const;
    domain::BusyQueues busy_queues(const VmUuid& uuid, Moment now) const;
    void note_pass(const VmUuid& uuid, Moment now);
    /// False: the hypervisor or the QEMU does not answer.
    bool take_screenshot(const VmUuid& uuid, Moment now);
    /// The guard has died: its orders go on, and their outcomes are lost.
    void lose_client();
    /// Does everything that is due.
    std::vector<vmguard::ActionResult> work(Moment now, const Peers& peers);
    Moment due() const;
    bool hangs(Moment now) const { return now < hangs_until_; }
    vmguard::Listing list(Instant asked, Moment now) const;

    // Faults. Definitions, local images and storage cuts outlive the power.
    void power_off();
    void hang(Moment until) { hangs_until_ = until; }
    /// Takes a verb of is_of_storage(). Errors pause a guest. As with io_uring, a guest whose
    /// writes are held is gone at once when it is destroyed, and they land when the storage answers
    /// again.
    void befall_storage(const Event& event, Moment now);
    HostStorage& storage() { return storage_; }
    const HostStorage& storage() const { return storage_; }
    void see(CorosyncView view) { corosync_ = std::move(view); }
    void see(CephView view) { ceph_ = std::move(view); }
    void set_uplink(bool is_up, Moment now);
    /// As Proxmox VE when corosync is cut: a start waits until pmxcfs notices, and then none
    /// begins.
    void lose_quorum(Moment now, Duration length);
    /// The guests execute on, as idle ones do, or those whose requests hang.
    void cut_off(const std::vector<std::string>& storages);
    /// A guest that Ceph has shut out meets its first error now.
    void unfence(Moment now);
    const std::vector<std::string>& cut() const { return cut_; }

    void slow_migrations(Duration by) { migration_delay_ = by; }
    void set_startup(const VmUuid& uuid, VmStartup startup) { startups_[uuid] = startup; }
    void slow_shutdowns(const VmUuid& uuid, Duration takes) { shutdown_takes_[uuid] = takes; }
    /// The cause lies outside the guest, so no restart ends it.
    void fail_service(const VmUuid& uuid, Moment until) { service_fails_until_[uuid] = until; }
    /// A verb of is_of_guests(). Pre: the VM executes here.
    void befall_guest(const VmUuid& uuid, const Event& event, Moment now);

    /// So many MiB for guests. Until then every VM of a world fits.
    void set_memory(std::size_t mib) { memory_mib_ = static_cast<std::uint32_t>(mib); }
    bool has_bridge = true;
    bool has_emulator = true;
    bool has_look_alikes = false;
    bool has_multipath = false;
    std::shared_ptr<DiskNotes> notes = std::make_shared<DiskNotes>();

    // virsh. Each returns why it failed; empty: it is done.
    std::string start(const VmUuid& uuid, const std::string& xml, Moment now);
    /// The first disk goes on in an overlay of that name, beside its image.
    std::string snapshot(const VmUuid& uuid, const std::string& name);
    /// A block job copies the first disk to that path, and pivots when it is done.
    std::string copy_disk(const VmUuid& uuid, const std::string& path, Moment now);

    // Domains that are not guarded (hypervisor_unguarded.cpp).
    /// Defines one with autostart, and starts it once the hook allows that.
    std::string create_unguarded(const VmUuid& uuid, Moment now);
    /// inquestd writes the hook's lists. Current ones end the hold of this boot.
    void follow_lists(const ClusterState& state, bool is_current);
    void autostart(Moment now);

    const std::map<VmUuid, Domain>& domains() const { return domains_; }
    /// nullptr: the VM has no process here.
    const Domain* active_domain(const VmUuid& uuid) const;
    /// A QEMU that stands still counts, since it may go on at any moment.
    bool executes(const VmUuid& uuid) const;
    bool is_migrating(const VmUuid& uuid) const;
    /// When the guard last ordered a start of the VM.
    Moment start_ordered(const VmUuid& uuid) const {
        return starts_ordered_.contains(uuid) ? starts_ordered_.at(uuid) : Moment{};
    }
    /// Has its QEMU stood still for so long that the back end reports it?
    bool is_qemu_silent(const VmUuid& uuid, Moment now) const;
    bool service_fails(const VmUuid& uuid, Moment now) const;
    /// Its process is gone, and a write of it has yet to land.
    bool has_late_writes(const VmUuid& uuid) const { return late_writers_.contains(uuid); }
    bool has_late_writes() const { return !late_writers_.empty(); }
    /// The guarded VMs that execute, or would if their storage answered.
    std::vector<VmUuid> guests() const;
    domain::Identity identify(const std::string& path) const;
    bool reaches(const std::string& path) const;
    bool is_look_alike(const std::string& path) const;
    /// As vmguard/libvirt/found_disks.cpp.
    std::vector<domain::FoundDisk> found_disks(const std::string& xml,
                                               const std::vector<AgreedDisk>& agreed) const;
    /// Why the back end refuses the disks of that start; nothing if it does not.
    std::optional<vmguard::ActionError> check_disks(const vmguard::ActionRequest& start) const;
    /// Does it hang, lack its quorum, or hold or fail writes?
    bool is_blocked(Moment now) const {
        return hangs(now) || !has_corosync_quorum(now) || storage_outage().has(now);
    }
    const Period& storage_outage() const { return storage_.outage(); }
    const Period& uplink_outage() const { return uplink_outage_; }
    bool storage_stalls(std::string_view name, Moment now) const {
        return storage_.holds_writes(name, now);
    }
    bool storage_fails(std::string_view name, Moment now) const {
        return storage_.fails(name, now);
    }
    bool disks_stall(const Images& images, Moment now) const {
        return now < storage_.writes_at(images);
    }
    bool disks_fail(const Images& images, Moment now) const;
    /// Could a new process write all these images?
    bool has_disks(const Images& images, Moment now) const;
    const CephView& ceph() const { return ceph_; }
    const CorosyncView& corosync() const { return corosync_; }
    bool is_corosync_cut(Moment now) const { return now < no_quorum_until_; }
    bool has_corosync_quorum(Moment now) const {
        return !is_corosync_cut(now) && corosync_.can_write;
    }
    std::uint32_t memory_free_mib() const;
    /// Why it could not take that VM for want of memory or a bridge; empty: it could.
    std::string lack(const VmUuid& uuid) const;
    /// The same, and it must not take a VM whose images it has only replicas of.
    bool can_take(const VmUuid& uuid, const Images& images) const;
    std::vector<Harm> take_harms() { return std::exchange(harms_, {}); }

 private:
    friend class PveGuest;

    /// For a guest to shut down, or a migration to connect.
    static constexpr Duration slow_order_time = std::chrono::milliseconds(100);

    struct Job {
        vmguard::ActionRequest order;
        Moment ordered;
        Moment due;
        vmguard::ActionError::Kind error_kind = vmguard::ActionError::Kind::failed;
        FailedMove::Cause cause = FailedMove::Cause::error;
        std::string defined{};
        bool is_copying = false;  ///< a migration has made its paused copy
        bool has_client = true;
        bool is_aborted = false;
        bool has_paused = false;  ///< and waits for the guest's open requests
    };

    struct OpenExamination {
        vmguard::Tasks::Examination task;
        Moment ends;
        Images files{};  ///< it waits for them
    };

    std::optional<std::string> start(Job& job, Moment now);
    std::string read_note(const vmguard::ActionRequest& start) const;
    std::optional<std::string> await_disks(Job& job, Moment now) const;
    void open_disks(Domain& domain, Moment now) const;
    bool knows_of_lost_quorum(Moment now) const;
    std::optional<std::string> advance(Job& job, Moment now, const Peers& peers);
    std::optional<std::string> migrate(Job& job, Domain& domain, Moment now, Hypervisor* peer);

    static void end(Domain& domain,
                    vmguard::ListedVm::RunState as = vmguard::ListedVm::RunState::off);
    std::optional<std::string> abort_move(Job& job, Moment now);
    wire::Preflight faults_of(const vmguard::Tasks::Examination& examination, Moment now) const;
    std::string receive(const Domain& source, const Job& job, Moment now);
    std::optional<Error> admit(vmguard::HookRequest::Operation operation, const Domain& domain,
                               Moment now, const Job* migration = nullptr);
    std::string why_busy(const VmUuid& uuid) const;
    void note_harm(const Job& job, const Domain& domain);
    void run(Domain& domain, Moment now) const;
    /// True: the guest begins to shut down. halt_if_done() ends it.
    bool press_button(Domain& domain, Moment ordered, Moment now) const;
    void halt_if_done(Domain& domain, Moment now) const;
    bool can_flush(const Domain& domain, Moment now) const;
    void launch(Domain& domain, Moment now);
    bool is_responsive(const Domain& domain, Moment now) const;

    Hook hook_;
    std::unique_ptr<PveNode> pve_;
    std::map<VmUuid, Domain> domains_;
    std::vector<Job> jobs_;
    Images local_images_;
    std::vector<std::string> cut_;  ///< fence devices keep the machine from these storages
    std::map<VmUuid, Images> late_writers_;
    std::vector<Harm> harms_;
    std::vector<OpenExamination> examinations_;
    std::vector<std::pair<std::uint64_t, wire::Preflight>> examined_;
    std::optional<std::uint32_t> memory_mib_;
    std::map<VmUuid, Moment> service_fails_until_;
    std::map<VmUuid, Duration> shutdown_takes_;
    std::map<VmUuid, VmStartup> startups_;
    std::map<VmUuid, Moment> starts_ordered_;
    int last_pid_ = 0;
    bool is_holding_ = false;
    Duration migration_delay_{};
    HostStorage storage_;
    CorosyncView corosync_;
    CephView ceph_;
    Period uplink_outage_;
    Moment hangs_until_{};
    Moment no_quorum_known_{};
    Moment no_quorum_until_{};
};

}  // namespace inquest::sim
