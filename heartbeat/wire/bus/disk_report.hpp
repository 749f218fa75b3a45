// What guards exchange about disks and definitions. A guard sends it to its inquestd (GuardStatus),
// which forwards it to all members (hypervisor_report.hpp).
//
// A guard repeats each item every second while it is true, so a lost message does no harm.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::wire {

inline constexpr std::size_t disk_questions_max = 32;
inline constexpr std::size_t disk_source_bytes_max = 1000;
inline constexpr std::size_t vm_remarks_max = 64;
inline constexpr std::size_t vm_remark_bytes_max = 250;

/// Does this name lead to the same disk on another node?
struct DiskQuestion {
    std::string source;      ///< `file /srv/vms/web.nightly`
    std::uint64_t disk = 0;  ///< digest of its identity on the node that asks

    /// An answer names its question by this.
    std::uint64_t key() const {
        Digest digest(disk);
        digest.add(source);
        return digest.value();
    }

    friend bool operator==(const DiskQuestion&, const DiskQuestion&) = default;
};

/// A guard's finding about one VM on its node.
struct VmRemark {
    enum class What : std::uint8_t {
        second_writer,  ///< another domain writes one of its disks
        edited,         ///< it is stopped and was edited here: it should start here
        stray_edit,     ///< it was edited here, and the cluster does not take that over
        not_agreed,     ///< it has changed, and the cluster has not agreed on that in time
        live_only,      ///< it runs with hardware that its definition lacks
        cached,         ///< the host caches the writes of a disk
        firmware,       ///< its NVRAM or TPM state cannot be copied to shared storage
        no_hook,        ///< the hypervisor has the VM, and would start it without asking
        misplaced,      ///< it runs here, and the hypervisor's own record names another node
        snapshots,    ///< this node's hypervisor has metadata of snapshots, which other nodes lack
        silent_qemu,  ///< its QEMU does not answer
        unhealthy,    ///< its health check fails
        unchecked,    ///< its health check cannot run
        full_pool,    ///< a Ceph pool of its disks is full
    };
    VmUuid vm{};
    What what = What::second_writer;
    std::string about;

    friend bool operator==(const VmRemark&, const VmRemark&) = default;
};
inline constexpr std::size_t vm_remark_kinds = 14;

struct DiskReport {
    std::vector<DiskQuestion> questions;
    std::vector<std::uint64_t> reached;  ///< keys of the questions whose answer is yes
    std::vector<VmRemark> remarks;

    friend bool operator==(const DiskReport&, const DiskReport&) = default;
};

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DiskReport>& all) {
    pack.list(all.questions, disk_questions_max, [&](auto& question) {
        pack.long_text(question.source, disk_source_bytes_max);
        pack.number(question.disk);
    });
    pack.list(all.reached, disk_questions_max, [&](auto& key) { pack.number(key); });
    pack.list(all.remarks, vm_remarks_max, [&](auto& remark) {
        pack.fixed(remark.vm);
        pack.word(remark.what, vm_remark_kinds);
        pack.text(remark.about, vm_remark_bytes_max);
    });
}

template <typename Pack>
void disks(Pack& pack, typename Pack::template Of<std::vector<AgreedDisk>>& all, std::size_t most) {
    pack.list(all, most, [&](auto& disk) {
        pack.number(disk.disk);
        pack.number(disk.storage);
        pack.word(disk.shareable, truth_values);
    });
}

template <typename Pack>
void evidence(Pack& pack, typename Pack::template Of<std::vector<DiskEvidence>>& all) {
    pack.list(all, disk_evidence_max, [&](auto& one) {
        pack.number(one.subject);
        pack.number(one.answer);
    });
}

}  // namespace inquest::wire
