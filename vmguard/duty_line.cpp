#include "vmguard/duty_line.hpp"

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
    service::enlarge_send_buffer(fd.get(), wire::guard_message_bytes_max);
    socket_ = std::make_shared<asio::posix::stream_descriptor>(io_, fd.release());
    hearers_.log("inquestd=connected");
    level_ = 0;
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
    wire::Bytes message;
    while (socket_) {
        using service::Received;
        const Received received = service::receive_up_to(socket_->native_handle(), message,
                                                         wire::guard_message_bytes_max);
        if (received == Received::nothing_yet) return listen();
        if (received != Received::message) return part("it has gone");
        const auto order = wire::decode_guard_order(message);
        if (!order)
            return part(
                "invalid message: check that inquestd and inquest-guardd have the same version");
        level_ = wire::guard_level_of(message);
        hearers_.order(*order);
    }
}

void DutyLine::tell(const wire::GuardReport& report) {
    if (!socket_ || (level_ < 1 && std::holds_alternative<wire::DefinitionProposal>(report)))
        return;
    // Who does not read has a full socket; the next Presence will say the same.
    service::send(socket_->native_handle(), wire::encode(report, level_));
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
