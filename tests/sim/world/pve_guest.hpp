// One guest on one node of Proxmox VE: its file as pmxcfs shows it there, its flags below /run, and
// the tasks that work on it. All of that outlives the guard.
#pragma once

#include "tests/sim/world/host_clock.hpp"
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/pve_files.hpp"
#include "vmguard/proxmox/rules/local_guest.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::sim {

/// A change of /etc/pve waits while the ring counts a node that has gone.
enum class PveWrite : std::uint8_t { passes, waits, fails };

/// What the guests of one node share.
struct PveHost {
    Hypervisor& hypervisor;
    const HostClock& clock;
    std::string name;
    std::shared_ptr<PveFiles> files;
    Moment now{};
    Moment booted{};
    bool has_guard = false;
    bool is_shutting_down = false;
    std::shared_ptr<const wire::DesiredState> desired{};
    /// What its hooks have asked of the cluster: `vm_start` or `qm_migrate`, to this node.
    std::vector<std::pair<Verb, VmUuid>> requests{};

    PveWrite writing() const;
    bool is_online(const std::string& node) const;
};

/// `qm start` or `pct start`. It holds the guest's flock until it is over.
struct PveStart {
    enum class Kind : std::uint8_t { by_guard, by_user, incoming };
    enum class Stage : std::uint8_t { over, checks, asks_hook, makes_scope, opens_disks };

    Kind kind = Kind::by_guard;
    Stage stage = Stage::over;
    Moment began{};
    Hypervisor::Domain source{};       ///< of an incoming migration
    std::string definition{};          ///< of any other start
    std::optional<Moment> answered{};  ///< the guard, last
    bool has_requested = false;
    std::uint64_t request_index = 0;  ///< of the move that the cluster has accepted; 0: none
    bool has_request_failed = false;
    const char* permit = nullptr;  ///< that the guard's answer has given
    std::string error{};
};

/// `qm migrate --online`. It holds the guest's flock until it is over.
struct PveMigration {
    enum class Stage : std::uint8_t {
        over,
        locks,
        starts_copy,
        awaits_copy,
        copies,
        moves_file,
        resumes,
        stops_source,
        unlocks
    };

    std::string target{};
    std::string address{};
    Stage stage = Stage::over;
    Moment since{};    ///< in this stage
    Moment reached{};  ///< the target, last
    int copy_pid = 0;
    bool is_cancelled = false;
    std::string error{};
};

class PveGuest final : public proxmox::LocalGuest {
 public:
    PveGuest(PveHost& host, const VmUuid& uuid);

    Instant now() const override;
    proxmox::Duty duty() const override;
    std::string text(proxmox::Flag flag) const override;
    bool write(proxmox::Flag flag, const std::string& content) override;
    void clear(proxmox::Flag flag) override;
    proxmox::GuestFile last_file() const override;
    std::optional<proxmox::GuestFile> fresh_file() const override;
    bool is_filed_on(const std::string& node) const override;
    std::optional<std::string> mark() const override;
    void write_mark(const std::string& content) override;
    bool remove_mark() override;
    proxmox::Activity activity() const override;
    void clear_if_qemu_is_idle(proxmox::Flag flag) override;
    bool has_migration_task() const override;
    bool has_backup_task() const override;
    std::optional<proxmox::TaskRecord> waiting_task() const override;
    bool has_qemu() const override;
    std::string status() const override;
    bool end_qemu() override;
    bool stop_copying() override;

    const PveHost& host() const { return host_; }
    const VmUuid& uuid() const { return uuid_; }
    /// nullptr: it has no process here.
    Hypervisor::Domain* process() const;
    bool is_incoming() const {
        return process() != nullptr && process()->seen.pid == incoming_pid_;
    }
    /// Without a quorum it is the last that this node has had.
    const PveFile& file() const;

    /// These three change /etc/pve. Pre: a write passes.
    void fetch_file(const std::string& definition);
    void set_lock(const std::string& word);
    void note_dead_lock(const std::string& note);
    /// True while pmxcfs holds the guard's write of the mark.
    bool awaits_mark() const { return !held_mark_.empty(); }

    // The tasks. Each returns why it does not begin; empty: it does.
    std::string begin_start(PveStart task);
    std::string begin_migration(PveMigration task);
    std::string begin_locking(const std::string& word, Duration length);
    std::string stop();
    std::string unlock();
    void kill_migration();

    PveStart& start() { return start_; }
    const PveStart& start() const { return start_; }
    const PveMigration& migration() const { return migration_; }
    bool is_starting() const { return start_.stage != PveStart::Stage::over; }
    /// The assertion on its scope.
    bool may_launch() const;
    bool is_busy() const;
    /// Takes each task one step further.
    void step(const Hypervisor::Peers& peers);
    void power_off();

 private:
    PveFile& shared_file() { return host_.files->at(uuid_); }
    void move_file(const std::string& node);
    std::string file_error() const;
    void leave_lock();
    void step_locking();

    /// These return nothing while the task goes on, and then its error; empty: it has succeeded.
    std::optional<std::string> step_start();
    std::optional<std::string> ask_hook();
    std::optional<std::string> make_scope();
    std::optional<std::string> step_migration(PveGuest* peer);
    std::optional<std::string> lock_for_migration(const PveGuest* peer);
    std::optional<std::string> start_copy(PveGuest& peer);
    std::optional<std::string> await_copy(PveGuest& peer);
    std::optional<std::string> copy_memory(PveGuest* peer);
    std::optional<std::string> hand_file_over(const PveGuest* peer);
    std::optional<std::string> await_target(Duration patience);
    std::optional<std::string> roll_back(PveGuest* peer, const std::string& why);
    std::optional<std::string> become(PveMigration::Stage stage);
    Hypervisor::Domain* copy_at(const PveGuest* peer) const;

    PveHost& host_;
    VmUuid uuid_;
    mutable PveFile local_file_;
    std::map<proxmox::Flag, std::string> flags_;
    std::string held_mark_;
    int incoming_pid_ = 0;
    PveStart start_;
    PveMigration migration_;
    std::string locking_;  ///< the word of the backup or snapshot that runs; empty: none does
    Moment locking_ends_{};
};

/// The seconds with which pmxcfs stamps a file.
std::int64_t pve_seconds(Moment when);

}  // namespace inquest::sim
