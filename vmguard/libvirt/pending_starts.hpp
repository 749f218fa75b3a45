// The guard's starts that have passed their checks and were handed to libvirt. Any other start that
// reaches the hook is not the guard's, and may use an outdated definition.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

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

    /// A start has failed on the media of these drives. The hook admits one try, so the next start
    /// leaves them out.
    void blame(const VmUuid& uuid, std::set<std::string> drives) {
        const std::lock_guard lock(mutex_);
        blamed_[uuid] = std::move(drives);
    }
    std::set<std::string> take_blamed(const VmUuid& uuid) {
        const std::lock_guard lock(mutex_);
        const auto entry = blamed_.extract(uuid);
        return entry ? entry.mapped() : std::set<std::string>();
    }

 private:
    mutable std::mutex mutex_;
    std::set<VmUuid> uuids_;
    std::map<VmUuid, std::set<std::string>> blamed_;
};

}  // namespace inquest::vmguard
