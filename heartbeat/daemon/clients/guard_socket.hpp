// The socket that inquest-guardd connects to. It accepts only root, and one guard at a time: two
// guards could contradict each other about which VMs run.
//
// It never blocks. A message that the guard does not read in time is dropped, and the next
// DesiredState replaces it.
#pragma once

#include "heartbeat/base/service/acceptor.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "heartbeat/wire/local/guard_packets.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

namespace inquest::daemon {

class GuardSocket {
 public:
    struct Callbacks {
        std::function<void()> on_connect;
        std::function<void(const wire::GuardReport&)> on_report;
        /// The guard has exited, or sent an invalid message; the text says which.
        std::function<void(const std::string&)> on_disconnect;
        /// A connection was rejected; the text says why.
        std::function<void(const std::string&)> on_reject;
    };

    /// Throws Failure if the socket cannot be created. The caller holds the instance lock, so an
    /// existing socket file is stale.
    GuardSocket(boost::asio::io_context& io, std::filesystem::path path, Callbacks callbacks);
    GuardSocket(const GuardSocket&) = delete;
    GuardSocket& operator=(const GuardSocket&) = delete;

    /// Handles the guard's waiting messages.
    void receive();
    void send(const wire::GuardOrder& order);
    bool has_guard() const { return line_ != nullptr; }

 private:
    using Line = std::shared_ptr<boost::asio::posix::stream_descriptor>;

    void accept(Descriptor fd);
    void wait();
    /// Lets `work` send from the outbox, and sends the rest when the socket is writable.
    void write(const std::function<void(const wire::GuardOutbox::Send&)>& work);
    void disconnect(const std::string& why);

    boost::asio::io_context& io_;
    Callbacks callbacks_;
    service::Acceptor acceptor_;
    Line line_;
    std::uint8_t protocol_ = wire::guard_version_min;  ///< the version that the guard reads
    wire::Bytes buffer_;
    wire::GuardInbox inbox_;
    wire::GuardOutbox outbox_;
    bool awaits_room_ = false;
};

}  // namespace inquest::daemon
