// Guests of Proxmox VE. Each job that may wait has a lane of its own, so a pmxcfs or a qm that
// hangs never delays the end of a guest.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <boost/asio/io_context.hpp>

#include <functional>
#include <memory>
#include <string>

namespace inquest::proxmox {

/// The hearers are called on the thread of `io`, `log` on any.
std::unique_ptr<vmguard::Hypervisor> make_hypervisor(
    boost::asio::io_context& io, const vmguard::Hypervisor::Callbacks& callbacks,
    std::function<void(const std::string&)> log);

}  // namespace inquest::proxmox
