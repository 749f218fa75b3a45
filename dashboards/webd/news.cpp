#include "dashboards/webd/news.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::web {
namespace {

using namespace std::chrono_literals;

constexpr auto pause = 1s;

Wall now() { return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()); }

}  // namespace

News::News(boost::asio::io_context& io, std::filesystem::path run, Tell tell)
    : io_(io),
      run_(std::move(run)),
      tell_(std::move(tell)),
      again_(io),
      last_(now()),
      known_(last_) {
    follow();
}

void News::follow() {
    known_ = last_;
    const Duration back = std::clamp<Duration>(now() - last_ + pause, pause, wire::since_max);
    const wire::Request request{.verb = wire::Verb::events,
                                .since = std::chrono::ceil<std::chrono::milliseconds>(back),
                                .follow = wire::Follow::yes};
    ask(io_, run_, request, Duration::zero(),
        [this](const Message& message) { return take(message); });
}

More News::take(const Message& message) {
    if (!message) {
        again_.expires_after(pause);
        again_.async_wait([this](boost::system::error_code error) {
            if (!error) follow();
        });
        return More::no;
    }
    const auto event = incidents::parse_event(*message);
    if (event && event->time > known_) {
        last_ = event->time;
        tell_(*message, *event);
    }
    return More::yes;
}

}  // namespace inquest::web
