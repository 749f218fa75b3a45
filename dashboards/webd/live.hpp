// The page that moves by itself: server-sent events to all who stay (HTML Living Standard, 9.2).
#pragma once

#include "dashboards/webd/picture.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/tcp_stream.hpp>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace inquest::web {

class Live {
 public:
    static constexpr std::size_t watchers_max = 64;

    Live(boost::asio::io_context& io, Pictures& pictures) : pictures_(pictures), next_(io) {}

    /// Takes the connection over. Beyond watchers_max, the visitor with the most loses one.
    void join(boost::beast::tcp_stream stream, std::string visitor);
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
