// A disk that a node reads to test its storage, and the result of such a read.
#pragma once

#include <cstdint>
#include <string>

namespace inquest::domain {

struct ProbedDisk {
    std::string storage;  ///< for people: a mount point, a volume group, a device, `pool vms`
    std::string name;     ///< a path, or `pool/image`
    bool is_rbd = false;
    bool is_on_san = false;  ///< multipath may lie below it

    friend auto operator<=>(const ProbedDisk&, const ProbedDisk&) = default;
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
};

}  // namespace inquest::domain
