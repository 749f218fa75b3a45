#include "heartbeat/daemon/network/detours.hpp"

#include "heartbeat/config/ceph_device.hpp"
#include "netmon/table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>

namespace inquest::daemon {
namespace {

constexpr Duration detour_step_interval = std::chrono::milliseconds(40);
/// A reload of the network may delete a route, and the kernel does not always tell.
constexpr Duration route_check_interval = std::chrono::milliseconds(500);
constexpr Duration filter_check_interval = std::chrono::seconds(5);

/// A detour makes the address the source of all traffic to the peer, whatever that was before.
bool escapes_ceph_cut(const config::HostConfig& config, const std::string& own) {
    return std::ranges::any_of(config.cluster.devices, [&](const FenceDevice& device) {
        if (device.agent != config::ceph_agent) return false;
        const std::set<std::string> plug = config::plug_addresses(device, config.self);
        return !plug.empty() && !plug.contains(own);
    });
}

}  // namespace

std::vector<DetourChange> Detours::tick(bool is_armed, const BusPassage& bus, Instant now) {
    std::vector<DetourChange> changes;
    if (has_ended(call_)) changes = take(call_.get());
    const bool has_routes = !look_ || !look_->routes.present.empty() || !asked_.empty();
    const bool is_needed = has_routes || is_enabled();
    if (!is_needed) routing_.succeed();
    if (now < due_ || !is_needed) return changes;
    due_ = now + detour_step_interval;
    if (look_) decide(is_armed, bus, now);
    if (call_.valid()) return changes;
    std::vector<netmon::HostRoute> wanted = wanted_routes();
    const Duration interval = has_routes ? route_check_interval : filter_check_interval;
    if (wanted != asked_ || now >= asked_at_ + interval) ask_kernel(std::move(wanted), now);
    return changes;
}

void Detours::withdraw() {
    const auto earlier = std::make_shared<KernelCall<Look>>(std::move(call_));
    present_.clear();
    start_kernel_call<netmon::OwnRoutes>("detours", [earlier] {
        if (earlier->valid()) earlier->wait();
        return netmon::set_own_routes({});
    });
}

bool Detours::is_enabled() const {
    const auto& policy = parts_.config.cluster.recovery;
    return policy && !policy->detour_over.empty();
}

/// Empty if the member has no IP address there.
std::string Detours::address_of(MemberId member, PathId path) const {
    const config::Endpoint* const end = parts_.config.endpoint(member, path);
    if (end == nullptr || !config::is_ip(end->address)) return "";
    return netmon::canonical(end->address.text);
}

const netmon::Link* Detours::link_of(PathId path) const {
    const netmon::Link* const link = parts_.links.link_of(path);
    if (link == nullptr || parts_.links.is_routed(path)) return nullptr;
    const std::string own = address_of(parts_.config.self, path);
    const auto is_own = [&](const netmon::Address& one) {
        return one.link == link->index && one.text == own &&
               one.state == netmon::AddressState::usable;
    };
    return std::ranges::any_of(parts_.links.table().addresses(), is_own) ? link : nullptr;
}

/// A lookup for IPv6 keeps to its link only for a bound socket, and rdma_cm has no socket.
Detours::Obstacle Detours::obstacle(PathId path) const {
    const netmon::Link* const link = link_of(path);
    if (link == nullptr || !look_) return Obstacle::none;
    const std::string own = address_of(parts_.config.self, path);
    if (own.find(':') != std::string::npos &&
        parts_.config.cluster.paths[path.value].kind == PathKind::rdma)
        return Obstacle::rdma_over_ipv6;
    const auto filters = look_->filters.find(link->name);
    if (own.find(':') == std::string::npos && filters != look_->filters.end()) {
        if (filters->second.has_strict_rp_filter) return Obstacle::rp_filter;
        if (filters->second.has_arp_filter) return Obstacle::arp_filter;
    }
    return escapes_ceph_cut(parts_.config, own) ? Obstacle::not_in_plug : Obstacle::none;
}

void Detours::decide(bool is_armed, const BusPassage& bus, Instant now) {
    const Roster& roster = parts_.node.roster();
    std::vector<DetourPath> paths;
    for (std::size_t i = 0; i < roster.path_count(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        const netmon::Link* const link = link_of(path);
        const Obstacle found = obstacle(path);
        paths.push_back(
            {.may_be_replaced = link != nullptr && found == Obstacle::none,
             .may_carry = link != nullptr && found != Obstacle::rp_filter,
             .legs = link == nullptr ? std::vector<PathId>() : parts_.bonds.mended_legs(*link)});
    }
    for (const DetourChange& change :
         rule_.step({parts_.config.cluster, roster, parts_.node.matrix(), paths, bus, is_armed, now,
                     &parts_.sizes}))
        decided_.insert_or_assign({change.peer, change.path}, change);
}

std::vector<netmon::HostRoute> Detours::wanted_routes() const {
    std::vector<netmon::HostRoute> wanted;
    for (const Detour& detour : rule_.detours()) {
        if (const netmon::Link* const by = link_of(detour.over))
            wanted.push_back({address_of(detour.peer, detour.path),
                              address_of(detour.peer, detour.over), by->index,
                              address_of(parts_.config.self, detour.path)});
    }
    return wanted;
}

/// The first call only reads, so that the routes of an earlier run can be adopted.
void Detours::ask_kernel(std::vector<netmon::HostRoute> wanted, Instant now) {
    asked_ = std::move(wanted);
    asked_at_ = now;
    std::set<std::string> links;
    for (std::size_t i = 0; i < parts_.config.cluster.paths.size(); ++i) {
        if (const netmon::Link* link = link_of(PathId(static_cast<std::uint8_t>(i))))
            links.insert(link->name);
    }
    call_ = start_kernel_call<Look>(
        "detours", [routes = asked_, links, is_first = !look_]() -> Result<Look> {
            auto found = is_first ? netmon::own_routes() : netmon::set_own_routes(routes);
            if (!found) return tl::unexpected(found.error());
            Look look{std::move(*found), {}};
            for (const std::string& link : links) look.filters[link] = netmon::source_filters(link);
            return look;
        });
}

std::vector<DetourChange> Detours::take(Result<Look> look) {
    if (!look && routing_.fail(look.error().message()))
        parts_.journal.log(Level::warning, "the routes cannot be read: " + look.error().message());
    if (!look) return {};
    routing_.succeed();
    note_failures(look->routes);
    const auto before = std::exchange(present_, detours_of(look->routes.present));
    if (!std::exchange(look_, std::move(*look))) {
        for (const auto& [way, carrier] : present_) rule_.adopt({way.first, way.second, carrier});
        return {};
    }
    std::map<Way, DetourChange> ways;
    for (const auto& [way, carrier] : before) ways[way].from = carrier;
    for (const auto& [way, carrier] : present_) ways[way].to = carrier;
    std::vector<DetourChange> changes;
    for (const auto& [way, change] : ways) {
        if (change.from == change.to || !parts_.node.roster().index_of(way.first)) continue;
        const auto decided = decided_.find(way);
        const bool is_decided = decided != decided_.end() && decided->second.to == change.to;
        changes.push_back(
            {way.first, way.second, change.from, change.to,
             is_decided ? decided->second.reason : "this node's routes have changed"});
    }
    return changes;
}

/// A failure stays known while the rule rests from it.
void Detours::note_failures(const netmon::OwnRoutes& routes) {
    const auto before = failures_;
    std::erase_if(failures_, [&](const auto& one) {
        return !rule_.has_tried_in_vain(one.first.first, one.first.second);
    });
    for (const Detour& detour : rule_.detours()) {
        const Way way{detour.peer, detour.path};
        failures_.erase(way);
        const auto found = routes.failures.find(address_of(detour.peer, detour.path));
        if (found == routes.failures.end()) continue;
        failures_.emplace(way, found->second);
        if (!before.contains(way))
            parts_.journal.log(Level::warning,
                               fmt::format("no detour to {}: {}", found->first, found->second));
    }
}

/// A `udp` and an `rdma` path may have the same address, and so share a route.
std::map<Detours::Way, PathId> Detours::detours_of(
    const std::vector<netmon::HostRoute>& routes) const {
    const std::vector<PathConfig>& paths = parts_.config.cluster.paths;
    const auto& policy = parts_.config.cluster.recovery;
    std::map<std::string, std::vector<Way>> owners;
    for (const config::Endpoint& end : parts_.config.endpoints) {
        if (!routes.empty() && config::is_ip(end.address))
            owners[netmon::canonical(end.address.text)].emplace_back(end.member, end.path);
    }
    std::map<Way, PathId> found;
    for (const netmon::HostRoute& route : routes) {
        for (const Way& way : owners[route.to]) {
            for (const auto& [peer, carrier] : owners[route.via]) {
                const bool is_listed = policy && std::ranges::count(policy->detour_over,
                                                                    paths[carrier.value].name) > 0;
                if (peer == way.first && (is_listed || !found.contains(way)))
                    found.insert_or_assign(way, carrier);
            }
        }
    }
    return found;
}

std::optional<PathId> Detours::over(MemberId peer, PathId path) const {
    const auto found = present_.find({peer, path});
    return found == present_.end() ? std::nullopt : std::optional(found->second);
}

bool Detours::is_in_vain(MemberId peer, PathId path) const {
    return is_enabled() &&
           (rule_.has_tried_in_vain(peer, path) || failures_.contains({peer, path}));
}

std::string Detours::failure(MemberId peer, PathId path) const {
    const auto found = failures_.find({peer, path});
    return found == failures_.end() ? "" : found->second;
}

}  // namespace inquest::daemon
