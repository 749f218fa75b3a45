#include "dashboards/webd/path_sampler.hpp"

#include "dashboards/webd/conversation.hpp"
#include "heartbeat/base/service/clocks.hpp"

#include <utility>

namespace inquest::web {

PathSampler::PathSampler(boost::asio::io_context& io, std::filesystem::path run)
    : io_(io), run_(std::move(run)), next_(io) {
    sample();
}

std::string PathSampler::document() const { return series_.document(read_clocks().now); }

void PathSampler::sample() {
    ask(io_, run_, {.verb = wire::Verb::paths}, PathSeries::interval / 2,
        [this](const Message& message) {
            if (message) series_.add(*message, read_clocks().now);
            return More::no;
        });
    next_.expires_after(PathSeries::interval);
    next_.async_wait([this](boost::system::error_code error) {
        if (!error) sample();
    });
}

}  // namespace inquest::web
