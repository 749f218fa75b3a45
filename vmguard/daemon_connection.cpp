#include "vmguard/daemon_connection.hpp"

#include "heartbeat/service/local_socket.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace inquest::vmguard {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::milliseconds connect_again{200};

}  // namespace

DutyLine::DutyLine(asio::io_context& io, std::filesystem::path path, Hearers hearers)
    : io_(io), path_(std::move(path)), hearers_(std::move(hearers)), again_(io) {
    // Not before its owner is complete.
    asio::post(io, [this] { connect(); });
}

void DutyLine::connect() {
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
    hearers_.log("inquestd=connected");
    level_ = 0;
    inbox_ = {};
    outbox_ = {};
    awaits_room_ = false;
    tell(wire::guard_hello);
    listen();
    hearers_.connected();
}

void DutyLine::listen() {
    socket_->async_wait(asio::posix::descriptor_base::wait_read,
                        [this, socket = socket_](boost::system::error_code error) {
                            if (!error && socket == socket_) hear();
                        });
}

void DutyLine::hear() {
    while (socket_) {
        using service::Received;
        std::size_t length = 0;
        const Received received = service::receive(socket_->native_handle(), packet_, length);
        if (received == Received::nothing_yet) return listen();
        if (received != Received::message) return part("it has gone");
        const auto message = inbox_.take({packet_.data(), length});
        if (!message) continue;
        const auto order = wire::decode_guard_order(*message);
        if (!order)
            return part(
                "invalid message: check that inquestd and inquest-guardd have the same version");
        level_ = wire::guard_level_of(*message);
        hearers_.order(*order);
    }
}

void DutyLine::tell(const wire::GuardReport& report) {
    if (!socket_ || (level_ < 1 && std::holds_alternative<wire::DefinitionProposal>(report)))
        return;
    // Who does not read has a full socket; the next GuardStatus will say the same.
    outbox_.add(wire::encode(report, level_), level_, sender());
    flush_later();
}

/// A packet for a broken socket counts as taken: hear() ends the line.
wire::GuardOutbox::Send DutyLine::sender() const {
    return [fd = socket_->native_handle()](std::span<const std::byte> packet) {
        return service::send(fd, packet) != service::Sent::no_room;
    };
}

void DutyLine::flush_later() {
    if (outbox_.is_empty() || std::exchange(awaits_room_, true)) return;
    socket_->async_wait(asio::posix::descriptor_base::wait_write,
                        [this, socket = socket_](boost::system::error_code error) {
                            if (error || socket != socket_) return;
                            awaits_room_ = false;
                            outbox_.flush(sender());
                            flush_later();
                        });
}

void DutyLine::part(const std::string& why) {
    hearers_.log(fmt::format("inquestd=lost why=\"{}\"", why));
    boost::system::error_code ignored;
    socket_->close(ignored);
    socket_.reset();
    hearers_.lost();
    again_.expires_after(connect_again);
    again_.async_wait([this](boost::system::error_code error) {
        if (!error) connect();
    });
}

}  // namespace inquest::vmguard
