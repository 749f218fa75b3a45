// Questions about the guest inside a domain. Each may wait for a QEMU that hangs.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <string>

namespace inquest::vmguard {

GuestState libvirt_guest_state(const Connection& connection, const VmUuid& uuid);
/// Empty while QEMU owes another answer, since each waiting call holds a thread of libvirtd.
domain::WriteCounts libvirt_write_counts(const Connection& connection, const VmUuid& uuid);
/// True if QEMU answers, and its virtio queues show the requests of all disks without a drain.
bool libvirt_shows_all_requests(const Connection& connection, const VmUuid& uuid);
/// Waits until no disk holds a request. The guest stands still meanwhile.
void libvirt_drain_disks(const Connection& connection, const VmUuid& uuid);
Screenshot libvirt_screenshot(const Connection& connection, const VmUuid& uuid,
                              const std::string& stem);

}  // namespace inquest::vmguard
