// The daemon's end of the connection to inquest-keeper, its parent process.
//
// If the daemon crashes, the keeper sends heartbeats in its place. The caller must call update()
// whenever the configuration, the keys or the daemon's run state change.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/network/traffic.hpp"
#include "heartbeat/daemon/node/core_driver.hpp"
#include "heartbeat/daemon/supervisor/supervisor_line.hpp"
#include "heartbeat/daemon/supervisor/watchdog_control.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <memory>

namespace inquest::daemon {

class KeeperClient {
 public:
    struct Parts {
        boost::asio::io_context& io;
        SupervisorLine& line;
        WatchdogControl& watchdog;
        const CoreDriver& core;
        const config::HostConfig& config;
        const Traffic& traffic;
        Journal& journal;
    };

    explicit KeeperClient(const Parts& parts) : parts_(parts) {}

    /// Passes the keeper's replies to the watchdog from now on.
    void listen();
    /// Gives the keeper what it needs to send heartbeats.
    void update();
    /// The node was removed: the keeper must never send heartbeats for it again.
    void withdraw();

 private:
    void receive();

    Parts parts_;
    std::unique_ptr<boost::asio::posix::stream_descriptor> readable_;
    bool is_withdrawn_ = false;
};

}  // namespace inquest::daemon
