// Whether this node has a file. These calls have a time limit, so that a dead file server holds no
// VM that can run without it.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/defect.hpp"
#include "vmguard/domain/host_path.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::storage {

/// A file counts as `there` if the guard may not see it: QEMU has other rights, and another /tmp.
enum class Presence : std::uint8_t { there, absent, silent };

/// An examination is repeated soon. A start empties a drive, so it waits longer.
inline constexpr Duration examination_patience = std::chrono::seconds(1);
inline constexpr Duration start_patience = std::chrono::seconds(5);

/// `patience` counts from the oldest unanswered question about this path.
Presence presence_of(const std::string& path, Duration patience);

/// True if a read of the disk at this path fails or hangs. A missing disk is not silent.
bool is_disk_silent(const std::string& path, Duration patience);

struct Lack {
    domain::Defect defect;
    bool fails_start = false;
};
/// Nothing if this node has what a start needs of the path.
std::optional<Lack> lack_of(const domain::HostPath& file);

}  // namespace inquest::storage
