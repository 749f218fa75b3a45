// The state that the threads of this back end share: the newest DesiredState and the newest survey.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/lanes/guest_step.hpp"
#include "vmguard/proxmox/config/survey.hpp"
#include "vmguard/proxmox/preloaded_qm.hpp"
#include "vmguard/proxmox/refusals.hpp"
#include "vmguard/proxmox/rules/local_guest.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <atomic>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace inquest::proxmox {

/// The folders of the flags that rules/local_guest.hpp explains.
inline constexpr Flags departures("/run/inquest/proxmox/departures/");
inline constexpr Flags paused_departures("/run/inquest/proxmox/paused-departures/");
inline constexpr Flags shared_departures("/run/inquest/proxmox/shared-departures/");
inline constexpr Flags departed("/run/inquest/proxmox/departed/");
inline constexpr Flags interruptions("/run/inquest/proxmox/interruptions/");
inline constexpr Flags arrivals("/run/inquest/proxmox/arrivals/");
inline constexpr Flags admissions("/run/inquest/proxmox/admissions/");
inline constexpr Flags orphans("/run/inquest/proxmox/orphans/");
inline constexpr Flags unfiled("/run/inquest/proxmox/unfiled/");
inline constexpr Flags restarting_backups("/run/inquest/proxmox/restarting-backups/");
inline constexpr Flags seen_unlocked("/run/inquest/proxmox/seen-unlocked/");

/// The source of a move writes "EPOCH TARGET" there, once its own QEMU has ended.
std::string mark_file(const std::string& id);

std::string id_of(const VmUuid& uuid);

class Context {
 public:
    using Log = std::function<void(const std::string&)>;
    explicit Context(Log logged, std::filesystem::path run = {})
        : log(std::move(logged)), run_folder(std::move(run)) {}

    struct View {
        Survey cluster;  ///< the last one that could be read
        Keys marks;      ///< of the arrivals
        Instant read;    ///< when that reading began
        std::optional<Error> error = Error{"/etc/pve has not answered yet"};
    };

    void update_from(const wire::DesiredState& desired);
    /// Null before the first.
    std::shared_ptr<const wire::DesiredState> desired() const;
    std::optional<wire::DesiredVm> desired_of(const std::string& id) const;
    Duty duty_of(const std::string& id) const;
    /// How long this guard has known that the VM is guarded.
    Duration guarded_for(const VmUuid& uuid) const;
    bool has_lease() const;
    /// True if a VM that the desired state lacks is no longer guarded.
    bool may_unmark() const;
    /// True if that is this node's goal for the VM, and the node holds a lease.
    bool has_goal(const std::string& id, wire::VmGoal goal) const;
    /// stranded_vms(), by the last reading.
    std::set<std::string> stranded() const;

    void expire_failures(Instant now) const;

    /// Reads /etc/pve, and may wait for ever.
    Surveyed read();
    /// The next reading of another thread; an error where /etc/pve hangs.
    Surveyed fresh() const;
    /// The same for a caller that has needed it since then.
    Surveyed fresh(Instant needed, Duration patience) const;
    /// Waits at most that long for a reading that began after `since`.
    View view(Instant since, Duration patience) const;
    /// Looks at the last reading without a copy. `look` must not block.
    template <typename Look>
    auto with_survey(Look look) const {
        const std::lock_guard lock(mutex_);
        return look(view_.cluster);
    }

    const Log log;
    const std::filesystem::path run_folder;  ///< it has the socket of inquestd
    using Step = vmguard::GuestStep;
    mutable Step boot_starts{run_folder, "cannot request a guest's start at boot", Step::retried};
    mutable Step unguardings{run_folder, "cannot unguard a destroyed guest", Step::retried};
    mutable Step unmappings{run_folder, "cannot unmap a guest's RBD image", Step::retried};
    mutable Step insertions{run_folder, "cannot insert a VM's medium again", Step::retried};
    mutable Step task_entries{run_folder, "could not write to the task list", Step::tried_once};
    mutable Step bulk_stops{run_folder, "could not stop unguarded guests", Step::tried_once};
    mutable Step move_marks{run_folder, "could not confirm a move to its target",
                            Step::self_healing};
    QmPool qm_pool;
    std::atomic<bool> is_shutting_down = false;  ///< the machine

 private:
    mutable std::mutex mutex_;
    mutable std::condition_variable was_read_;
    std::shared_ptr<const wire::DesiredState> desired_;
    std::map<VmUuid, Instant> guarded_since_;
    View view_;
    Instant tried_;
};

bool is_recent(const Context::View& view);

}  // namespace inquest::proxmox
