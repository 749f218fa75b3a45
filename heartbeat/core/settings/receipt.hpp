// The kinds of confirmation that a condemned incarnation runs no guarded VM.
#pragma once

#include "heartbeat/base/words.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace inquest {

/// A newer boot is a confirmation too, and ends the condemnation. A beat ends it by acquittal.
enum class Receipt : std::uint8_t {
    none,
    operator_confirmed,  ///< an administrator has seen that the machine is off
    self_fence_elapsed,  ///< its lease and its watchdog have certainly expired
    no_vms,              ///< the node reports that it runs no guarded VM
    power_off,           ///< a fence device has powered it off, and reports off
    storage_cut,         ///< storage fencing: it reaches neither its VMs' disks nor any network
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
