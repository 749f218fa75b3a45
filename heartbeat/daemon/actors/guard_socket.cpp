#include "heartbeat/daemon/actors/guard_socket.hpp"

#include "heartbeat/service/local_socket.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {
namespace {

namespace asio = boost::asio;

/// A few of the longest messages.
constexpr int send_buffer_bytes = 512 * 1024;

}  // namespace

GuardSocket::GuardSocket(asio::io_context& io, std::filesystem::path path, Listener listener)
    : io_(io),
      path_(std::move(path)),
      listener_(std::move(listener)),
      listening_(io, service::listening_socket(path_, "inquestd").release()),
      buffer_(wire::guard_message_bytes_max + 1) {
    accept();
}

GuardSocket::~GuardSocket() { ::unlink(path_.c_str()); }

void GuardSocket::accept() {
    listening_.async_wait(asio::posix::descriptor_base::wait_read,
                          [this](boost::system::error_code error) {
                              if (error) return;
                              const int fd = ::accept4(listening_.native_handle(), nullptr, nullptr,
                                                       SOCK_NONBLOCK | SOCK_CLOEXEC);
                              if (fd >= 0) welcome(fd);
                              accept();
                          });
}

void GuardSocket::welcome(int fd) {
    // The one before may have ended, and this be its successor.
    hear();
    if (line_ != nullptr || !service::is_trusted(fd)) {
        ::close(fd);
        return listener_.refused(line_ != nullptr ? "another guard is there: end that one first"
                                                  : "it does not run as root");
    }
    const int bytes = send_buffer_bytes;
    if (::setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes) != 0)
        ::setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    line_ = std::make_shared<asio::posix::stream_descriptor>(io_, fd);
    level_ = 0;
    wait();
    listener_.came();
}

void GuardSocket::wait() {
    line_->async_wait(asio::posix::descriptor_base::wait_read,
                      [this, line = line_](boost::system::error_code error) {
                          if (error || line != line_) return;
                          hear();
                          if (line == line_) wait();
                      });
}

void GuardSocket::hear() {
    const Line line = line_;
    while (line != nullptr && line == line_) {
        const ssize_t got =
            ::recv(line->native_handle(), buffer_.data(), buffer_.size(), MSG_DONTWAIT);
        if (got < 0 && errno == EINTR) continue;
        if (got < 0 && errno == EAGAIN) return;
        if (got <= 0) return lose("it has ended");
        const auto report =
            wire::decode_guard_report({buffer_.data(), static_cast<std::size_t>(got)});
        if (!report)
            return lose("it is not understood: install inquestd and inquest-guardd of one version");
        const auto* hello = std::get_if<wire::PieceWanted>(&*report);
        if (hello != nullptr && hello->uuid == wire::guard_hello.uuid)
            level_ = static_cast<std::uint8_t>(std::min(hello->domain, wire::guard_hello.domain));
        else
            listener_.said(*report);
    }
}

void GuardSocket::say(const wire::GuardOrder& order) {
    if (line_ == nullptr) return;
    const wire::Bytes bytes = wire::encode(order, level_);
    const ssize_t sent =
        ::send(line_->native_handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    const bool is_gone = sent < 0 && errno != EAGAIN && errno != EINTR;
    if (is_gone) lose(fmt::format("it takes nothing any more ({})", std::strerror(errno)));
}

void GuardSocket::lose(const std::string& why) {
    boost::system::error_code ignored;
    line_->close(ignored);
    line_.reset();
    listener_.left(why);
}

}  // namespace inquest::daemon
