#include "heartbeat/daemon/membership/version_exchange.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/wire/bus/release_note.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::daemon {
namespace {

constexpr Duration version_interval = std::chrono::seconds(2);

/// Each member gets this node's version once in so many intervals. It forgets it after five.
std::size_t version_turns(const ClusterState& state) {
    constexpr std::size_t at_once = 8;
    return std::max<std::size_t>(1, (state.members.size() + at_once - 1) / at_once);
}

}  // namespace

void VersionExchange::send_if_due() {
    const Instant now = read_clocks().now;
    if (now < version_due_) return;
    version_due_ = after(now, version_interval);
    const wire::Bytes body = wire::encode_release(INQUEST_VERSION);
    const ClusterState& state = port_.state();
    const std::size_t turns = version_turns(state);
    for (std::size_t i = ++version_turn_ % turns; i < state.members.size(); i += turns) {
        const MemberId member = state.members[i].id;
        if (member != port_.identity().self) port_.send(member, bus::Kind::sight, body);
    }
}

void VersionExchange::take_report(const bus::Message& message) {
    if (const auto version = wire::decode_release(message.body))
        versions_[message.sender] = {*version, read_clocks().now};
}

std::string VersionExchange::version_of(MemberId member, Instant now) const {
    const auto known = versions_.find(member);
    const auto turns = static_cast<Duration::rep>(version_turns(port_.state()));
    const bool is_fresh =
        known != versions_.end() && now - known->second.second < 5 * turns * version_interval;
    return is_fresh ? known->second.first : "";
}

}  // namespace inquest::daemon
