// The hypervisors as inquestd knows them. It starts no VM, so it only reads the disks of a
// definition and names remedies. A definition shows its format by its text, so the ledger stores no
// other mark.
#pragma once

#include "vmguard/domain/disks.hpp"

#include <chrono>
#include <string_view>
#include <vector>

namespace inquest::domain {

/// Each completes the sentence of one finding in heartbeat/guests. {0} is the thing or VM
/// concerned.
struct Remedies {
    std::string_view edit;
    std::string_view define_network;
    std::string_view start_network;
    std::string_view define_pool;
    std::string_view define_secret;
    std::string_view choose_processor;
    std::string_view disable_autostart;
    std::string_view share_firmware_state;
    std::string_view move_disks;
    std::string_view drop_edit;
    std::string_view keep_live_change;
    std::string_view bypass_cache;
};

struct BackEnd {
    std::string_view name;
    bool (*reads)(std::string_view definition);
    std::vector<Disk> (*disks_of)(std::string_view definition);
    bool defines_on_each_node = true;        ///< false: all nodes share one definition of a VM
    std::chrono::seconds shutdown_time{60};  ///< of a guest that has no time of its own
    Remedies remedies;
};

/// libvirt where no back end reads it.
const BackEnd& back_end_of(std::string_view definition);

}  // namespace inquest::domain
