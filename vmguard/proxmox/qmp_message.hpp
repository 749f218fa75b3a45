// Parses one line from QEMU's monitor (QEMU, docs/interop/qmp-spec). Pure.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::proxmox {

/// The start of the `id` of each command that the guard sends.
inline constexpr const char* qmp_id = "inquest";

/// A field that is missing or has another type keeps its default.
struct QmpMessage {
    enum class Kind : std::uint8_t { other, greeting, error, result };

    Kind kind = Kind::other;  ///< `error` and `result` answer the command with the given id
    std::string error{};
    std::string status{};
    vmguard::MigrationProgress progress{};  ///< of `query-migrate`
    std::uint64_t disk_requests = 0;  ///< of `query-blockstats`: the reads and writes of all disks
    vmguard::DiskErrors disk_errors{};   ///< of `query-block`
    domain::WriteCounts write_counts{};  ///< of `query-blockstats`
    std::string line{};                  ///< of a result, as QEMU has sent it
};

QmpMessage parse_qmp(std::string_view line, std::string_view id = qmp_id);

}  // namespace inquest::proxmox
