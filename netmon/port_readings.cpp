#include "netmon/port_readings.hpp"

#include "netmon/bonds.hpp"

#include <fstream>

namespace inquest::netmon {
namespace {

/// Reading `speed` fails while the interface is off, and gives -1 if the driver does not know.
std::optional<std::uint64_t> sysfs_count(const std::filesystem::path& file) {
    std::ifstream in(file);
    std::int64_t number = 0;
    if (!(in >> number) || number < 0) return std::nullopt;
    return static_cast<std::uint64_t>(number);
}

/// Bonds, bridges and VLANs derive their speed from their ports, so it drops when a leg fails.
bool may_have_cable(const Link& link) {
    const bool is_stacked = link.bond || link.kind == "bridge" || link.lower != no_link;
    const bool is_vm_port = link.master != no_link && !link.leg && leads_to_guests(link);
    return !is_stacked && !is_vm_port && !link.is_ipoib();
}

}  // namespace

std::vector<PortReading> ethernet_readings(const Table& table, const std::filesystem::path& root) {
    std::vector<PortReading> all;
    for (const auto& [index, link] : table.links()) {
        if (!may_have_cable(link)) continue;
        // rx_errors would include oversized frames, which say nothing about the cable.
        all.push_back({.name = link.name,
                       .up = link.admin == Admin::up && link.carrier == Carrier::good,
                       .megabits_per_second = sysfs_count(root / link.name / "speed"),
                       .errors = sysfs_count(root / link.name / "statistics/rx_crc_errors")});
    }
    return all;
}

PortReading infiniband_reading(const HcaPort& port) {
    constexpr std::uint64_t bytes_per_megabit = 125'000;
    // Both counters have 16 bits, and stop instead of wrapping.
    constexpr std::uint64_t counter_max = 65'535;
    PortReading reading{.name = port.name(),
                        .layer = PortReading::Layer::infiniband,
                        .up = port.is_up(),
                        .megabits_per_second = port.bytes_per_second() / bytes_per_megabit};
    for (const HcaPort::Count& count : port.faults) {
        if (count.what != "symbol_error" && count.what != "port_rcv_errors") continue;
        reading.errors = reading.errors.value_or(0) + count.times;
        if (count.times == counter_max) reading.is_counter_full = true;
    }
    return reading;
}

}  // namespace inquest::netmon
