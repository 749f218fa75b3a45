// Listens on a local socket in an event loop, and removes the socket's file at its end. It has no
// source file, so that programs without an event loop do not link Asio.
#pragma once

#include "heartbeat/base/service/accept_backoff.hpp"
#include "heartbeat/base/service/local_socket.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cerrno>
#include <chrono>
#include <functional>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utility>

namespace inquest::service {

class Acceptor {
 public:
    /// Gets each new connection, which does not block.
    using Welcome = std::function<void(Descriptor)>;

    /// Throws Failure, which names `program`.
    Acceptor(boost::asio::io_context& io, std::filesystem::path path, std::string_view program,
             Welcome welcome, Callers callers = Callers::root)
        : path_(std::move(path)),
          welcome_(std::move(welcome)),
          socket_(io, listening_socket(path_, program, callers).release()) {
        accept();
    }
    ~Acceptor() { ::unlink(path_.c_str()); }
    Acceptor(const Acceptor&) = delete;
    Acceptor& operator=(const Acceptor&) = delete;

    /// Leaves new connections in the kernel's queue for that long.
    void pause(std::chrono::nanoseconds length) {
        resume_at_ = std::chrono::steady_clock::now() + length;
    }

 private:
    /// A daemon without descriptors still serves one client, who may be asking what is wrong.
    int next_connection() {
        constexpr int flags = SOCK_NONBLOCK | SOCK_CLOEXEC;
        if (!spare_.is_open()) spare_ = Descriptor(::eventfd(0, EFD_CLOEXEC));
        const int fd = ::accept4(socket_.native_handle(), nullptr, nullptr, flags);
        if (fd >= 0 || (errno != EMFILE && errno != ENFILE)) return fd;
        spare_.close();
        return ::accept4(socket_.native_handle(), nullptr, nullptr, flags);
    }

    void accept() {
        if (std::chrono::steady_clock::now() < resume_at_) {
            pause_.expires_at(resume_at_);
            return pause_.async_wait([this](boost::system::error_code error) {
                if (!error) accept();
            });
        }
        socket_.async_wait(socket_.wait_read, [this](boost::system::error_code error) {
            if (error) return;
            Descriptor fd(next_connection());
            if (const int why = errno; !fd.is_open() && why != EAGAIN)
                return backoff_.retry_later(why, [this] { accept(); });
            if (fd.is_open()) welcome_(std::move(fd));
            accept();
        });
    }

    std::filesystem::path path_;
    Welcome welcome_;
    boost::asio::posix::stream_descriptor socket_;
    AcceptBackoff backoff_{socket_.get_executor()};
    std::chrono::steady_clock::time_point resume_at_;
    boost::asio::steady_timer pause_{socket_.get_executor()};
    Descriptor spare_{::eventfd(0, EFD_CLOEXEC)};
};

}  // namespace inquest::service
