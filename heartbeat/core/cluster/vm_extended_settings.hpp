// The part of a VM's settings that does not fit one entry: its options, and a long list of disks.
// It travels as a text, in parts, as a definition does (vm_entry.hpp):
//
//     disk 00000000c0ffee01 000000000000beef 0      the disk, its storage, whether it is shareable
//     option start_delay=30s
//     evidence 00000000c0ffee02 000000000000cafe    a subject and an answer; from level 5 on
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

struct ExtendedSettings {
    std::vector<AgreedDisk> disks;
    std::vector<VmOption> options;
    std::vector<DiskEvidence> evidence{};

    /// False where an entry holds all of it by itself.
    bool is_needed() const {
        return disks.size() > inline_disks_max || !options.empty() || !evidence.empty();
    }

    friend bool operator==(const ExtendedSettings&, const ExtendedSettings&) = default;
};

std::string extended_settings_text(const ExtendedSettings& extended);
/// Nothing unless extended_settings_text() writes exactly this text.
std::optional<ExtendedSettings> parse_extended_settings(std::string_view text);

/// Within the limits, ascending by name, each name once.
bool are_well_formed(const std::vector<VmOption>& options);

}  // namespace inquest
