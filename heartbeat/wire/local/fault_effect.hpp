// What a fault that a guard has found means for a start on its node.
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"

namespace inquest::wire {

enum class FaultEffect : std::uint8_t {
    none,        ///< the VM would start; the fault is advice for a person
    missing,     ///< the start would fail cleanly
    wrong_disk,  ///< the VM would get another disk than its own
    no_answer,   ///< the start may hang
};

constexpr FaultEffect effect_of(VmFault::What what) {
    using What = VmFault::What;
    switch (what) {
        case What::no_network:
        case What::idle_network:
        case What::no_link:
        case What::no_file:
        case What::no_volume:
        case What::no_secret:
        case What::no_machine:
        case What::no_processor:
        case What::no_device:
        case What::unusable:
        case What::start_only:
        case What::backing_off: return FaultEffect::missing;
        case What::own_disk:
        case What::other_disk: return FaultEffect::wrong_disk;
        case What::no_answer: return FaultEffect::no_answer;
        case What::starts_itself:
        case What::outlives_shutdown:
        case What::ends_with_reboot:
        case What::restarts_uncounted:
        case What::stays_crashed:
        case What::no_medium:
        case What::host_device:
        case What::own_path:
        case What::no_firmware_state:
        case What::unfit:
        case What::uncovered:
        case What::full_pool:
        case What::needs_restart: break;
    }
    return FaultEffect::none;
}

}  // namespace inquest::wire
