#include "vmguard/proxmox/story_tasks.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"
#include "vmguard/proxmox/config/once_mark.hpp"
#include "vmguard/proxmox/task_log.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using incidents::Story;

constexpr const char* story_marks = "/etc/pve/inquest/tasks";
constexpr Duration story_look_interval = 3s;
constexpr Duration story_retry_interval = 1min;
/// A fencing may wait days for a person, so a new guard reads that far back.
constexpr Duration events_reread = std::chrono::days(7);
constexpr std::size_t story_line_bytes_max = 400;

const char* task_type(Story::Kind kind) {
    switch (kind) {
        case Story::Kind::fence: return "inquest-fence";
        case Story::Kind::failover: return "inquest-failover";
        case Story::Kind::legs: return "inquest-bond";
    }
    return "inquest";
}

/// The times have the form of Proxmox's own logs.
TaskOutcome story_outcome(const Story& story) {
    TaskOutcome outcome;
    if (!story.error.empty())
        outcome.error = Error{wire::sanitize(story.error, story_line_bytes_max)};
    for (const auto& [time, text] : story.lines) {
        const std::time_t seconds = time.time_since_epoch() / 1s;
        std::tm local{};
        ::localtime_r(&seconds, &local);
        outcome.output +=
            fmt::format("{:%F %T} {}\n", local, wire::sanitize(text, story_line_bytes_max));
    }
    return outcome;
}

/// The marks of fencings stay: a node that was off reads their entries at any later time.
void remove_old_story_marks() {
    const auto oldest = std::filesystem::file_time_type::clock::now() - 2 * events_reread;
    std::error_code error;
    for (std::filesystem::directory_iterator mark(story_marks, error), end; !error && mark != end;
         mark.increment(error)) {
        if (mark->path().filename().string().starts_with("fence-")) continue;
        if (mark->last_write_time(error) < oldest && !error) std::filesystem::remove(*mark, error);
    }
}

Once list_story(const Context& context, const Story& story) {
    return do_once(std::filesystem::path(story_marks) / story.key, [&] {
        remove_old_story_marks();
        return log_task(context, task_type(story.kind), story.subject, story_outcome(story));
    });
}

/// Perl takes a second of CPU and the lock of the task list, so every start goes first.
bool may_list_stories(const Context& context) {
    return context.has_lease() && !context.is_shutting_down && permits.ids().empty() &&
           context.with_survey([](const Survey& cluster) { return cluster.is_quorate; });
}

}  // namespace

void StoryTasks::look(const Context& context) {
    watch_events();
    if (boot_now() < next_look_ || !may_list_stories(context)) return;
    next_look_ = boot_now() + story_look_interval;
    const Wall now = std::chrono::system_clock::now();
    if (has_news_ && !read_new_events()) return;
    has_news_ = false;
    const std::set<std::string> known = std::exchange(listed_, {});
    for (const Story& story : reader_.stories(now)) {
        const bool is_known = known.contains(story.key);
        if (!is_known && !may_list_stories(context)) continue;
        const Once listing = is_known ? Once::done : list_story(context, story);
        if (listing == Once::done) listed_.insert(story.key);
        if (listing == Once::failed) next_look_ = boot_now() + story_retry_interval;
    }
}

/// A query scans the whole event log, so the stream says when one is worth it. The stream alone
/// would not say when its old events are complete.
void StoryTasks::watch_events() {
    while (following_ && following_->is_readable(0s)) {
        const auto text = following_->receive(api::Client::Wait::bounded);
        if (!text) following_.reset();
        const auto event = incidents::parse_event(text.value_or(""));
        if (event && concerns_stories(*event)) has_news_ = true;
    }
    if (following_) return;
    has_news_ = true;
    auto client = api::send_request(
        run_, {.verb = wire::Verb::events, .since = api::wait_max, .follow = wire::Follow::yes});
    if (client) following_.emplace(std::move(*client));
}

/// True if the reader has all events up to now. The reply overlaps with the last one.
bool StoryTasks::read_new_events() {
    const auto last = incidents::parse_event(last_event_);
    const Duration age = last ? std::chrono::system_clock::now() - last->time : events_reread;
    const Duration back = std::max(age, Duration::zero()) + api::wait_max;
    auto client = api::send_request(
        run_,
        {.verb = wire::Verb::events, .since = std::chrono::floor<std::chrono::milliseconds>(back)});
    if (!client) return false;
    bool is_new = !last;
    while (const auto text = client->receive(api::Client::Wait::bounded)) {
        if (*text == wire::end_of_events) {
            // An inquestd that is killed loses its last events.
            if (!is_new) {
                reader_ = {};
                last_event_.clear();
            }
            return is_new;
        }
        if (!is_new) {
            is_new = *text == last_event_;
        } else if (const auto event = incidents::parse_event(*text)) {
            reader_.take(*event);
            last_event_ = *text;
        }
    }
    return false;
}

}  // namespace inquest::proxmox
