// Gives inquest-webd a copy of this node's certificate and key. The only group that can read them
// in /etc/pve can also read the keys of all other nodes.
#pragma once

#include "heartbeat/base/files/failed_step.hpp"
#include "vmguard/proxmox/context.hpp"

#include <filesystem>
#include <utility>

namespace inquest::proxmox {

class PageCertificate {
 public:
    /// `etc` has node.toml.
    PageCertificate(std::filesystem::path etc, const std::filesystem::path& run)
        : etc_(std::move(etc)),
          copying_(run, "inquest-guardd",
                   "cannot copy the node's certificate for the status page") {}

    /// One thread at a time. It may wait for /etc/pve. The last copy stays while that is away.
    void look(const Context& context);

 private:
    std::filesystem::path etc_;
    files::FailedStep copying_;
    Instant next_look_;
};

}  // namespace inquest::proxmox
