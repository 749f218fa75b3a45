// What has proven that a condemned incarnation runs nothing any more.
#pragma once

#include "heartbeat/base/words.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace inquest {

/// A newer boot proves it too, and ends the condemnation; so does a beat, which proves the
/// contrary.
enum class Receipt : std::uint8_t {
    none,
    operator_confirmed,  ///< a person has seen that the machine is off
    self_fence_elapsed,  ///< its lease and its watchdog have run out, for certain
    no_vms,              ///< it says itself that it has no guests
    power_off,           ///< a fence device has switched it off, and sees it off
    storage_cut,         ///< fence devices keep it from its guests' disks and from every network
};

constexpr std::string_view word(Receipt receipt) {
    switch (receipt) {
        case Receipt::none: return "none";
        case Receipt::operator_confirmed: return "operator";
        case Receipt::self_fence_elapsed: return "self_fence_elapsed";
        case Receipt::no_vms: return "released";
        case Receipt::power_off: return "power_off";
        case Receipt::storage_cut: return "storage_cut";
    }
    return "?";
}
inline constexpr std::size_t receipts = word_count<Receipt>();

}  // namespace inquest
