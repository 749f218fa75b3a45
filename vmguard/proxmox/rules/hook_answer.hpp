// The guard's answer to the hook script, which Proxmox VE runs before each start. The rules of the
// guard decide; this adds the permits, and lets a start wait that may yet be allowed.
#pragma once

#include "vmguard/proxmox/rules/local_guest.hpp"

#include <cstdint>
#include <optional>

namespace inquest::proxmox {

struct HookAnswer {
    std::optional<Error> refusal{};
    /// The text of a permit that this answer has given. The caller revokes it when QEMU is there,
    /// or the task has given up.
    const char* permit = nullptr;
};

HookAnswer answer_hook(LocalGuest& guest, const vmguard::HookRequest& question,
                       const vmguard::Hypervisor::Rules& rules);

/// These two admit the migration of a VM whose own hook script never asks the guard.
bool may_arrive(const Duty& duty);
/// False: a QEMU of it is here, or /run is not writable.
bool record_arrival(LocalGuest& guest, std::uint64_t epoch);

}  // namespace inquest::proxmox
