// Lets qm load its Perl modules while a node is being fenced, and corosync forms its membership.
// That takes most of the time of a `qm start`. A preloaded qm does nothing until it gets an ID.
#pragma once

#include "heartbeat/wire/local/desired_state.hpp"
#include "vmguard/proxmox/config/survey.hpp"
#include "vmguard/proxmox/task.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace inquest::proxmox {

/// Unless it was used, the process exits with this object, or with the guard.
class PreloadedQm {
 public:
    PreloadedQm();

    /// Turns it into the guard's own `qm start ID`. Null: it has failed, and has started nothing.
    std::unique_ptr<Task> start(const std::string& id);

 private:
    Descriptor input_;
    std::unique_ptr<Task> task_;
};

/// The VMs that may soon start here: their files are still with a condemned node.
std::set<std::string> stranded_vms(const Survey& cluster, const wire::DesiredState& desired);

/// For all threads.
class QmPool {
 public:
    /// Keeps a qm for each of the next starts, until `stranded` has not changed for a minute.
    void prepare(const std::set<std::string>& stranded, std::uint32_t available_mib, Instant now);
    /// For a stranded VM. If none is left, a new one begins to load. Null: the VM has had one.
    std::unique_ptr<PreloadedQm> take(const std::string& id);

 private:
    std::mutex mutex_;
    std::deque<std::unique_ptr<PreloadedQm>> idle_;  ///< the oldest first
    std::set<std::string> stranded_;
    std::set<std::string> served_;  ///< those of them whose starts have begun
    Instant changed_;
};

}  // namespace inquest::proxmox
