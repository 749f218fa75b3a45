// Asks inquestd for its paths at a fixed interval, also while no client is connected.
#pragma once

#include "dashboards/webd/path_series.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <filesystem>
#include <string>

namespace inquest::web {

class PathSampler {
 public:
    /// Must live as long as `io` runs.
    PathSampler(boost::asio::io_context& io, std::filesystem::path run);

    /// The body of /api/path-history.
    std::string document() const;

 private:
    void sample();

    boost::asio::io_context& io_;
    std::filesystem::path run_;
    boost::asio::steady_timer next_;
    PathSeries series_;
};

}  // namespace inquest::web
