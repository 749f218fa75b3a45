// When the guard examines its node for the guarded VMs, and what it has found. The other nodes
// place VMs by the result (wire::Preflight).
//
// One examination covers all VMs. While one hangs, the VMs are examined in groups by their storage,
// so that a dead LUN keeps only its own VMs from this node. A group that hangs is examined again
// when its storage answers again, and a few times without that.
#pragma once

#include "vmguard/rules/local_vm.hpp"
#include "vmguard/rules/tasks.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// What an examination needs to know of the VM. Pre: it has its text.
Examined examined_form(const LocalVm& vm);

class Examinations {
 public:
    /// `vms`: all that have a desired state. Sets `tasks.examination` and `tasks.preflight` when
    /// due.
    void step(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    void take(std::uint64_t number, const PreflightResult& found, Instant now);
    /// The VM's definition or its terms have changed, so it is examined again.
    void outdate(const VmUuid& uuid, Instant now) { records_[uuid].outdated = now; }
    /// Is that examination the VM's last, and has nothing outdated it?
    bool is_current(const VmUuid& uuid, std::uint64_t number) const;
    /// A storage of the VM has ended its silence. An examination from before may still never end.
    void note_return(const VmUuid& uuid, Instant now);
    /// A storage that has only just come up may fail a start although it answers the probes.
    bool has_storage_just_returned(const VmUuid& uuid, Instant now) const;
    /// The next step sets `tasks.preflight`.
    void repeat() { reported_.reset(), checks_at_ = {}; }

    /// A start has failed for a missing thing. The node takes the VM again after a pause that grows
    /// each time, or as soon as an examination finds that the thing is back.
    void rest(const VmUuid& uuid, const std::string& why, Instant now);
    /// Resets the back-off between starts, because the VM runs.
    void forget_rests(const VmUuid& uuid);

    /// Has the last examination found something that makes a start fail?
    bool predicts_failure(const VmUuid& uuid) const;
    /// Empty once an examination has found the VM's agreed disks here.
    std::string doubt_on_disks(const VmUuid& uuid) const;
    /// Why the VM cannot migrate live; empty: nothing is known against it.
    std::string_view restart_reason(const VmUuid& uuid) const;
    /// The longest wire::LockWait::wait of its disks; zero where none is known.
    Duration lock_wait(const VmUuid& uuid) const;

 private:
    struct Record {
        std::vector<wire::VmFault> faults;
        std::vector<wire::LockWait> lock_waits;
        std::vector<wire::GuestLink> links;
        std::vector<wire::Unwatched> unwatched;
        std::uint32_t page_kib = 0;
        std::uint64_t number = 0;  ///< of the examination that found them; 0: none has
        Instant began;
        Instant ended;
        Instant outdated;  ///< an examination from before does not count as a new one
        Instant storage_returned;
        std::string failed_start;
        Instant rests_until;
        unsigned foreseen_failures = 0;
        unsigned unforeseen_failures = 0;
    };
    struct Running {
        Instant began;
        Instant deadline;
        std::set<VmUuid> vms;
        bool is_of_all = false;
    };

    bool is_due(const LocalVm& vm, Instant now);
    bool awaits_group(const VmUuid& uuid, Instant now);
    std::vector<const LocalVm*> next_group(const std::vector<const LocalVm*>& vms, Instant now);
    void begin(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    bool hangs_on(const VmUuid& uuid, const Record& record, Instant now) const;
    wire::Preflight preflight(const std::vector<const LocalVm*>& vms, Instant now);

    std::map<VmUuid, Record> records_;
    std::map<std::uint64_t, Running> running_;
    std::set<std::string> storages_;
    std::string corosync_address_;
    std::uint64_t last_number_ = 0;
    bool has_result_ = false;
    Instant not_before_;
    Instant checks_at_;  ///< the next comparison of the result with `reported_`
    std::optional<wire::Preflight> reported_;
    Instant reported_at_;
};

}  // namespace inquest::vmguard
