// Finds the QEMUs that no longer answer their monitor. libvirt lists those as running.
//
// A ping that hangs holds a thread of libvirtd, so only a few are outstanding. Beyond those, the
// state of the process shows a QEMU that is stopped or waits for storage.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace inquest::vmguard {

/// One thread at a time. No call waits for a QEMU.
class MonitorWatch {
 public:
    explicit MonitorWatch(const std::string& uri);

    /// For each listing of a guarded domain that executes.
    bool is_silent(virDomainPtr domain, const ListedVm& vm, Instant now);
    /// True if the last ping has found a backup or another job.
    bool has_job(const VmUuid& uuid) const;
    void forget(const VmUuid& uuid) { watched_.erase(uuid); }

 private:
    struct Watched {
        int pid = 0;
        Instant next_ping;
        /// True from a ping until its answer. Null: the guard has seen that answer.
        std::shared_ptr<std::atomic<bool>> is_pinging{};
        std::optional<Instant> blocked_since{};  ///< by the state of its process
        bool is_unanswered = false;
        std::shared_ptr<std::atomic<bool>> has_job = std::make_shared<std::atomic<bool>>(false);
    };
    void ping(virDomainPtr domain, const VmUuid& uuid, Watched& watched);

    std::map<VmUuid, Watched> watched_;
    LibvirtWorker pinging_;
};

}  // namespace inquest::vmguard
