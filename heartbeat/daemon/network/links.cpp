#include "heartbeat/daemon/network/links.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "netmon/routed.hpp"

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
/// Between surveys while routes keep changing.
constexpr Duration survey_interval_min = 1s;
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

Links::Links(boost::asio::io_context& io, Journal& journal, const std::filesystem::path& run,
             Interest interest, Callbacks callbacks)
    : journal_(journal),
      watching_(run, "inquestd", "cannot follow the changes of its links"),
      scanning_(run, "inquestd", "cannot read its links and routes"),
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

void Links::update_from(Interest interest) {
    interest_ = std::move(interest);
    watch_.update_from(interest_.halves);
}

std::vector<netmon::Change> Links::read(Instant now) {
    auto news = watch_.read(ways_);
    retry_at_ = news ? never : now + retry_time;
    if (!news) {
        watching_.fail("rtnetlink: " + news.error().message());
        journal_.log(Level::warning,
                     fmt::format("rtnetlink: {}: retrying in a second", news.error().message()));
        return {};
    }
    watching_.succeed();
    for (const netmon::Wanted& half : interest_.halves) {
        if (is_routed(half.path)) watch_.watch_routes();
    }
    std::vector<netmon::LegChange> of_legs;
    legs_.judge(watch_.table(), paths_by_link(), now, of_legs);
    for (const netmon::LegChange& change : of_legs) callbacks_.leg_changed(change);
    return std::move(news->changes);
}

void Links::tick(Instant now) {
    if (now >= retry_at_) callbacks_.ready();
    ovs_.tick(table(), now);
    if (watch_.routes_may_have_changed()) survey_due_ = surveyed_at_ + survey_interval_min;
    if (surveying_ || (now < survey_due_ && !watch_.needs_survey())) return;
    surveying_ = true;
    watch_.expect_survey();
    survey_.ask(interest_.destinations);
}

void Links::surveyed(Result<Surroundings> found) {
    surveying_ = false;
    surveyed_at_ = read_clocks().now;
    survey_due_ = surveyed_at_ + (found ? survey_interval : retry_time);
    if (found) {
        scanning_.succeed();
        watch_.learn(std::move(found->links));
        ways_ = std::move(found->ways);
        netmon::drop_fallback_routes(table(), interest_.on_links, ways_);
        hca_ports_ = std::move(found->hca_ports);
        ethernet_ports_ = std::move(found->ethernet_ports);
        return callbacks_.ready();
    }
    scanning_.fail("rtnetlink: " + found.error().message());
    journal_.log(Level::warning, fmt::format("rtnetlink: {}: rescanning links in a second",
                                             found.error().message()));
}

const netmon::Link* Links::link_of(PathId path) const {
    const std::vector<netmon::Wanted>& all = interest_.on_links;
    const auto wanted =
        std::find_if(all.begin(), all.end(), [&](const auto& each) { return each.path == path; });
    return wanted == all.end() ? nullptr : netmon::link_of(watch_.table(), *wanted);
}

const netmon::Wanted* Links::routed_half(PathId path) const {
    for (const netmon::Wanted& half : interest_.halves) {
        if (half.path == path && netmon::is_routed(table(), half.address)) return &half;
    }
    return nullptr;
}

std::vector<const netmon::Link*> Links::routed_links(PathId path) const {
    const netmon::Wanted* const half = routed_half(path);
    if (half == nullptr) return {};
    return netmon::routed_links(table(), half->address, ways_);
}

/// A routed path once for each of its links, so that the bonds below all of them are watched.
std::vector<netmon::Wanted> Links::paths_by_link() const {
    std::vector<netmon::Wanted> all;
    for (const netmon::Wanted& path : interest_.on_links) {
        if (!is_routed(path.path)) all.push_back(path);
        for (const netmon::Link* link : routed_links(path.path))
            all.push_back({path.path, link->name, ""});
    }
    return all;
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
