// Measures the memory of this host, for placement.
#pragma once

#include "heartbeat/core/cluster/host_memory.hpp"

#include <cstdint>
#include <filesystem>
#include <vector>

namespace inquest::storage {

struct GuestMemory {
    int pid = 0;  ///< of its QEMU; 0: not known, so all of its memory counts as promised
    std::uint32_t max_mib = 0;
};

/// `guests`: all that run on ordinary memory, guarded or not. `root`: of the tree with proc and
/// sys. Waits for no guest and no storage.
HostMemory host_memory(const std::vector<GuestMemory>& guests,
                       const std::filesystem::path& root = "/");

/// The size of the pages of a VM that asks for huge pages and names no size.
std::uint32_t default_huge_page_kib(const std::filesystem::path& root = "/");

}  // namespace inquest::storage
