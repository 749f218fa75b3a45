// A disk by what it is, whatever a domain calls it. vmguard/storage finds that out on a node.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/disks.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace inquest::domain {

struct Identity {
    enum class Kind : std::uint8_t {
        unknown,       ///< this node does not find it
        local_file,    ///< its name is bound to this kernel, so no other node has the same
        local_device,  ///< a device that tells no worldwide name: known by its numbers, here alone
        lun,           ///< a WWN, which every node reads alike
        shared,        ///< a file on a shared file system, a logical volume, an image of a service
    };
    Kind kind = Kind::unknown;
    std::string disk;     ///< `wwn:0x5000c500a1b2c3d4`, `rbd:vms/web`, `nfs:192.0.2.9:/vms#1207`
    std::string storage;  ///< that a fence device may cut: `rbd:vms`, `nfs:192.0.2.9:/vms`
    /// All names of a file system that this node has mounted under several, in the order of the
    /// mount table; else empty. Releases up to 0.3 name every file on it after the first.
    std::vector<std::string> storage_names{};

    bool is_known() const { return kind != Kind::unknown; }
    /// The same file under one of `storage_names`.
    Identity named_after(const std::string& name) const;
    /// Is `digest` that of this disk, under any of its names?
    bool matches(std::uint64_t digest) const;

    friend bool operator==(const Identity&, const Identity&) = default;
};

using Identify = std::function<Identity(const Source&)>;

/// True for a socket's path and a loopback address, which may have a port.
bool is_this_node(const std::string& host);
/// False for a literal address. Either may have a port.
bool is_host_name(const std::string& server);
/// Of a source that QEMU reaches over the network. Unknown for a service on the node itself.
Identity network_identity(const Source& source);

/// The written disks as the ledger keeps them. Empty where one is unknown, or they are too many.
/// They keep the names that they have in `before`.
std::vector<AgreedDisk> agreed_disks(const std::vector<Disk>& disks, const Identify& identify,
                                     const std::vector<AgreedDisk>& before = {});

/// The disk under the name that `agreed` has for it, or else under its own.
Identity as_agreed(const Identity& identity, const std::vector<AgreedDisk>& agreed);

bool is_agreed(const Identity& identity, const std::vector<AgreedDisk>& agreed);

/// Is it certain that this is none of the agreed disks? A file on shared storage is never certain:
/// a restore gives it another inode, and nodes may mount one export by different addresses.
bool is_another_disk(const Identity& identity, const std::vector<AgreedDisk>& agreed);

}  // namespace inquest::domain
