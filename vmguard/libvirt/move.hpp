// Moves a guest to another node as it runs, so that at no instant two of it can run, whoever dies
// and whichever answer is lost (docs/internals/safety.md).
//
// libvirt would let the guest go on there by itself, and here too where it has lost the other
// side's answer. So it comes in paused, and stays so until the ledger has another owner. What
// stands on the copy says whether it is the last one: only this side can know, once its own is
// gone.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/migrations.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <tl/expected.hpp>

#include <optional>
#include <string>

namespace inquest::vmguard {

/// The migration away from here; nothing where none runs; or why libvirt does not tell.
using OutgoingJob = tl::expected<std::optional<MigrationProgress>, std::string>;
/// Waits for the domain's QEMU.
OutgoingJob outgoing_job(virDomainPtr domain);

/// `uri` leads to libvirt there, with {} for the address. After a failure no migration job runs,
/// unless the outcome is `unanswered`.
ActionResult libvirt_move(const Connection& connection, const ActionRequest& request,
                          const std::string& uri, Migrations& migrations);

/// Pre: Migrations::abort() has been called. Aborts no other kind of job.
ActionResult libvirt_abort_move(const Connection& connection, const ActionRequest& request,
                                const Migrations& migrations);

}  // namespace inquest::vmguard
