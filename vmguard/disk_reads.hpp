// Carries out the storage probes (rules/storage_probes.hpp): finds the disks of a VM, and reads
// them. Each open read has a thread of its own, so one that hangs holds up nothing else.
#pragma once

#include "vmguard/image_reader.hpp"
#include "vmguard/lanes/storage_lanes.hpp"
#include "vmguard/rules/reconciler.hpp"
#include "vmguard/storage/disk_read.hpp"
#include "vmguard/volume_groups.hpp"

#include <boost/asio/io_context.hpp>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace inquest::vmguard {

class DiskReads {
 public:
    DiskReads(boost::asio::io_context& io, StorageLanes& lanes, const DriverTraits& driver,
              Reconciler& reconciler)
        : io_(io), lanes_(lanes), driver_(driver), reconciler_(reconciler) {}

    void carry_out(const Tasks& tasks, Hypervisor& hypervisor);
    ImageReader& image_reader();

 private:
    void search(const VmUuid& vm, const std::string& definition, const Hypervisor& hypervisor);
    void read(const domain::DiskProbe& probe);
    void list_groups();
    void forget_unused_disks();

    boost::asio::io_context& io_;
    StorageLanes& lanes_;
    const DriverTraits& driver_;
    Reconciler& reconciler_;
    std::map<std::string, domain::RbdImage> images_;  ///< by name
    std::shared_ptr<ImageReader> image_reader_;       ///< from the first RBD image on
    std::set<std::string> activated_paths_;           ///< that exist only where their VM runs
    /// The VMs that have had each of those images and paths.
    std::map<std::string, std::set<VmUuid>> users_;
    std::multiset<domain::ProbedDisk> open_;  ///< with the reads that a later one has outdated
    Instant next_sweep_;
    std::shared_ptr<VolumeGroups> groups_ = std::make_shared<VolumeGroups>(storage::read_disk);
    Instant next_listing_;  ///< of the physical volumes; `never` while one runs
};

}  // namespace inquest::vmguard
