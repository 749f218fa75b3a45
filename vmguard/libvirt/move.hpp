// Moves a guest to another node as it runs, so that at no instant two of it can run, whoever dies
// and whichever answer is lost (docs/internals/safety.md).
//
// libvirt would let the guest go on there by itself, and here too where it has lost the other
// side's answer. So it comes in paused, and stays so until the ledger has another owner. What
// stands on the copy says whether it is the last one: only this side can know, once its own is
// gone.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <libvirt/libvirt.h>
#include <string>

namespace inquest::vmguard {

/// `uri` leads to libvirt there, with {} for the address. Result: why it still is here, or could
/// not be handed over and has to start afresh; empty: it is moved.
std::string libvirt_move(virDomainPtr domain, const Order& order, const std::string& uri);

}  // namespace inquest::vmguard
