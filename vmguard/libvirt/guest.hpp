// Questions about the guest inside a domain. Each may wait for a QEMU that hangs.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <string>

namespace inquest::vmguard {

GuestState libvirt_guest_state(const Connection& connection, const VmUuid& uuid);
/// Empty while QEMU owes another answer, since each waiting call holds a thread of libvirtd.
domain::WriteCounts libvirt_write_counts(const Connection& connection, const VmUuid& uuid);
domain::BusyQueues libvirt_busy_queues(const Connection& connection, const VmUuid& uuid);
bool libvirt_drain_disks(const Connection& connection, const VmUuid& uuid);
/// An empty path: the guest has no screen, or has ended.
Screenshot libvirt_screenshot(const Connection& connection, const VmUuid& uuid,
                              const std::string& stem);

}  // namespace inquest::vmguard
