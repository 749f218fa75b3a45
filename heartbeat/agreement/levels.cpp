#include "heartbeat/agreement/levels.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"

namespace inquest::agreement {

std::optional<std::string> version_needed(std::span<const std::byte> entry) {
    const auto level = wire::level_of_entry(entry);
    if (!level) return std::nullopt;
    if (*level > supported_level) return std::string(first_version_of(*level));
    const auto read = wire::decode_entry(entry);
    const auto* set = read ? std::get_if<LevelSet>(&read->body) : nullptr;
    if (set == nullptr || set->level <= supported_level) return std::nullopt;
    return set->version;
}

/// The first such entry is a LevelSet, which has the release's real name.
std::optional<std::string> version_needed(const ledger::Message& message) {
    if (const auto* append = std::get_if<ledger::Append>(&message.body)) {
        for (const ledger::Entry& entry : append->entries) {
            if (auto release = version_needed(entry.bytes)) return release;
        }
    } else if (const auto* chunk = std::get_if<ledger::SnapshotChunk>(&message.body)) {
        const auto level = wire::level_of_state(chunk->bytes);
        if (chunk->offset_bytes == 0 && level && *level > supported_level)
            return std::string(first_version_of(*level));
    }
    return std::nullopt;
}

}  // namespace inquest::agreement
