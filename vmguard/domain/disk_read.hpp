// A disk that a node reads to test its storage, and the result of such a read.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace inquest::domain {

struct ProbedDisk {
    std::string storage;  ///< for people: a mount point, a volume group, a device, `pool vms`
    std::string name;     ///< a path, or `pool/image`
    bool is_rbd = false;
    bool is_on_san = false;  ///< multipath may lie below it
    std::string target{};    ///< its name in the VM, such as `vda`; empty: its counts prove nothing
    bool is_cached = false;  ///< a write of the guest may end before it has reached the storage
    /// The kernel's ID of its mount. Reads that hang on a detached mount say nothing of the next.
    std::uint32_t mount = 0;

    friend auto operator<=>(const ProbedDisk&, const ProbedDisk&) = default;
};

/// One read. Several of one disk may be open, and end in any order.
struct DiskProbe {
    ProbedDisk disk;
    std::uint64_t number = 0;
};

struct DiskRead {
    enum class Outcome : std::uint8_t {
        untested,  ///< this node cannot or must not read it; that says nothing about the storage
        good,
        missing,
        failed,
    };
    Outcome outcome = Outcome::untested;
    std::string why{};  ///< of `missing` and `failed`
    /// Of `failed`: the check of a dead QEMU's writes would get this error too, and prove nothing.
    bool hides_writes = false;
    bool is_exempt = false;  ///< of `untested`: the disk is here, and no node reads its kind
    /// Of `untested`: Ceph's monitors do not answer. That holds up a start, but no running guest.
    bool awaits_login = false;
};

/// The requests of a guest to one disk that have succeeded. QEMU counts failed ones apart, and open
/// ones not at all (block/accounting.c). Reads prove nothing: a hole is read without the storage.
struct WriteCount {
    std::uint64_t writes = 0;
    std::uint64_t flushes = 0;  ///< one that follows no write does not reach the storage
};
/// By ProbedDisk::target.
using WriteCounts = std::map<std::string, WriteCount>;

/// The queues of a guest that hold a request, each with a count that changes when it ends one.
using BusyQueues = std::map<std::string, std::uint64_t>;

}  // namespace inquest::domain
