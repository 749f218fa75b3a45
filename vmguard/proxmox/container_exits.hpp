// Tells a container's shutdown or reboot from inside from a crash. lxc-monitord sends the exit
// status of each container's init to all of its clients.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <map>
#include <string>

namespace inquest::proxmox {

/// One thread at a time. Nothing blocks.
class ContainerExits {
 public:
    using End = vmguard::ListedVm::End;

    /// Reads what lxc-monitord has sent. An exit before the first call stays unknown.
    void update();
    /// Takes the next bytes of that stream.
    void take(const std::string& bytes);

    /// Of the container's last run.
    End end_of(const std::string& id) const;

 private:
    Descriptor line_;
    std::string unread_;
    std::map<std::string, End> ends_;
};

}  // namespace inquest::proxmox
