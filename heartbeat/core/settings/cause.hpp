// The evidence on which the cluster condemns a member by itself.
#pragma once

#include <cstdint>
#include <string_view>

namespace inquest {

enum class Cause : std::uint8_t {
    silence,       ///< lost for condemn_after
    no_lease,      ///< it owns VMs, and too few voters reach it to renew its lease
    power_off,     ///< lost, and its fence devices report that it has no power
    panic,         ///< lost, and its kernel has announced a panic; from cluster level 3 on
    lost_storage,  ///< it cannot release VMs whose storage it has lost; from level 3 on
};

constexpr std::string_view word(Cause cause) {
    switch (cause) {
        case Cause::silence: return "silence";
        case Cause::no_lease: return "no-lease";
        case Cause::power_off: return "power-off";
        case Cause::panic: return "panic";
        case Cause::lost_storage: return "lost-storage";
    }
    return "?";
}

}  // namespace inquest
