// The Hypervisor for Proxmox VE. Each job that may block has its own lane, so a pmxcfs or a qm that
// hangs never delays the end of a VM.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <boost/asio/io_context.hpp>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace inquest::proxmox {

/// The callbacks run on the thread of `io`, `log` on any. `run` has the socket of inquestd.
std::unique_ptr<vmguard::Hypervisor> make_hypervisor(
    boost::asio::io_context& io, const vmguard::Hypervisor::Callbacks& callbacks,
    const std::filesystem::path& etc, const std::filesystem::path& run,
    std::function<void(const std::string&)> log);

}  // namespace inquest::proxmox
