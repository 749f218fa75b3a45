// Levels (core/settings/level.hpp): when the cluster's is raised, and what a member does whose
// program is older than it.
//
// Nothing above this program's level ever gets into its log: an acknowledgement would say that this
// voter has heeded the entry, and it cannot even read it. Only a program that was replaced by an
// older one finds such entries there.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

/// The release that an entry needs and this program is not; nothing: it reads it.
std::optional<std::string> release_needed(std::span<const std::byte> entry) {
    const auto level = wire::level_of_entry(entry);
    if (!level || *level == 0) return std::nullopt;
    if (*level > level_read) return std::string(release_of(*level));
    const auto read = wire::decode_entry(entry);
    const auto* set = read ? std::get_if<LevelSet>(&read->body) : nullptr;
    if (set == nullptr || set->level <= level_read) return std::nullopt;
    return set->release;
}

}  // namespace

/// The name that a `LevelSet` gives is the better one, so the first that was met stays.
void Agreement::note_above(std::span<const std::byte> entry) {
    if (!above_) above_ = release_needed(entry);
}

bool Agreement::is_above(const ledger::Message& message) {
    if (const auto* append = std::get_if<ledger::Append>(&message.body)) {
        for (const ledger::Entry& entry : append->entries) note_above(entry.bytes);
    } else if (const auto* chunk = std::get_if<ledger::SnapshotChunk>(&message.body)) {
        const auto level = wire::level_of_state(chunk->bytes);
        const bool begins = chunk->offset_bytes == 0;
        if (begins && level && *level > level_read && !above_)
            above_ = std::string(release_of(*level));
    }
    return above_.has_value();
}

void Agreement::tell_outdated(Actions& out) {
    if (!above_ || outdated_) return;
    outdated_ = above_;
    out.emplace_back(Outdated{*outdated_});
}

// ---- What the coordinator does ------------------------------------------------------------------

Level Agreement::read_by(const AgreedMember& member, Instant now) const {
    if (member.id == settings_.ledger.self) return level_read;
    const auto told = reads_.find(member.id);
    const bool lately =
        told != reads_.end() &&
        now < after(told->second.when, reports_missed_max * settings_.report_interval);
    return lately ? told->second.level : state_.level;
}

/// It waits for all that have joined, lost ones included: each of them must read what comes next.
std::optional<LevelSet> Agreement::owed_level(Instant now) const {
    Level level = level_read;
    for (const AgreedMember& member : state_.members) {
        if (member.standing == AgreedMember::Standing::joined)
            level = std::min(level, read_by(member, now));
    }
    if (level <= state_.level) return std::nullopt;
    return LevelSet{level, std::string(release_of(level))};
}

std::vector<MemberId> Agreement::hold_level() const {
    std::vector<MemberId> all;
    if (!coordinates() || state_.level >= level_read) return all;
    for (const AgreedMember& member : state_.members) {
        if (member.standing == AgreedMember::Standing::joined && read_by(member, now_) < level_read)
            all.push_back(member.id);
    }
    return all;
}

}  // namespace inquest::agreement
