// Listens on a local socket in an event loop, and removes the socket's file at its end. It has no
// source file, so that programs without an event loop do not link Asio.
#pragma once

#include "heartbeat/service/local_socket.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <functional>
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

 private:
    void accept() {
        socket_.async_wait(socket_.wait_read, [this](boost::system::error_code error) {
            if (error) return;
            Descriptor fd(
                ::accept4(socket_.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
            if (fd.is_open()) welcome_(std::move(fd));
            accept();
        });
    }

    std::filesystem::path path_;
    Welcome welcome_;
    boost::asio::posix::stream_descriptor socket_;
};

}  // namespace inquest::service
