#include "heartbeat/daemon/network/link_survey.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace inquest::daemon {
namespace {

Result<Surroundings> look_around(const std::vector<netmon::Destination>& destinations) {
    auto links = netmon::survey();
    if (!links) return tl::unexpected(links.error());
    auto ways = netmon::find_ways(*links, destinations);
    if (!ways) return tl::unexpected(ways.error());
    auto ports = netmon::ethernet_readings(*links);
    return Surroundings{std::move(*links), std::move(*ways), netmon::hca_ports(), std::move(ports)};
}

}  // namespace

LinkSurvey::LinkSurvey(boost::asio::io_context& io, std::function<void(Result<Surroundings>)> done)
    : io_(io), done_(std::move(done)), thread_([this] { run(); }) {}

LinkSurvey::~LinkSurvey() {
    ending_ = true;
    wake_.release();
    thread_.join();
}

void LinkSurvey::ask(std::vector<netmon::Destination> destinations) {
    destinations_ = std::move(destinations);
    wake_.release();
}

void LinkSurvey::run() {
    for (;;) {
        wake_.acquire();
        if (ending_) return;
        boost::asio::post(
            io_, [this, found = look_around(destinations_)]() mutable { done_(std::move(found)); });
    }
}

}  // namespace inquest::daemon
