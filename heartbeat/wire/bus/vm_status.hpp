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

struct VmStatus {
    VmUuid uuid{};
    std::uint64_t epoch = 0;  ///< in which it runs or ended; 0: it runs here without ownership
    VmState state = VmState::absent;
    std::string why;      ///< for a person; cut to guard_why_bytes_max
    std::string storage;  ///< the disk that no longer answers; empty: no known problem

    friend bool operator==(const VmStatus&, const VmStatus&) = default;
};

/// VmStatus::why of a VM that migrates begins with the first, and has the second while the guest
/// stands still. VmState has no value for either, so these texts never change.
inline constexpr const char* migrating_to = "migrating to ";
inline constexpr const char* paused_for_switchover = "paused for the hand-over";

constexpr bool says_migrating(std::string_view why) { return why.starts_with(migrating_to); }
constexpr bool says_switchover(std::string_view why) {
    return why.find(paused_for_switchover) != std::string_view::npos;
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmStatus>& vm) {
    pack.fixed(vm.uuid);
    pack.number(vm.epoch);
    pack.word(vm.state, vm_states);
    pack.text(vm.why, guard_why_bytes_max);
    pack.text(vm.storage, guard_storage_bytes_max);
}

}  // namespace inquest::wire
