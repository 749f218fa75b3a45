// Watches whether corosync would keep its quorum after the loss of a node, and whether its QDevice
// votes. /etc/pve shows neither. Only `inquest health` and the forecast use the result.
#pragma once

#include "heartbeat/base/files/failed_step.hpp"
#include "vmguard/proxmox/context.hpp"

#include <atomic>
#include <filesystem>
#include <string>

namespace inquest::proxmox {

struct MissingDeviceVotes {
    bool here = false;
    bool somewhere = false;
};

/// `members` is the output of `corosync-quorumtool -l`. Without its table no vote is missed.
MissingDeviceVotes missing_device_votes(const std::string& members);

/// True if all nodes are online, and corosync's quorum would end with any one of them.
bool needs_every_node(const Survey& cluster, const MissingDeviceVotes& missing);

class SpareVote {
 public:
    SpareVote(std::filesystem::path etc, const std::filesystem::path& run);

    /// One thread at a time. It may wait for corosync.
    void look(const Context& context);
    /// True if no VM would start after the loss of a node. For any thread.
    bool is_missing() const { return is_missing_; }

 private:
    std::filesystem::path etc_;
    files::FailedStep voting_;
    Instant next_look_;
    std::atomic<bool> is_missing_ = false;
};

}  // namespace inquest::proxmox
