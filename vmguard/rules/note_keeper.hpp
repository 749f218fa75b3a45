// Keeps the note beside the disks of one VM up to date (disk_note.hpp), one update at a time.
#pragma once

#include "heartbeat/base/time.hpp"
#include "vmguard/rules/disk_note.hpp"

#include <chrono>
#include <optional>
#include <utility>

namespace inquest::vmguard {

class NoteKeeper {
 public:
    /// Returns the update if it is to be carried out now; finish() takes its result.
    const NoteUpdate* want(NoteUpdate update, Instant now) {
        is_wanted_ = update == last_;
        const bool has_failed = result_ == NoteResult::outdated ||
                                (result_ == NoteResult::absent && !last_.text.empty());
        const bool is_due = !is_wanted_ || (has_failed && now >= after(began_, retry_interval));
        if (is_pending_ || !is_due) return nullptr;
        if (!std::exchange(is_wanted_, true)) result_ = NoteResult::outdated;
        last_ = std::move(update);
        began_ = now;
        is_pending_ = true;
        return &last_;
    }
    void finish(NoteResult result) {
        result_ = result;
        is_pending_ = false;
    }

    /// No outdated note can mislead the next owner.
    bool is_settled() const { return is_wanted_ && result_ != NoteResult::outdated; }
    bool is_written() const { return is_wanted_ && result_ == NoteResult::written; }

 private:
    static constexpr Duration retry_interval = std::chrono::seconds(2);

    NoteUpdate last_;
    NoteResult result_ = NoteResult::absent;  ///< of `last_`
    Instant began_;
    bool is_wanted_ = true;  ///< `last_` still is
    bool is_pending_ = false;
};

}  // namespace inquest::vmguard
