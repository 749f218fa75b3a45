// The guard's connection to inquestd (heartbeat/wire/local/guard_line.hpp). It reconnects whenever
// inquestd has gone, and queues nothing meanwhile: the next GuardStatus is complete.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "heartbeat/wire/local/guard_packets.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace inquest::vmguard {

class DaemonConnection {
 public:
    struct Callbacks {
        std::function<void(const wire::GuardOrder&)> message;
        std::function<void()> connected;
        std::function<void()> lost;
        std::function<void(const std::string&)> log;
    };

    DaemonConnection(boost::asio::io_context& io, std::filesystem::path path, Callbacks callbacks);

    /// Drops the report while inquestd is not connected.
    void send(const wire::GuardReport& report);

 private:
    void connect();
    void listen();
    void receive();
    wire::GuardOutbox::Send sender() const;
    void flush_later();
    void disconnect(const std::string& why);

    boost::asio::io_context& io_;
    std::filesystem::path path_;
    Callbacks callbacks_;
    boost::asio::steady_timer again_;
    std::uint8_t version_ = wire::guard_version_min;                 ///< in which inquestd writes
    std::shared_ptr<boost::asio::posix::stream_descriptor> socket_;  ///< null: not connected
    wire::Bytes packet_ = wire::Bytes(wire::guard_packet_bytes_max);
    wire::GuardInbox inbox_;
    wire::GuardOutbox outbox_;
    bool awaits_room_ = false;
};

}  // namespace inquest::vmguard
