// Decides which disks this node reads, and judges the results. Pure.
//
// Each storage gets one read in each round, of its disks in turn. While a storage fails, the disks
// of this node's own VMs on it are read in each round too; so are the disks that their owner
// doubts. A disk has at most one open read, so a storage that hangs holds a bounded number.
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/domain/disk_read.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::vmguard {

struct LocalVm;
struct Tasks;

/// The time between two rounds. A read that takes longer is late.
inline constexpr Duration storage_probe_interval = std::chrono::seconds(2);

class StorageProbes {
 public:
    /// `vms`: all that have a desired state. Sets Tasks::disk_searches and Tasks::disk_reads.
    void step(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    /// The written disks of a VM of Tasks::disk_searches.
    void located(const VmUuid& vm, std::vector<domain::ProbedDisk> disks);
    void take(const domain::ProbedDisk& disk, const domain::DiskRead& result, Instant now);

    /// The worst fault among the VM's disks.
    std::optional<wire::DiskFault> fault_of(const LocalVm& vm, Duration timeout, Instant now) const;
    /// The names of the storages of its disks, for a person.
    std::string storage_of(const VmUuid& vm) const;
    /// True if each of its disks has just been read, and their storages throughout `timeout`.
    bool is_readable(const VmUuid& vm, Duration timeout, Instant now) const;

 private:
    struct Vm {
        std::uint64_t digest = 0;
        Instant search_due{};  ///< never: a search is open
        std::vector<domain::ProbedDisk> disks{};
    };
    struct Disk {
        std::optional<Instant> asked{};      ///< of the open read
        std::optional<Instant> bad_since{};  ///< of the first read since the last good one
        domain::DiskRead last{};
        Instant answered{};
        Instant answered_late{};  ///< the last answer to a late read
        Duration slowest{};       ///< among the recent late reads
        Instant slowest_seen{};   ///< the last read that took at least half as long

        /// True if writes to it may outlast a power-off for a failure that began at `failure`.
        bool is_silent(Instant failure, Duration timeout, Instant now) const;
    };
    struct Storage {
        std::map<domain::ProbedDisk, Disk> disks;
        domain::ProbedDisk turn{};              ///< the disk that was read for it last
        std::optional<Instant> good_since{};    ///< no read has failed or been late since
        std::optional<Instant> silent_since{};  ///< its server, until the next good read

        bool has_late_read(Instant now) const;
        bool has_failed_read() const;
    };

    void search(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    void follow_disks();
    void forget_evidence(Instant now);
    void read_round(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    static void read_in_turn(Storage& storage, Instant now, Tasks& tasks);
    const Disk* find(const domain::ProbedDisk& disk) const;

    std::map<VmUuid, Vm> vms_;
    std::map<std::string, Storage> storages_;
    bool has_new_disks_ = false;
    std::optional<Instant> stepped_;
    Instant next_round_;
};

}  // namespace inquest::vmguard
