#include "heartbeat/daemon/network/links.hpp"

#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/failure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// What the kernel does not tell by itself (frame counters, the words of a switch in LACP) is no
/// older than this.
constexpr Duration survey_interval = 10s;
constexpr Duration retry_time = 1s;

netmon::Watch open_watch(std::vector<netmon::Wanted> wanted) {
    auto watch = netmon::Watch::open(std::move(wanted));
    if (watch) return std::move(*watch);
    throw service::Failure(fmt::format("rtnetlink: {}: inquestd must see the links of its paths",
                                       watch.error().message()));
}

/// All peers that are reached over IP, on each path.
std::vector<netmon::Destination> destinations_of(const config::HostConfig& config) {
    std::vector<netmon::Destination> all;
    for (const config::Endpoint& there : config.endpoints) {
        const config::Endpoint* const here = config.endpoint(config.self, there.path);
        if (here == nullptr || there.member == config.self || !config::is_ip(there.address))
            continue;
        all.push_back({there.path, config.cluster.paths[there.path.value].name,
                       config.member(there.member).name, here->address.text, there.address.text});
    }
    return all;
}

}  // namespace

Links::Links(boost::asio::io_context& io, Journal& journal, Interest interest, Callbacks callbacks)
    : journal_(journal),
      interest_(std::move(interest)),
      callbacks_(std::move(callbacks)),
      watch_(open_watch(interest_.halves)),
      readable_(io, ::dup(watch_.fd())),
      survey_(io, [this](Result<Surroundings> found) { surveyed(std::move(found)); }) {}

void Links::begin() { wait(); }

void Links::wait() {
    readable_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                         [this](boost::system::error_code error) {
                             if (error) return;
                             callbacks_.ready();
                             wait();
                         });
}

void Links::follow(Interest interest) {
    interest_ = std::move(interest);
    watch_.follow(interest_.halves);
}

std::vector<netmon::Change> Links::read(Instant now) {
    auto news = watch_.read();
    retry_at_ = news ? never : now + retry_time;
    if (!news) {
        journal_.log(Level::warning,
                     fmt::format("rtnetlink: {}: retrying in a second", news.error().message()));
        return {};
    }
    std::vector<netmon::LegChange> of_legs;
    legs_.judge(watch_.table(), interest_.on_links, now, of_legs);
    for (const netmon::LegChange& change : of_legs) callbacks_.leg_changed(change);
    return std::move(news->changes);
}

void Links::tick(Instant now) {
    if (now >= retry_at_) callbacks_.ready();
    if (surveying_ || (now < survey_due_ && !watch_.needs_survey())) return;
    surveying_ = true;
    watch_.expect_survey();
    survey_.ask(interest_.destinations);
}

void Links::surveyed(Result<Surroundings> found) {
    surveying_ = false;
    survey_due_ = read_clocks().now + (found ? survey_interval : retry_time);
    if (found) {
        watch_.learn(std::move(found->links));
        ways_ = std::move(found->ways);
        hca_ports_ = std::move(found->hca_ports);
        ethernet_ports_ = std::move(found->ethernet_ports);
        return callbacks_.ready();
    }
    journal_.log(Level::warning, fmt::format("rtnetlink: {}: rescanning links in a second",
                                             found.error().message()));
}

const netmon::Link* Links::link_of(PathId path) const {
    const std::vector<netmon::Wanted>& all = interest_.on_links;
    const auto wanted =
        std::find_if(all.begin(), all.end(), [&](const auto& each) { return each.path == path; });
    return wanted == all.end() ? nullptr : netmon::link_of(watch_.table(), *wanted);
}

Links::Interest interest_of(const config::HostConfig& config, std::vector<netmon::Wanted> halves) {
    std::vector<netmon::Wanted> on_links = halves;
    for (const config::Endpoint& endpoint : config.endpoints) {
        const PathConfig& path = config.cluster.paths[endpoint.path.value];
        if (endpoint.member == config.self && path.kind == PathKind::rdma &&
            path.admin == Switched::on)
            on_links.push_back({endpoint.path, "", endpoint.address.text});
    }
    return {std::move(halves), std::move(on_links), destinations_of(config)};
}

}  // namespace inquest::daemon
