// Learns the Ceph clients of each guarded QEMU while it runs, and blocklists those whose watches
// outlive it. Such a watch would veto the next start for 30 s, and librbd breaks no lock while its
// holder has a watch. A file keeps the clients for the next guard, also through a power cut.
#pragma once

#include "vmguard/ceph/asking.hpp"
#include "vmguard/ceph/client_record.hpp"
#include "vmguard/lanes/guest_step.hpp"
#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace inquest::vmguard {

/// An eviction shares this lane with the probe before the VM's next start, and so precedes it.
std::string image_lane(const VmUuid& uuid);

/// The pauses between the questions for one QEMU's clients.
class ClientBackoff {
 public:
    /// Stays short enough to find the clients soon after an outage of Ceph.
    Duration after_silence();
    /// Ceph has answered, and a client is still unknown.
    Duration after_doubt();

 private:
    Duration silence_ = std::chrono::seconds(1);
    Duration doubt_ = std::chrono::seconds(1);
};

class RbdClients {
 public:
    using Log = std::function<void(const std::string&)>;

    RbdClients(std::filesystem::path file, StorageLanes& lanes, GuestStep& saving,
               GuestStep& evicting, Log log);

    /// Call it for each listing, before learn().
    void evict_ended(const Listing& listing);
    void learn(const ListedVm& vm, const Hypervisor& hypervisor, Instant now);

    /// True while clients that an earlier guard has recorded wait for evict_inherited().
    bool has_inherited() const { return !inherited_.empty() && !is_evicting_inherited_; }
    /// The guarded VMs supply the logins, which the file lacks.
    void evict_inherited(const std::vector<Examined>& vms, const Hypervisor& hypervisor);

 private:
    using Clients = std::map<std::string, ceph::ImageClient>;  ///< by the image's name

    struct Process {
        int pid = 0;
        std::string start;
        std::string definition;
        Clients clients;
        Instant due;  ///< when to ask Ceph again
        ClientBackoff backoff;
        bool is_asking = false;
    };
    struct Found {
        std::string start;
        Clients clients;
        bool is_complete = true;  ///< it has the client of each image
        bool is_silent = false;   ///< Ceph has not answered
    };

    static Found clients_of(const ListedVm& vm, const domain::ImageFinder& find);
    void take(const ListedVm& vm, const Found& found);
    void evict(const VmUuid& uuid, const Process& process);
    void record();

    std::filesystem::path file_;
    StorageLanes& lanes_;
    GuestStep& saving_;
    GuestStep& evicting_;
    Log log_;
    std::map<VmUuid, Process> processes_;
    std::vector<ceph::ClientRecord> recorded_;  ///< as in the file
    std::vector<ceph::ClientRecord> inherited_;
    bool is_evicting_inherited_ = false;
};

}  // namespace inquest::vmguard
