// What the guard does to a guest on this node, whether QEMU or LXC runs it. Ending and pausing need
// no /etc/pve, no lock and no quorum. Any thread may call these functions, and all may block.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/config/guest_kind.hpp"
#include "vmguard/proxmox/context.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

class Runtime {
 public:
    using Id = const std::string&;

    virtual ~Runtime() = default;

    virtual const GuestKind& kind() const = 0;
    /// True from the first process of a start until the last one has ended.
    virtual bool has_process(Id id) const = 0;
    /// False for a process that only prepares the guest, or cleans up after a failed start.
    virtual bool has_started(Id id) const = 0;

    /// Why the guard's own start must wait for a task of Proxmox VE.
    virtual std::optional<Error> start_blocker(Id id) const = 0;
    /// Waits for the task that has just got its permit. False: it has not started the guest.
    virtual bool await_start(Id id) const = 0;

    /// These are the actions of the same names (VmAction). Each returns the error, if any.
    virtual std::optional<Error> shut_down(Id id) const = 0;
    virtual std::optional<Error> destroy(const Context& context, Id id) const = 0;
    virtual std::optional<Error> pause(Id id) const = 0;
    virtual std::optional<Error> resume(const Context& context, Id id) const = 0;

    /// As Hypervisor::mount_check.
    virtual std::optional<Error> check_mounts(const Context& context, Id id) const = 0;

    virtual vmguard::GuestState inspect(Id id) const = 0;
    /// An empty path: the guest has no screen.
    virtual vmguard::Screenshot screenshot(Id id, const std::string& stem) const = 0;
};

const Runtime& vm_runtime();
const Runtime& container_runtime();

inline const Runtime& runtime_of(const Guest& guest) {
    return guest.is_container ? container_runtime() : vm_runtime();
}

/// Of a guarded guest, also while /etc/pve does not answer.
const Runtime& runtime_of(const std::string& id);

}  // namespace inquest::proxmox
