// Defines and starts a guarded VM in libvirt.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/pending_starts.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <filesystem>
#include <optional>

namespace inquest::vmguard {

/// `state`: the guard's own folder. Waits for the VM's storage and for libvirt's hook.
ActionResult libvirt_start(const Connection& connection, const ActionRequest& request,
                           const std::filesystem::path& state, PendingStarts& pending_starts);

/// Defines an unguarded VM as a start would, with its firmware state and console passwords, and
/// keeps a copy of a definition that differs. Returns the error, if any.
std::optional<Error> libvirt_define(const Connection& connection, const ActionRequest& request,
                                    const std::filesystem::path& state);

/// Gives an inactive domain the name that its VM has by now. NVRAM, TPM state and snapshots stay;
/// saved memory is outdated, and is removed. Returns the error, if any.
std::optional<Error> rename_inactive(virDomainPtr domain, const std::string& name);

/// Returns the error, if any.
std::optional<Error> discard_saved_memory(virDomainPtr domain);

}  // namespace inquest::vmguard
