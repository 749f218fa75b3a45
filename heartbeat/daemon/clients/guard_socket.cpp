#include "heartbeat/daemon/clients/guard_socket.hpp"

#include "heartbeat/base/service/local_socket.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace inquest::daemon {
namespace {

namespace asio = boost::asio;

/// The kernel doubles it: four of the longest packets.
constexpr int send_buffer_bytes = 2 * wire::guard_packet_bytes_max;

}  // namespace

GuardSocket::GuardSocket(asio::io_context& io, std::filesystem::path path, Callbacks callbacks)
    : io_(io),
      callbacks_(std::move(callbacks)),
      acceptor_(io, std::move(path), "inquestd", [this](Descriptor fd) { accept(std::move(fd)); }),
      buffer_(wire::guard_packet_bytes_max) {}

void GuardSocket::accept(Descriptor fd) {
    // The previous guard may have exited, and this may be its successor.
    receive();
    if (line_ != nullptr || !service::is_trusted(fd.get())) {
        return callbacks_.on_reject(line_ != nullptr
                                        ? "another inquest-guardd is connected: stop that one first"
                                        : "it does not run as root");
    }
    service::enlarge_send_buffer(fd.get(), send_buffer_bytes);
    line_ = std::make_shared<asio::posix::stream_descriptor>(io_, fd.release());
    protocol_ = wire::guard_version_min;
    inbox_ = {};
    outbox_ = {};
    awaits_room_ = false;
    wait();
    callbacks_.on_connect();
}

void GuardSocket::wait() {
    line_->async_wait(asio::posix::descriptor_base::wait_read,
                      [this, line = line_](boost::system::error_code error) {
                          if (error || line != line_) return;
                          receive();
                          if (line == line_) wait();
                      });
}

void GuardSocket::receive() {
    const Line line = line_;
    while (line != nullptr && line == line_) {
        std::size_t length = 0;
        const service::Received received = service::receive(line->native_handle(), buffer_, length);
        if (received == service::Received::nothing_yet) return;
        if (received == service::Received::end) return disconnect("it has ended");
        const auto message = inbox_.take({buffer_.data(), length});
        if (!message) continue;
        const auto report = wire::decode_guard_report(*message);
        if (!report)
            return disconnect(
                "it sent an invalid message: install the same version of inquestd and "
                "inquest-guardd");
        const auto* hello = std::get_if<wire::DefinitionChunkRequest>(&*report);
        if (hello == nullptr || hello->uuid != wire::guard_hello.uuid)
            callbacks_.on_report(*report);
        else if (hello->digest < wire::guard_version_min)
            return disconnect("it is older than release 0.5: upgrade and restart inquest-guardd");
        else
            protocol_ =
                static_cast<std::uint8_t>(std::min(hello->digest, wire::guard_hello.digest));
    }
}

void GuardSocket::send(const wire::GuardOrder& order) {
    if (line_ == nullptr) return;
    write([&](const auto& send) { outbox_.add(wire::encode(order, protocol_), send); });
}

void GuardSocket::write(const std::function<void(const wire::GuardOutbox::Send&)>& work) {
    int failure = 0;
    work([&](std::span<const std::byte> packet) {
        const service::Sent sent = service::send(line_->native_handle(), packet);
        if (sent == service::Sent::failed) failure = errno;
        return sent == service::Sent::all;
    });
    if (failure != 0)
        return disconnect(
            fmt::format("it no longer accepts messages ({})", std::strerror(failure)));
    if (outbox_.is_empty() || std::exchange(awaits_room_, true)) return;
    line_->async_wait(asio::posix::descriptor_base::wait_write,
                      [this, line = line_](boost::system::error_code error) {
                          if (error || line != line_) return;
                          awaits_room_ = false;
                          write([this](const auto& send) { outbox_.flush(send); });
                      });
}

void GuardSocket::disconnect(const std::string& why) {
    boost::system::error_code ignored;
    line_->close(ignored);
    line_.reset();
    callbacks_.on_disconnect(why);
}

}  // namespace inquest::daemon
