// The core (core/node/node.hpp) with its pending actions and its timer.
//
// step() only queues actions. The event loop carries them out, at the latest in its next wake. A
// caller outside a wake must call arm_timer() after a step that may move the core's deadline.
#pragma once

#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/boot_timer.hpp"

#include <boost/asio/io_context.hpp>

#include <functional>
#include <string>
#include <utility>

namespace inquest::daemon {

class CoreDriver {
 public:
    /// Throws Failure if the kernel provides no timer.
    CoreDriver(boost::asio::io_context& io, const ClusterConfig& cluster, const Identity& identity);

    void step(Instant now, const Event& event) { node_.step(now, event, actions_); }
    /// Calls `wake` at each deadline. Call it once.
    void on_deadline(std::function<void()> wake) { timer_.on_expiry(std::move(wake)); }
    void arm_timer() { timer_.set(node_.next_deadline()); }

    Node& node() { return node_; }
    const Node& node() const { return node_; }
    Actions& actions() { return actions_; }
    const Identity& identity() const { return identity_; }
    const std::string& name() const { return node_.roster().name(node_.roster().self()); }
    bool has_lease() const;

 private:
    Identity identity_;
    Node node_;
    Actions actions_;
    BootTimer timer_;
};

}  // namespace inquest::daemon
