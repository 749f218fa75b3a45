// The state in which the guard lists a VM, from QEMU's status, the VM's file and its flags.
#pragma once

#include "vmguard/proxmox/rules/local_guest.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

/// What the guard remembers of a VM from one listing to the next.
struct KnownVm {
    std::string status;          ///< QEMU's last answer
    vmguard::DiskErrors errors;  ///< with the status `io-error`
    Instant unowned_at;          ///< of a copy that came in: last seen before it was this node's
    bool may_have_migrated = false;      ///< if it is gone next, and its file is elsewhere
    Instant answered;                    ///< when QEMU last answered, or had a reason not to
    bool is_silent = false;              ///< in the last listing
    std::optional<Instant> powered_off;  ///< since when QEMU has had the status `shutdown`
    vmguard::ListedVm::End end = vmguard::ListedVm::End::unknown;  ///< of its last QEMU

    /// The guard has found a new process.
    void meet_qemu(Instant now);
    /// `answer` is that to `query-status`; empty: there was none.
    void hear(const std::string& answer, Instant now);
};

struct QemuSight {
    int pid = 0;               ///< 0: the VM has no QEMU
    bool is_incoming = false;  ///< it was started for a migration
    bool began_paused = false;
};

struct VmSight {
    GuestFile file;
    std::string self;  ///< this node, as Proxmox VE spells it
    std::string mark;
    Instant read;  ///< when that reading of /etc/pve began
    QemuSight qemu{};
};

/// Completes `vm`, which has its name and its definition. Clears the flags that have served.
void add_vm_state(LocalGuest& guest, const VmSight& sight, KnownVm& known, vmguard::ListedVm& vm);

/// Sets `end` and `ended_by` of a guest that is off. False: no task has announced its stop.
bool add_announced_end(const LocalGuest& guest, vmguard::ListedVm& vm);

}  // namespace inquest::proxmox
