#include "heartbeat/daemon/node/core_driver.hpp"

#include "heartbeat/base/service/clocks.hpp"

#include <cstddef>

namespace inquest::daemon {
namespace {

/// One step seldom queues more. If it does, the vector grows once and keeps its capacity.
constexpr std::size_t actions_reserved = 64;

}  // namespace

CoreDriver::CoreDriver(boost::asio::io_context& io, const ClusterConfig& cluster,
                       const Identity& identity)
    : identity_(identity), node_(cluster, identity, read_clocks().now), timer_(io) {
    actions_.reserve(actions_reserved);
}

bool CoreDriver::has_lease() const {
    return node_.lease().remaining(read_clocks().reading()) > Duration::zero();
}

}  // namespace inquest::daemon
