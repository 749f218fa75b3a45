// The negotiated speed and the physical errors of this host's Ethernet and InfiniBand ports.
//
// Source: Documentation/ABI/testing/sysfs-class-net and sysfs-class-net-statistics of Linux.
#pragma once

#include "netmon/hca.hpp"
#include "netmon/table.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace inquest::netmon {

struct PortReading {
    enum class Layer : std::uint8_t { ethernet, infiniband };

    std::string name;  ///< "eth0", "mlx4_0 port 1"
    Layer layer = Layer::ethernet;
    bool up = false;
    std::optional<std::uint64_t> megabits_per_second;
    /// CRC errors, or symbol and receive errors on InfiniBand. A reset sets the count back.
    std::optional<std::uint64_t> errors;
    bool is_counter_full = false;  ///< so `errors` misses new ones until a reset
};

/// Reads the interfaces that may end in a cable. Waits for the kernel's network lock.
std::vector<PortReading> ethernet_readings(const Table& table,
                                           const std::filesystem::path& root = "/sys/class/net");

/// Pure.
PortReading infiniband_reading(const HcaPort& port);

}  // namespace inquest::netmon
