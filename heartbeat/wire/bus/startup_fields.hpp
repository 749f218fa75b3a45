// The fields of a VmStartup, which the ledger and the guard's line share.
#pragma once

#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

namespace inquest::wire {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmStartup>& startup) {
    pack.number(startup.order);
    pack.number(startup.up_seconds);
    pack.number(startup.down_seconds);
    pack.must(startup.up_seconds <= startup_seconds_max &&
              startup.down_seconds <= startup_seconds_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmStartupChanged>& change) {
    pack.fixed(change.uuid);
    fields(pack, change.startup);
}

}  // namespace inquest::wire
