// The memory of one host, as its guard measures it and as placement counts it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace inquest {

/// The free huge pages of one size. Only a VM that asks for that size can use them.
struct HugePagePool {
    std::uint32_t page_kib = 0;
    std::uint32_t free_mib = 0;
    bool grows = false;  ///< the hypervisor makes further pages out of ordinary memory

    friend constexpr bool operator==(const HugePagePool&, const HugePagePool&) = default;
};
inline constexpr std::size_t huge_page_pools_max = 8;

inline constexpr std::uint16_t overcommit_percent_max = 1000;

struct HostMemory {
    std::uint32_t total_mib = 0;      ///< 0: not known
    std::uint32_t available_mib = 0;  ///< MemAvailable, and the reclaimable ZFS cache
    std::uint32_t committed_mib = 0;  ///< that running guests have not touched yet, and may take
    std::vector<HugePagePool> pools{};

    friend bool operator==(const HostMemory&, const HostMemory&) = default;
};

}  // namespace inquest
