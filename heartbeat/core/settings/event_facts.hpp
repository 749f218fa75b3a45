// The words of an event's `facts`. Programs read those, and never the event's sentence.
// The event log stores them, so a word keeps its meaning for ever (docs/reference/json.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest {

/// The fact `entry` of an `agreed` event. An entry that no program looks for is `other`.
enum class EntryFact : std::uint8_t {
    other,
    removed,
    recovered,
    incarnation_begun,
    condemned,
    acquitted,
    confirmed_off,
    fence_begun,
    fence_result,
    self_fenced,
    power_on,
    notify_target,
    definition_part,
    vm_guarded,
    vm_unguarded,
    vm_renamed,
    vm_target_set,
    vm_assigned,
    vm_released,
    vm_migrating,
    vm_migrated,
    vm_recalled,
    vm_move_ordered,
    vm_failed,
    cluster_started,
};

constexpr std::string_view word(EntryFact kind) {
    switch (kind) {
        case EntryFact::other: return "other";
        case EntryFact::removed: return "removed";
        case EntryFact::recovered: return "recovered";
        case EntryFact::incarnation_begun: return "incarnation-begun";
        case EntryFact::condemned: return "condemned";
        case EntryFact::acquitted: return "acquitted";
        case EntryFact::confirmed_off: return "confirmed-off";
        case EntryFact::fence_begun: return "fence-begun";
        case EntryFact::fence_result: return "fence-result";
        case EntryFact::self_fenced: return "self-fenced";
        case EntryFact::power_on: return "power-on";
        case EntryFact::notify_target: return "notify-target";
        case EntryFact::definition_part: return "definition-part";
        case EntryFact::vm_guarded: return "vm-guarded";
        case EntryFact::vm_unguarded: return "vm-unguarded";
        case EntryFact::vm_renamed: return "vm-renamed";
        case EntryFact::vm_target_set: return "vm-target-set";
        case EntryFact::vm_assigned: return "vm-assigned";
        case EntryFact::vm_released: return "vm-released";
        case EntryFact::vm_migrating: return "vm-migrating";
        case EntryFact::vm_migrated: return "vm-migrated";
        case EntryFact::vm_recalled: return "vm-recalled";
        case EntryFact::vm_move_ordered: return "vm-move-ordered";
        case EntryFact::vm_failed: return "vm-failed";
        case EntryFact::cluster_started: return "cluster-started";
    }
    return "?";
}

/// `vm=web`. A value with a space or a quote stands in quotes: `vm="Windows 10"`.
inline std::string fact_text(std::string_view key, std::string_view value) {
    std::string text = std::string(key) + '=';
    if (value.find_first_of(" \"") == std::string_view::npos) return text.append(value);
    text += '"';
    for (const char letter : value) {
        if (letter == '"' || letter == '\\') text += '\\';
        text += letter;
    }
    return text + '"';
}

/// Appends a fact, unless its value is empty.
inline void add_fact(std::string& facts, std::string_view key, std::string_view value) {
    if (value.empty()) return;
    if (!facts.empty()) facts += ' ';
    facts += fact_text(key, value);
}

}  // namespace inquest
