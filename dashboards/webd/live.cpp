#include "dashboards/webd/live.hpp"

#include "heartbeat/base/service/fair_share.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace inquest::web {
namespace {

using namespace std::chrono_literals;

constexpr auto picture_interval = 1s;
constexpr auto write_time_max = 20s;

/// Whoever reads slower than this falls behind, and is let go: it will come back by itself.
constexpr std::size_t backlog_bytes_max = 4 * 1024 * 1024;

constexpr std::string_view head =
    "HTTP/1.1 200 OK\r\n"
    "Content-Type: text/event-stream\r\n"
    "Cache-Control: no-store\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Connection: close\r\n\r\n"
    "retry: 2000\n\n";

/// `json` is on one line.
std::string message(std::string_view kind, const std::string& json) {
    std::string text = "event: ";
    text += kind;
    text += "\ndata: ";
    text += json;
    return text += "\n\n";
}

}  // namespace

class Live::Watcher : public std::enable_shared_from_this<Live::Watcher> {
 public:
    Watcher(Connection stream, std::string visitor, Deadline until)
        : stream_(std::move(stream)), visitor_(std::move(visitor)), until_(until) {}

    const std::string& visitor() const { return visitor_; }
    bool is_gone() const { return is_gone_; }

    void write(std::string_view text) {
        if (waiting_.size() + text.size() > backlog_bytes_max) return leave();
        if (is_ending_) return;
        is_ending_ = std::chrono::steady_clock::now() >= until_;
        waiting_ += is_ending_ ? "retry: 100\n\n" : text;
        if (!is_writing_) flush();
    }

    void leave() {
        is_gone_ = true;
        stream_.close();
    }

 private:
    void flush() {
        if (waiting_.empty() && is_ending_) return leave();
        if (waiting_.empty() || is_gone_) return;
        is_writing_ = true;
        written_ = std::exchange(waiting_, {});
        stream_.expires_after(write_time_max);
        stream_.write(written_,
                      [self = shared_from_this()](boost::system::error_code error, std::size_t) {
                          self->is_writing_ = false;
                          if (error) return self->leave();
                          self->flush();
                      });
    }

    Connection stream_;
    std::string visitor_;
    Deadline until_;
    std::string written_;
    std::string waiting_;
    bool is_writing_ = false;
    bool is_ending_ = false;
    bool is_gone_ = false;
};

void Live::join(Connection stream, std::string visitor, Deadline until) {
    if (watchers_.size() >= watchers_max) {
        const auto loser = service::over_fair_share(watchers_, visitor, &Watcher::visitor);
        if (loser == watchers_.end()) return;
        (*loser)->leave();
        watchers_.erase(loser);
    }
    watchers_.push_back(std::make_shared<Watcher>(std::move(stream), std::move(visitor), until));
    watchers_.back()->write(head);
    if (!std::exchange(showing_, true)) show_picture();
}

void Live::happened(const std::string& event) { tell(message("happening", event)); }

/// Again and again, as long as somebody watches.
void Live::show_picture() {
    pictures_.look([this](const Shown& shown) {
        std::string text = message("health", pictures_.health_json(shown));
        if (shown) {
            const ReplyTexts& texts = (**shown).texts;
            text += message("status", texts.status) + message("paths", texts.paths) +
                    message("vms", texts.vms);
        }
        tell(text);
        next_.expires_after(picture_interval);
        next_.async_wait([this](boost::system::error_code error) {
            if (error) return;
            showing_ = !watchers_.empty();
            if (showing_) show_picture();
        });
    });
}

void Live::tell(const std::string& text) {
    for (const auto& watcher : watchers_) watcher->write(text);
    std::erase_if(watchers_, [](const auto& watcher) { return watcher->is_gone(); });
}

}  // namespace inquest::web
