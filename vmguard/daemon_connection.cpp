#include "vmguard/daemon_connection.hpp"

#include "heartbeat/base/service/local_socket.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::milliseconds connect_again{200};

}  // namespace

DaemonConnection::DaemonConnection(asio::io_context& io, std::filesystem::path path,
                                   Callbacks callbacks)
    : io_(io), path_(std::move(path)), callbacks_(std::move(callbacks)), again_(io) {
    // Not before its owner is complete.
    asio::post(io, [this] { connect(); });
}

void DaemonConnection::connect() {
    Descriptor fd = service::connected_socket(path_);
    if (!fd.is_open()) {
        again_.expires_after(connect_again);
        again_.async_wait([this](boost::system::error_code error) {
            if (!error) connect();
        });
        return;
    }
    service::enlarge_send_buffer(fd.get(), wire::guard_packet_bytes_max);
    socket_ = std::make_shared<asio::posix::stream_descriptor>(io_, fd.release());
    callbacks_.log("inquestd=connected");
    version_ = wire::guard_version_min;
    inbox_ = {};
    outbox_ = {};
    awaits_room_ = false;
    send(wire::guard_hello);
    listen();
    callbacks_.connected();
}

void DaemonConnection::listen() {
    socket_->async_wait(asio::posix::descriptor_base::wait_read,
                        [this, socket = socket_](boost::system::error_code error) {
                            if (!error && socket == socket_) receive();
                        });
}

void DaemonConnection::receive() {
    while (socket_) {
        using service::Received;
        std::size_t length = 0;
        const Received received = service::receive(socket_->native_handle(), packet_, length);
        if (received == Received::nothing_yet) return listen();
        if (received != Received::message) return disconnect("it has gone");
        const auto bytes = inbox_.take({packet_.data(), length});
        if (!bytes) continue;
        const auto message = wire::decode_guard_order(*bytes);
        if (!message)
            return disconnect(
                "invalid message: check that inquestd and inquest-guardd have the same version");
        version_ = std::max(wire::guard_version_of(*bytes).value_or(0), wire::guard_version_min);
        callbacks_.message(*message);
    }
}

void DaemonConnection::send(const wire::GuardReport& report) {
    if (!socket_) return;
    // A report is dropped if the socket is full; the next GuardStatus repeats it.
    outbox_.add(wire::encode(report, version_), sender());
    flush_later();
}

/// A packet for a broken socket counts as taken: hear() ends the line.
wire::GuardOutbox::Send DaemonConnection::sender() const {
    return [fd = socket_->native_handle()](std::span<const std::byte> packet) {
        return service::send(fd, packet) != service::Sent::no_room;
    };
}

void DaemonConnection::flush_later() {
    if (outbox_.is_empty() || std::exchange(awaits_room_, true)) return;
    socket_->async_wait(asio::posix::descriptor_base::wait_write,
                        [this, socket = socket_](boost::system::error_code error) {
                            if (error || socket != socket_) return;
                            awaits_room_ = false;
                            outbox_.flush(sender());
                            flush_later();
                        });
}

void DaemonConnection::disconnect(const std::string& why) {
    callbacks_.log(fmt::format("inquestd=lost why=\"{}\"", why));
    boost::system::error_code ignored;
    socket_->close(ignored);
    socket_.reset();
    callbacks_.lost();
    again_.expires_after(connect_again);
    again_.async_wait([this](boost::system::error_code error) {
        if (!error) connect();
    });
}

}  // namespace inquest::vmguard
