#include "heartbeat/daemon/events/event_log.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace inquest::daemon {
namespace {

/// Longer than any line that was ever written; what is longer was not written by inquestd.
constexpr std::size_t body_bytes_max = 16 * 1024;

/// So much is written in one transaction.
constexpr std::size_t batch_max = 512;

std::int64_t nanoseconds(Wall wall) { return wall.time_since_epoch().count(); }

}  // namespace

EventLog::EventLog(Options options) : options_(std::move(options)) {}

void EventLog::add(Wall wall, std::string body) {
    if (unsaved_.size() == options_.unsaved_max) {
        unsaved_.pop_front();
        ++lost_;
    }
    unsaved_.push_back({.number = 0, .wall_ns = nanoseconds(wall), .body = std::move(body)});
}

void EventLog::save() {
    if (!open()) return;
    while (!unsaved_.empty()) {
        const std::size_t count = std::min(unsaved_.size(), batch_max);
        const auto end = unsaved_.begin() + static_cast<std::ptrdiff_t>(count);
        const std::vector<store::StoredEvent> batch(unsaved_.begin(), end);
        const std::uint64_t before = store_->next();
        const auto done = store_->append(batch);
        // If only the cleanup after the batch failed, the batch itself is stored.
        if (store_->next() != before) unsaved_.erase(unsaved_.begin(), end);
        if (!done) return failed(done.error());
    }
    error_.reset();
    damaged_.erase(damaged_.begin(), damaged_.lower_bound(store_->first()));
}

bool EventLog::open() {
    if (store_) return true;
    auto opened = store::EventsDatabase::open(options_.file, options_.store);
    if (!opened) {
        error_ = Error{opened.error().line};
        return false;
    }
    if (opened->set_aside) set_aside_ = *opened->set_aside;
    store_.emplace(std::move(opened->events));
    ++opening_;
    damaged_.clear();
    return true;
}

void EventLog::failed(const std::error_code& error) {
    error_ = Error{options_.file.string() + ": cannot be written (" + error.message() +
                   "): free space or fix the disk"};
    // The next open() moves the damaged file aside.
    if (store::is_damage(error)) store_.reset();
}

void EventLog::close() {
    if (store_) store_->close();
    store_.reset();
}

std::optional<std::string> EventLog::take_set_aside() {
    return std::exchange(set_aside_, std::nullopt);
}

// ---- Reading -----------------------------------------------------------------------------------

std::uint64_t EventLog::next_number() const { return store_ ? store_->next() : 1; }

Bookmark EventLog::begin(std::optional<Wall> since) {
    open();
    Bookmark bookmark{.next = store_ ? store_->first() : 1,
                      .end = next_number() + unsaved_.size(),
                      .written = next_number(),
                      .lost = lost_,
                      .opening = opening_};
    if (!since) return bookmark;
    const std::int64_t wall_ns = std::max<std::int64_t>(nanoseconds(*since), 0);
    bookmark.next = next_number();
    if (store_) {
        const auto found = store_->since(wall_ns);
        if (!found) {
            // read() refuses this bookmark, and the next open() rescues the readable events.
            if (store::is_damage(found.error())) store_.reset();
            ++opening_;
            return bookmark;
        }
        bookmark.next = *found;
    }
    if (bookmark.next < next_number()) return bookmark;
    const auto first = std::find_if(unsaved_.begin(), unsaved_.end(),
                                    [&](const auto& event) { return event.wall_ns >= wall_ns; });
    bookmark.next += static_cast<std::uint64_t>(first - unsaved_.begin());
    return bookmark;
}

Page EventLog::read(Bookmark bookmark) {
    Page page;
    if (bookmark.opening != opening_) {
        page.error = Error{"the event store was reopened: try again"};
        return page;
    }
    catch_up(bookmark);
    if (bookmark.next < next_number()) stored(bookmark, page);
    if (page.error) return page;
    if (bookmark.next < std::min(next_number(), bookmark.end)) {
        page.rest = bookmark;
        return page;
    }
    for (; bookmark.next < bookmark.end; ++bookmark.next) {
        const std::uint64_t place = bookmark.next - next_number();
        if (place >= unsaved_.size()) break;
        page.events.push_back(unsaved_[place].body);
    }
    return page;
}

/// Lost events lay between the written and the unwritten ones, so the latter have moved up.
void EventLog::catch_up(Bookmark& bookmark) const {
    const std::uint64_t gone = lost_ - bookmark.lost;
    for (std::uint64_t* place : {&bookmark.next, &bookmark.end}) {
        if (*place <= bookmark.written) continue;
        *place = std::max(*place - std::min(gone, *place), bookmark.written);
    }
    bookmark.lost = lost_;
    bookmark.written = next_number();
}

/// The next page of those in the file.
void EventLog::stored(Bookmark& bookmark, Page& page) {
    const std::uint64_t end = std::min(bookmark.end, next_number());
    bookmark.next = std::max(bookmark.next, store_->first());
    const auto count =
        std::min<std::uint64_t>(options_.page_max, end - std::min(end, bookmark.next));
    std::uint64_t last = bookmark.next + count;
    const auto done = store_->read(bookmark.next, count, [&](const store::StoredEvent& event) {
        if (event.body.size() > body_bytes_max || !nlohmann::json::accept(event.body))
            damaged_.insert(event.number);
        else if (event.number < end)
            page.events.push_back(event.body);
        last = std::max(last, event.number + 1);
    });
    bookmark.next = last;
    if (!done) {
        page.error = Error{options_.file.string() + ": cannot be read (" + done.error().message() +
                           "): try again"};
        // The next open() rescues the readable events.
        if (store::is_damage(done.error())) {
            store_.reset();
            ++opening_;
        }
    }
}

}  // namespace inquest::daemon
