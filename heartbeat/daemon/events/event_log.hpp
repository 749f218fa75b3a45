// This node's event log, events.db. Only its own thread uses it (event_log_thread.hpp).
//
// Events that cannot be written stay in memory and are retried. Beyond a limit the oldest are
// dropped and counted. A reader gets the written events and then the unwritten ones: each once, and
// all but the dropped.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/store/events_database.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::daemon {

/// A reader's position: its unread events are those from `next` up to, but without, `end`.
struct Bookmark {
    std::uint64_t next = 1;
    std::uint64_t end = 1;
    std::uint64_t written = 1;  ///< the file's end when the bookmark was made
    std::uint64_t lost = 0;     ///< the number of dropped events at that time
    std::uint64_t opening = 0;  ///< which opening of the file its numbers belong to
};

/// Some events, oldest first, and where to continue; no bookmark: these are the last.
struct Page {
    std::vector<std::string> events;
    std::optional<Bookmark> rest;
    std::optional<Error> error{};  ///< why reading ends here
};

class EventLog {
 public:
    struct Options {
        std::filesystem::path file;
        store::EventsDatabase::Options store;
        std::size_t unsaved_max = 8192;  ///< > 0
        std::size_t page_max = 256;      ///< events of one page that come from the file, > 0
    };
    struct Health {
        std::optional<Error> error{};  ///< why events cannot be written
        std::uint64_t unsaved = 0;
        std::uint64_t lost = 0;
        std::uint64_t damaged = 0;  ///< stored events that readers had to skip

        friend bool operator==(const Health&, const Health&) = default;
    };

    explicit EventLog(Options options);

    void add(Wall wall, std::string body);
    /// Opens the file if needed, and writes the unwritten events.
    void save();
    /// Afterwards the file is complete without its write-ahead log.
    void close();

    /// For all events, or those from the first on that is not older than `since`.
    Bookmark begin(std::optional<Wall> since);
    Page read(Bookmark bookmark);

    std::size_t unsaved() const { return unsaved_.size(); }
    Health health() const { return {error_, unsaved_.size(), lost_, damaged_.size()}; }
    /// A log line about a damaged file that was moved aside since the last call.
    std::optional<std::string> take_set_aside();

 private:
    bool open();
    std::uint64_t next_number() const;
    void failed(const std::error_code& error);
    void catch_up(Bookmark& bookmark) const;
    void stored(Bookmark& bookmark, Page& page);

    Options options_;
    std::optional<store::EventsDatabase> store_;
    std::deque<store::StoredEvent> unsaved_;
    std::optional<Error> error_;
    std::optional<std::string> set_aside_;
    std::set<std::uint64_t> damaged_;  ///< their numbers
    std::uint64_t lost_ = 0;
    std::uint64_t opening_ = 0;
};

}  // namespace inquest::daemon
