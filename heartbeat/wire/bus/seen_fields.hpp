// The form of one VM's state, on the guard's line and on the bus.
#pragma once

#include "heartbeat/wire/bytes/packing.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

namespace inquest::wire {

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmStatus>& vm) {
    pack.fixed(vm.uuid);
    pack.number(vm.epoch);
    pack.word(vm.state, vm_states);
    pack.text(vm.why, guard_why_bytes_max);
    pack.text(vm.storage, guard_storage_bytes_max);
}

}  // namespace inquest::wire
