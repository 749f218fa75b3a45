// One guest as this node sees it. The rules of this module reach the host only through LocalGuest,
// which the guard implements with files and processes, and the simulator with its model.
//
// Proxmox VE works on the guest at the same time, so the order of a rule's questions matters.
#pragma once

#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace inquest::proxmox {

/// The guest's file, and the state of corosync, in one reading of /etc/pve.
struct GuestFile {
    std::string node{};  ///< in whose folder it is; empty: there is none
    bool is_here = false;
    bool is_node_online = false;       ///< corosync has that node
    bool is_node_fenced = false;       ///< a receipt proves that node to be off or self-fenced
    bool has_node_lost_disks = false;  ///< it is off, or a storage cut covers this guest's disks
    bool was_stopped = false;  ///< before this ownership, so the lock is not a fenced owner's
    bool is_quorate = false;
    bool is_container = false;
    bool is_in_ha = false;
    bool has_saved_memory = false;
    std::string lock{};
    std::int64_t changed_seconds = 0;  ///< of a locked file, since 1970; 0: not known
    std::string dead_lock{};           ///< the note of that name (locks.hpp)
};

/// What the ledger asks of this node, at one instant.
struct Duty {
    std::shared_ptr<const wire::DesiredState> all{};  ///< null before the first
    const wire::DesiredVm* vm = nullptr;              ///< in `all`; null: it is not guarded
    bool has_lease = false;
    bool is_shutting_down = false;  ///< the machine

    /// A goal counts only under a lease.
    bool has_goal(wire::VmGoal goal) const {
        return vm != nullptr && vm->goal == goal && has_lease;
    }
};

/// A text for each guest that outlives the guard, and no boot.
enum class Flag : std::uint8_t {
    permit,             ///< systemd starts the guest only while it is set
    departure,          ///< a move is under way; the text is its mark, "EPOCH TARGET"
    paused_departure,   ///< the guest was paused before its move, and stays so if that fails
    shared_departure,   ///< its move needs a co-owner; the text is the migration's TaskRecord
    departed,           ///< the guest has moved away; the text is the mark of that move
    interruption,       ///< the guard, or a move that failed, has left the guest paused here
    arrival,            ///< a copy may come in, or has not run yet; the text is its source's epoch
    admission,          ///< an incoming migration is admitted, and its QEMU has not been seen yet
    orphan,             ///< the last guard has left a permit, so a qm may still be starting it
    unfiled,            ///< it was started without a quorum, so its file has yet to follow
    restarting_backup,  ///< its guest is about to boot in the QEMU of a backup
    announced_stop,     ///< the hook has written the TaskRecord of a stop
    seen_unlocked,      ///< this boot has seen its file without a lock of this node
};

/// The texts of a permit.
inline constexpr const char* own_start = "start";
inline constexpr const char* incoming_start = "arrival";
inline constexpr const char* backup_start = "backup";

/// What works on the guest. A task holds the guest's flock, and comes before a QEMU.
enum class Activity : std::uint8_t { none, qemu, task };

class LocalGuest {
 public:
    virtual ~LocalGuest() = default;

    virtual Instant now() const = 0;
    virtual Duty duty() const = 0;

    /// Empty: it is not set.
    virtual std::string text(Flag flag) const = 0;
    /// False: /run is not writable.
    virtual bool write(Flag flag, const std::string& content) = 0;
    virtual void clear(Flag flag) = 0;
    bool has(Flag flag) const { return !text(flag).empty(); }
    bool set(Flag flag) { return write(flag, "1"); }

    /// Does not wait for /etc/pve.
    virtual GuestFile last_file() const = 0;
    /// Nothing: /etc/pve does not answer.
    virtual std::optional<GuestFile> fresh_file() const = 0;
    virtual bool is_filed_on(const std::string& node) const = 0;
    /// The mark in /etc/pve, by which a source confirms its target's copy. Empty: there is none.
    /// Nothing: it cannot be read.
    virtual std::optional<std::string> mark() const = 0;
    virtual void write_mark(const std::string& content) = 0;
    virtual bool remove_mark() = 0;

    virtual Activity activity() const = 0;
    /// Clears the flag if the activity is `qemu`. No task can set it again in between.
    virtual void clear_if_qemu_is_idle(Flag flag) = 0;
    virtual bool has_migration_task() const = 0;
    /// True while vzdump runs on this node, for whichever guest.
    virtual bool has_backup_task() const = 0;
    /// The task whose start waits in the hook now.
    virtual std::optional<TaskRecord> waiting_task() const = 0;

    virtual bool has_qemu() const = 0;
    /// QMP's word; empty: QEMU does not answer.
    virtual std::string status() const = 0;
    /// False: it is still there.
    virtual bool end_qemu() = 0;
    /// Tells QEMU to cancel its migration. True once QEMU says that none runs.
    virtual bool stop_copying() = 0;
};

}  // namespace inquest::proxmox
