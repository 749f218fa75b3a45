// The page that moves by itself: server-sent events to all who stay (HTML Living Standard, 9.2).
#pragma once

#include "dashboards/webd/connection.hpp"
#include "dashboards/webd/picture.hpp"

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace inquest::web {

class Live {
 public:
    using Deadline = std::chrono::steady_clock::time_point;

    static constexpr std::size_t watchers_max = 64;

    Live(boost::asio::io_context& io, Pictures& pictures) : pictures_(pictures), next_(io) {}

    /// Takes the connection over. Beyond watchers_max, the visitor with the most loses one.
    /// After `until` it gets no more news, and the browser is told to come again at once.
    void join(Connection stream, std::string visitor, Deadline until);
    /// An event, as JSON.
    void happened(const std::string& event);

 private:
    class Watcher;

    void show_picture();
    void tell(const std::string& text);

    Pictures& pictures_;
    boost::asio::steady_timer next_;
    bool showing_ = false;
    std::vector<std::shared_ptr<Watcher>> watchers_;
};

}  // namespace inquest::web
