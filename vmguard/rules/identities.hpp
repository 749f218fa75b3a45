// The identities of the disks that the guard cares about. Storage may hang, so the rules never wait
// for one: they ask here, and get the answer at a later step.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/domain/disk_read.hpp"
#include "vmguard/domain/identity.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <vector>

namespace inquest::vmguard {

inline constexpr Duration identity_lasts = std::chrono::seconds(10);
/// Of a disk that has just been made, perhaps under the name of one that was deleted.
inline constexpr Duration new_identity_lasts = std::chrono::milliseconds(900);

class Identities {
 public:
    /// The last answer; nullptr where none has come yet. One older than `lasts` is renewed.
    const domain::Identity* of(const domain::Source& source, Instant now,
                               Duration lasts = identity_lasts);
    /// The same for the rules of vmguard/domain; unknown where no answer has come yet.
    domain::Identify at(Instant now);
    /// Has an answer come for each of these disks?
    bool knows(const std::vector<domain::Disk>& disks, Instant now);

    /// The sources to identify now. Each is asked for once at a time.
    std::vector<domain::Source> due(Instant now);
    void take(const domain::Source& source, const domain::Identity& identity, Instant now);
    /// The storage of that disk has ended its silence, and the open questions about it may still
    /// never end. They become due again, in a new generation.
    void repeat_questions(const domain::ProbedDisk& disk);
    unsigned generation() const { return generation_; }

 private:
    struct Entry {
        std::optional<domain::Identity> identity;
        Instant answered;
        Instant needed;
        bool is_asked = false;
    };
    std::map<domain::Source, Entry> entries_;
    std::vector<domain::Source> due_;
    unsigned generation_ = 0;
};

}  // namespace inquest::vmguard
