// Learns the Ceph clients of each guarded QEMU while it runs, and blocklists those whose watches
// outlive it. Such a watch would veto the next start for 30 s, and librbd breaks no lock while its
// holder has a watch.
#pragma once

#include "vmguard/ceph/rules/own_client.hpp"
#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace inquest::vmguard {

/// An eviction shares this lane with the probe before the VM's next start, and so precedes it.
std::string image_lane(const VmUuid& uuid);

class RbdClients {
 public:
    using Log = std::function<void(const std::string&)>;

    RbdClients(StorageLanes& lanes, Log log) : lanes_(lanes), log_(std::move(log)) {}

    /// Call it for each listing, before learn().
    void evict_ended(const Listing& listing);
    void learn(const ListedVm& vm, const Hypervisor& hypervisor, Instant now);

 private:
    struct Client {
        domain::RbdImage image;
        ceph::Watch watch;
    };
    using Clients = std::map<std::string, Client>;  ///< by the image's name

    struct Process {
        int pid = 0;
        std::string definition;
        Clients clients;
        Instant due;  ///< when to ask Ceph again
        Duration pause = std::chrono::seconds(1);
        bool is_asking = false;
    };
    struct Found {
        Clients clients;
        bool is_complete = true;  ///< it has the client of each image
        bool is_silent = false;   ///< Ceph has not answered
    };

    static Found clients_of(const ListedVm& vm, const domain::ImageFinder& find);
    void take(const ListedVm& vm, const Found& found);
    void evict(const VmUuid& uuid, const Process& process);

    StorageLanes& lanes_;
    Log log_;
    std::map<VmUuid, Process> processes_;
};

}  // namespace inquest::vmguard
