// The ports of this host's RDMA cards (host channel adapters) as the kernel shows them: state,
// rate, partitions, and what they have counted of faults.
//
// Source: Documentation/ABI/stable/sysfs-class-infiniband of Linux.
#pragma once

#include "netmon/table.hpp"

#include <cstdint>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::netmon {

struct HcaPort {
    std::string device;  ///< "mlx5_0"
    unsigned port = 0;
    std::string layer;                    ///< "InfiniBand" or "Ethernet" (RoCE)
    std::string state;                    ///< "ACTIVE"
    std::string physical;                 ///< "LinkUp"
    std::string rate;                     ///< "100 Gb/sec (4X EDR)"
    unsigned lid = 0;                     ///< InfiniBand only; 0: none was given
    std::vector<Guid> guids;              ///< InfiniBand only: its own, then any aliases
    std::string roce_interface;           ///< empty on InfiniBand, whose GIDs name no interface
    std::vector<std::string> gid_types;   ///< each once: "RoCE v2", "IB/RoCE v1"
    std::vector<std::string> partitions;  ///< "0xffff"
    struct Count {
        std::string what;  ///< the kernel's name: "link_downed"
        std::uint64_t times = 0;
    };
    std::vector<Count> faults;  ///< all that it counts, 0 included

    bool is_up() const { return state == "ACTIVE"; }
    /// "mlx5_0 port 1"
    std::string name() const;
    /// `rate` as a number; 0 if the port is not up, since sysfs then shows a default rate.
    std::uint64_t bytes_per_second() const;
};

/// All ports, in the order of their names. What cannot be read is left out. May wait for a card's
/// firmware.
std::vector<HcaPort> hca_ports(const std::filesystem::path& root = "/sys/class/infiniband");

/// The port that `link` sends on; null if there is none. `link` may be an IPoIB interface, a child
/// or a bond of those, or the Ethernet interface of a RoCE port. Pure.
const HcaPort* hca_port_of(std::span<const HcaPort> ports, const Link& link);

/// The port's own interface, not a child or a bond; null if it has none. Pure.
const Link* interface_of(const Table& table, const HcaPort& port);

/// What a path sends on. Either part is null if it is not known.
struct Bearer {
    const Link* link = nullptr;
    const HcaPort* port = nullptr;  ///< null for a path over sockets on Ethernet
};

/// `link` has the path's address, or is null. `bound_to` is the `name()` of the port that an `rdma`
/// path is bound to. Either stands in for the other where that is missing. Pure.
Bearer bearer_of(const Table& table, std::span<const HcaPort> ports, const Link* link,
                 std::string_view bound_to);

}  // namespace inquest::netmon
