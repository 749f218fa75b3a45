#include "vmguard/libvirt/pool_volumes.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/presence.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <set>

namespace inquest::vmguard {
namespace {

/// A refresh opens every volume of the pool, so one that stays missing causes few.
constexpr Duration refresh_pause = std::chrono::minutes(1);

/// For all threads. libvirt is never called under the mutex, since a refresh may hang.
class PoolRefreshes {
 public:
    /// libvirt stops a pool whose refresh fails. Only such a pool is started again.
    void refresh_for(virStoragePoolPtr pool, const std::string& volume_name) {
        const std::string name = virStoragePoolGetName(pool);
        const std::string volume = name + "/" + volume_name;
        std::unique_lock lock(mutex_);
        std::erase_if(pauses_, [](const auto& one) { return boot_now() >= one.second; });
        if (pauses_.contains(volume)) return;
        const bool was_stopped = stopped_.contains(name);
        lock.unlock();

        const bool is_active = virStoragePoolIsActive(pool) == 1;
        if (!is_active && !was_stopped) return;
        if (is_active) virStoragePoolRefresh(pool, 0);
        const bool runs = virStoragePoolIsActive(pool) == 1 || virStoragePoolCreate(pool, 0) == 0;

        lock.lock();
        pauses_[volume] = after(boot_now(), refresh_pause);
        if (runs)
            stopped_.erase(name);
        else
            stopped_.insert(name);
    }

 private:
    std::mutex mutex_;
    std::map<std::string, Instant> pauses_;  ///< their ends, by `pool/volume`
    std::set<std::string> stopped_;          ///< the pools that a refresh has stopped
};

bool lists_volume(virStoragePoolPtr pool, const std::string& name) {
    const std::unique_ptr<virStorageVol, decltype(&virStorageVolFree)> volume(
        virStorageVolLookupByName(pool, name.c_str()), virStorageVolFree);
    return volume != nullptr;
}

}  // namespace

bool has_volume(virConnectPtr connection, const std::string& pool_name,
                const std::string& volume_name, Duration patience) {
    static PoolRefreshes refreshes;
    const std::unique_ptr<virStoragePool, decltype(&virStoragePoolFree)> pool(
        virStoragePoolLookupByName(connection, pool_name.c_str()), virStoragePoolFree);
    if (!pool) return false;
    if (lists_volume(pool.get(), volume_name)) return true;
    // A refresh would drop the other volumes of a storage that is away, or hang on it.
    domain::Source volume{.kind = domain::Source::Kind::volume};
    volume.pool = pool_name;
    volume.name = volume_name;
    const std::string path = storage::behind_volume("/", volume).path;
    if (!path.empty() && storage::presence_of(path, patience) != storage::Presence::there)
        return false;
    refreshes.refresh_for(pool.get(), volume_name);
    return lists_volume(pool.get(), volume_name);
}

}  // namespace inquest::vmguard
