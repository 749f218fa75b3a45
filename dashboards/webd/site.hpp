// What is served under which address: pages, JSON and metrics. Everything is a look; nothing
// changes anything.
#pragma once

#include "dashboards/webd/page_files.hpp"
#include "dashboards/webd/path_sampler.hpp"
#include "dashboards/webd/picture.hpp"
#include "dashboards/webd/route.hpp"
#include "dashboards/webd/tallies.hpp"
#include "dashboards/webd/turns.hpp"

#include <boost/asio/io_context.hpp>

#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace inquest::web {

struct Response {
    unsigned status = 200;
    std::string type = "application/json";
    std::string body;
};

/// Is called exactly once, now or within some seconds.
using Reply = std::function<void(Response)>;

class Site {
 public:
    Site(boost::asio::io_context& io, std::filesystem::path run, const std::filesystem::path& page,
         Pictures& pictures, Tallies& tallies, const PathSampler& sampler);

    /// `target` is a path with an optional query, as a request has it.
    void answer(std::string_view target, const Reply& reply, const std::string& visitor = "");

 private:
    using Part = std::string ReplyTexts::*;

    void answer_in_turn(Turns& turns, const std::string& visitor, const Route& route,
                        const Reply& reply);
    void answer_now(const Route& route, const Reply& reply);
    void document(Part part, const Reply& reply);
    void metrics(const Reply& reply);
    void explain(const std::string& name, const Reply& reply);
    void past(const Route& route, const Reply& reply);

    boost::asio::io_context& io_;
    std::filesystem::path run_;
    std::map<std::string, PageFile, std::less<>> page_;
    Pictures& pictures_;
    Tallies& tallies_;
    const PathSampler& sampler_;
    // Together they stay below the 16 connections that inquestd grants a user, so that the metrics
    // always get one.
    Turns event_readers_{2};
    Turns explainers_{4};
};

}  // namespace inquest::web
