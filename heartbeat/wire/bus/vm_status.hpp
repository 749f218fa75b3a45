// The state of one guarded VM on one node. The guard reports it to its inquestd (GuardStatus),
// which forwards it to all members (HypervisorReport). The sender cuts the texts to their limits.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::wire {

inline constexpr std::size_t guard_why_bytes_max = 120;
inline constexpr std::size_t guard_storage_bytes_max = 60;

enum class VmState : std::uint8_t {
    absent,    ///< it does not run here, and nothing blocks it yet
    starting,  ///< it may already run
    running,
    paused,
    stopping,
    /// It has ended for this epoch, its last write is done, and the guard has recorded that
    /// durably. inquestd commits VmReleased. Reported for as long as a DesiredState names the
    /// ownership.
    gone,
    failed,   ///< it did not start, or crashed; the guard retries until the DesiredState says stop
    vetoed,   ///< it shows signs of life elsewhere
    unknown,  ///< the hypervisor does not answer; the VM may run
};

constexpr std::string_view word(VmState state) {
    switch (state) {
        case VmState::absent: return "absent";
        case VmState::starting: return "starting";
        case VmState::running: return "running";
        case VmState::paused: return "paused";
        case VmState::stopping: return "stopping";
        case VmState::gone: return "gone";
        case VmState::failed: return "failed";
        case VmState::vetoed: return "vetoed";
        case VmState::unknown: return "unknown";
    }
    return "?";
}
inline constexpr std::size_t vm_states = word_count<VmState>();

/// True if the watchdog must treat the VM as running.
constexpr bool may_run(VmState state) {
    return state == VmState::starting || state == VmState::running || state == VmState::paused ||
           state == VmState::stopping || state == VmState::unknown;
}

/// What programs need to know of the cause of a VmState.
enum class VmReason : std::uint8_t {
    other,
    migrating,
    switchover,   ///< it migrates, and the guest has stood still for longer than usual
    disk_locked,  ///< it is vetoed, and `--override-veto` does not help
};

constexpr std::string_view word(VmReason reason) {
    switch (reason) {
        case VmReason::other: return "other";
        case VmReason::migrating: return "migrating";
        case VmReason::switchover: return "switchover";
        case VmReason::disk_locked: return "disk-locked";
    }
    return "?";
}

struct VmStatus {
    VmUuid uuid{};
    std::uint64_t epoch = 0;  ///< in which it runs or ended; 0: it runs here without ownership
    VmState state = VmState::absent;
    std::string why;      ///< for a person; cut to guard_why_bytes_max
    std::string storage;  ///< the disk that no longer answers; empty: no known problem
    VmReason reason = VmReason::other;
    bool is_storage_full = false;  ///< `storage` answers, but has no space for a write

    friend bool operator==(const VmStatus&, const VmStatus&) = default;
};

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmStatus>& vm) {
    pack.fixed(vm.uuid);
    pack.number(vm.epoch);
    pack.word(vm.state, vm_states);
    pack.text(vm.why, guard_why_bytes_max);
    pack.text(vm.storage, guard_storage_bytes_max);
    pack.word(vm.reason, word_count<VmReason>());
    pack.word(vm.is_storage_full, truth_values);
}

}  // namespace inquest::wire
