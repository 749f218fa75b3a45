// A member's report on its hypervisor: its capacity, and the state of the guarded VMs there. The
// coordinator places VMs by it, and every node shows the same picture.
//
//   a body of the bus: version 3, then the fields of HypervisorReport as packing.hpp writes them
//                      or 4, then those of DiskReport
//
// A body fits one datagram. A node with many VMs sends several bodies, and each repeats the
// capacity. The receiver handles each one by itself, and a lost one is repeated a second later.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/wire/bus/disk_report.hpp"
#include "heartbeat/wire/bus/host_error.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace inquest::wire {

inline constexpr std::uint8_t hypervisor_report_version = 3;
inline constexpr std::uint8_t disk_report_version = 4;
/// What the bus carries in one datagram of every carrier.
inline constexpr std::size_t report_bytes_max = 1184;

struct HypervisorReport {
    Incarnation incarnation;  ///< of the sender
    bool ready = false;       ///< a guard runs and reaches the hypervisor
    std::string error;        ///< why not; at most guard_why_bytes_max
    std::uint32_t memory_mib = 0;
    std::uint32_t memory_free_mib = 0;
    std::uint16_t vcpus = 0;
    std::vector<VmStatus> vms;
    HostError error_kind = HostError::none;

    friend bool operator==(const HypervisorReport&, const HypervisorReport&) = default;
};

/// As many bodies as it takes, at least one. Texts are cut to their bounds.
std::vector<Bytes> encode(const HypervisorReport& report);
/// Returns nothing for any other bytes.
std::optional<HypervisorReport> decode_hypervisor_report(std::span<const std::byte> bytes);

/// One body for each question and remark, and one for all answers.
std::vector<Bytes> encode(const DiskReport& disks);
std::optional<DiskReport> decode_disk_report(std::span<const std::byte> bytes);

}  // namespace inquest::wire
