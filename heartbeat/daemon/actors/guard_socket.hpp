// The socket on which this node's guard speaks to inquestd. One guard at a time, and root's alone:
// two that say what runs could contradict each other.
//
// It never waits. What the guard does not take in time is lost, and said again with the next
// DesiredState.
#pragma once

#include "heartbeat/service/acceptor.hpp"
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
        /// It has ended, or was not understood; the text says which.
        std::function<void(const std::string&)> on_disconnect;
        /// Somebody was turned away; the text says why.
        std::function<void(const std::string&)> on_reject;
    };

    /// Throws Failure where the socket cannot be made. The caller holds the instance lock, so a
    /// socket that is already there belongs to nobody.
    GuardSocket(boost::asio::io_context& io, std::filesystem::path path, Callbacks callbacks);
    GuardSocket(const GuardSocket&) = delete;
    GuardSocket& operator=(const GuardSocket&) = delete;

    /// Everything that the guard has said so far.
    void receive();
    void send(const wire::GuardOrder& order);
    bool has_guard() const { return line_ != nullptr; }
    std::uint8_t level() const { return level_; }

 private:
    using Line = std::shared_ptr<boost::asio::posix::stream_descriptor>;

    void accept(Descriptor fd);
    void wait();
    /// Lets `work` send from the outbox, and sees to the rest.
    void write(const std::function<void(const wire::GuardOutbox::Send&)>& work);
    void disconnect(const std::string& why);

    boost::asio::io_context& io_;
    Callbacks callbacks_;
    service::Acceptor acceptor_;
    Line line_;
    std::uint8_t level_ = 0;  ///< that the guard reads
    wire::Bytes buffer_;
    wire::GuardInbox inbox_;
    wire::GuardOutbox outbox_;
    bool awaits_room_ = false;
};

}  // namespace inquest::daemon
