// Gives inquest-webd a copy of this node's certificate and key. The only group that can read them
// in /etc/pve can also read the keys of all other nodes.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <filesystem>
#include <system_error>
#include <utility>

namespace inquest::proxmox {

class PageCertificate {
 public:
    /// `etc` has node.toml.
    explicit PageCertificate(std::filesystem::path etc) : etc_(std::move(etc)) {}

    /// One thread at a time. It may wait for /etc/pve. The last copy stays while that is away.
    void look(const Context& context);

 private:
    std::filesystem::path etc_;
    std::error_code last_error_;
    Instant next_look_;
};

}  // namespace inquest::proxmox
