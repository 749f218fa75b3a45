// The form of a host's memory, on the guard's line and on the bus.
#pragma once

#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

namespace inquest::wire {

/// The fields that follow `total_mib` and `available_mib`, which older forms have alone.
template <typename Pack>
void memory_details(Pack& pack, typename Pack::template Of<HostMemory>& memory) {
    pack.number(memory.committed_mib);
    pack.list(memory.pools, huge_page_pools_max, [&](auto& pool) {
        pack.number(pool.page_kib);
        pack.number(pool.free_mib);
        pack.word(pool.grows, truth_values);
    });
}

}  // namespace inquest::wire
