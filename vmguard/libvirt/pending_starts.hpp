// The guard's starts that have passed their checks and were handed to libvirt. Any other start that
// reaches the hook is not the guard's, and may use an outdated definition.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <mutex>
#include <set>

namespace inquest::vmguard {

class PendingStarts {
 public:
    void begin(const VmUuid& uuid) {
        const std::lock_guard lock(mutex_);
        uuids_.insert(uuid);
    }
    void end(const VmUuid& uuid) {
        const std::lock_guard lock(mutex_);
        uuids_.erase(uuid);
    }
    bool has(const VmUuid& uuid) const {
        const std::lock_guard lock(mutex_);
        return uuids_.contains(uuid);
    }

 private:
    mutable std::mutex mutex_;
    std::set<VmUuid> uuids_;
};

}  // namespace inquest::vmguard
