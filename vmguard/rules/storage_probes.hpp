// Decides which disks this node reads, and judges the results. Pure.
//
// Each storage gets one read in each round, of its disks in turn. While a storage fails, the disks
// of this node's own VMs on it are read in each round too; so are the disks that their owner
// doubts. Its other disks are read until they answer.
//
// A read that hangs is followed by a few fresh ones, and the first that succeeds ends the
// hang. While a guest completes writes to a disk that this node cannot read, the guest is right.
//
// A storage may answer reads and hold writes. So the guard counts the writes of each guest, and
// watches the queues of one that has stopped writing (storage_probes_writes.cpp).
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
/// The same for the disks of running guests, while the node gets no renewal of its lease.
inline constexpr Duration cut_off_probe_interval = std::chrono::milliseconds(500);

/// True if this node's guest can make requests.
bool has_working_guest(const LocalVm& vm);

class StorageProbes {
 public:
    /// `vms`: all that have a desired state. Sets Tasks::disk_searches, disk_reads,
    /// write_counts and queue_checks.
    void step(const std::vector<const LocalVm*>& vms, Duration timeout, Instant now, Tasks& tasks);
    /// Reads the disks of this node's running guests, at cut_off_probe_interval.
    void read_running(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    /// The written disks of a VM of Tasks::disk_searches.
    void located(const VmUuid& vm, std::vector<domain::ProbedDisk> disks);
    /// Returns the VMs on the storage, if this read has ended its silence.
    std::vector<VmUuid> take(const domain::DiskProbe& probe, const domain::DiskRead& result,
                             Instant now);
    void counted(const VmUuid& vm, const domain::WriteCounts& counts);
    void checked(const VmUuid& vm, const domain::BusyQueues& queues);

    /// The worst fault among the VM's disks, whoever owns it.
    std::optional<wire::DiskFault> fault_of(const LocalVm& vm, Duration timeout, Instant now) const;
    /// True if a disk of the VM has stopped answering, no other answers, and no guest writes.
    bool has_lost_disks(const LocalVm& vm, Instant now) const;
    bool has_rbd_image(const VmUuid& vm) const;
    /// The names of the storages of its disks, for a person.
    std::string storage_of(const VmUuid& vm) const;
    /// True if each of its disks has just been read, and their storages throughout `timeout`. The
    /// disks that no node reads do not count.
    bool is_readable(const VmUuid& vm, Duration timeout, Instant now) const;
    /// The storages of these VMs to which guests of this node have written throughout `timeout`.
    std::vector<std::string> written(const std::vector<VmUuid>& vms, Duration timeout,
                                     Instant now) const;

 private:
    /// The requests that a guest awaits.
    struct Wait {
        domain::BusyQueues queues{};  ///< each has held a request at every check, and ended none
        Instant since{};      ///< the first of those checks; without one, the count before the last
        Instant seen{};       ///< the last check
        bool is_due = false;  ///< the last count has shown no write
        std::optional<Instant> checking{};  ///< when the open check was asked for
    };
    struct Vm {
        std::uint64_t digest = 0;
        Instant search_due{};  ///< never: a search is open
        std::vector<domain::ProbedDisk> disks{};
        std::optional<Instant> counting{};  ///< when the open question about its writes was asked
        domain::WriteCounts counts{};       ///< the last answer, while its guest works
        Instant counted{};                  ///< when that was asked for
        Instant count_due{};
        Wait wait{};
    };
    struct Disk {
        std::map<std::uint64_t, Instant>
            open{};                          ///< the open reads by number, and their beginnings
        std::optional<Instant> bad_since{};  ///< of the first read since the last good one
        domain::DiskRead last{};
        Instant began{};  ///< the read that gave `last`
        Instant answered{};
        Instant returned{};  ///< the last good answer after it had stopped answering
        bool was_good = false;

        /// The age of the oldest open read; zero without one.
        Duration silence(Instant now) const;
        bool is_late(Instant now) const { return silence(now) >= storage_probe_interval; }
        bool is_in_doubt(Instant now) const;
        bool needs_fresh_read(Duration timeout, Instant now) const;
        /// True if it has answered a read that began at `since` or later, and still answers.
        bool answers_since(Instant since, Instant now) const;
    };
    struct Verdict {
        wire::DiskFault::State state = wire::DiskFault::State::doubtful;
        std::string why;
    };
    struct Storage {
        std::map<domain::ProbedDisk, Disk> disks;
        domain::ProbedDisk turn{};              ///< the disk that was read for it last
        std::optional<Instant> good_since{};    ///< no read has failed or been late since
        std::optional<Instant> silent_since{};  ///< its server, until the next good read
        std::optional<Instant> written{};  ///< a guest has since written to a disk that is in doubt
        Instant last_write{};              ///< the last count that has shown one, on any disk
        std::optional<Instant> writing_since{};  ///< without a break of half the timeout

        bool has_late_read(Instant now) const;
        /// The beginning of the oldest read that is late or has failed; `never` without one.
        Instant doubted_since(Instant now) const;
        /// Takes an answer that was owed since `asked`. True: it has ended a silence.
        bool take(const domain::DiskRead& result, Instant asked, Instant now);
    };

    void search(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    void follow_disks(Instant now);
    void forget_evidence(Instant now);
    void read_storages(Duration timeout, Instant now, Tasks& tasks);
    void read_in_turn(Storage& storage, Instant now, Tasks& tasks);
    void read_afresh(Storage& storage, Duration timeout, Instant now, Tasks& tasks);
    void read_suspects(const std::vector<const LocalVm*>& vms, Instant now, Tasks& tasks);
    void begin_read(const domain::ProbedDisk& place, Instant now, Tasks& tasks);
    void count_writes(const LocalVm& vm, Duration timeout, Instant now, Tasks& tasks);
    void check_queues(const LocalVm& vm, Instant now, Tasks& tasks);
    std::vector<std::string> unwritten(const Vm& vm, Instant since) const;
    std::optional<wire::DiskFault> write_fault_of(const VmUuid& vm, Duration timeout,
                                                  Instant now) const;
    std::optional<Verdict> judge(const LocalVm& vm, const domain::ProbedDisk& place,
                                 Duration timeout, Instant now) const;
    bool is_refuted(const LocalVm& vm, const std::string& name, Duration timeout,
                    Instant now) const;
    const Disk* find(const domain::ProbedDisk& disk) const;

    std::map<VmUuid, Vm> vms_;
    std::map<std::string, Storage> storages_;
    std::uint64_t last_read_ = 0;
    bool has_new_disks_ = false;
    std::optional<Instant> stepped_;
    Instant next_round_;
    Instant next_running_round_;
};

}  // namespace inquest::vmguard
