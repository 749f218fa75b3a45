// All that happens, as inquestd tells it, from now on and over its restarts.
#pragma once

#include "dashboards/webd/conversation.hpp"
#include "heartbeat/incidents/event.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <filesystem>
#include <functional>
#include <string>

namespace inquest::web {

class News {
 public:
    /// `tell` gets each event as JSON and as it is understood.
    using Tell = std::function<void(const std::string&, const incidents::Event&)>;

    News(boost::asio::io_context& io, std::filesystem::path run, Tell tell);

 private:
    void follow();
    More take(const Message& message);

    boost::asio::io_context& io_;
    std::filesystem::path run_;
    Tell tell_;
    boost::asio::steady_timer again_;
    Wall last_;   ///< of what was told
    Wall known_;  ///< up to here it was told before this conversation
};

}  // namespace inquest::web
