#include "dashboards/webd/conversation.hpp"

#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/wire/local/reply_pieces.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <memory>
#include <sys/socket.h>
#include <utility>

namespace inquest::web {
namespace {

namespace asio = boost::asio;

tl::unexpected<wire::ErrorReply> no_answer(const char* why) {
    return tl::unexpected(
        wire::ErrorReply{{"inquestd does not answer", why, "check its log: journalctl -u inquestd"},
                         wire::Exit::failed});
}

/// Waits for room in the listen queue, which other users may have filled. That blocks all visitors,
/// so a daemon that hangs is waited for only now and then.
Descriptor connect_to_daemon(const std::filesystem::path& run) {
    static std::chrono::steady_clock::time_point waits_from;
    const auto now = std::chrono::steady_clock::now();
    const bool waits = now >= waits_from;
    Descriptor socket = service::connected_socket(
        run / "watch.sock", {.patience = std::chrono::seconds(waits ? 1 : 0)});
    if (!socket.is_open() && errno == EAGAIN && waits) waits_from = now + std::chrono::seconds(15);
    return socket;
}

/// Lives as long as it waits for something.
class Conversation : public std::enable_shared_from_this<Conversation> {
 public:
    Conversation(asio::io_context& io, Descriptor socket, Duration patience,
                 std::function<More(Message)> hear)
        : socket_(io, socket.release()), timer_(io), patience_(patience), hear_(std::move(hear)) {}

    void wait() {
        if (patience_ > Duration::zero()) {
            timer_.expires_after(patience_);
            timer_.async_wait([self = shared_from_this()](boost::system::error_code error) {
                if (!error) self->end(no_answer("it took too long"));
            });
        }
        socket_.async_wait(asio::posix::descriptor_base::wait_read,
                           [self = shared_from_this()](boost::system::error_code error) {
                               if (!error) self->read();
                           });
    }

 private:
    void read() {
        while (hear_) {
            const ssize_t length =
                ::recv(socket_.native_handle(), nullptr, 0, MSG_PEEK | MSG_TRUNC | MSG_DONTWAIT);
            if (length < 0 && (errno == EAGAIN || errno == EINTR)) return wait();
            if (length <= 0) return end(no_answer("it has ended"));
            if (begun_.size() + static_cast<std::size_t>(length) > wire::reply_bytes_max)
                return end(no_answer("its reply is too long"));
            std::string piece(static_cast<std::size_t>(length), '\0');
            if (::recv(socket_.native_handle(), piece.data(), piece.size(), MSG_DONTWAIT) != length)
                return end(no_answer("it has ended"));
            if (!wire::add_piece(begun_, std::move(piece))) continue;
            std::string text = std::exchange(begun_, {});
            if (auto refusal = wire::parse_error_reply(text))
                return end(tl::unexpected(std::move(*refusal)));
            if (hear_(std::move(text)) == More::no) return close();
        }
    }

    void end(Message message) {
        const auto hear = std::exchange(hear_, nullptr);
        close();
        if (hear) hear(std::move(message));
    }

    void close() {
        hear_ = nullptr;
        timer_.cancel();
        boost::system::error_code ignored;
        socket_.close(ignored);
    }

    asio::posix::stream_descriptor socket_;
    asio::steady_timer timer_;
    Duration patience_;
    std::string begun_;                  ///< the pieces of a reply so far
    std::function<More(Message)> hear_;  ///< empty: it is over
};

}  // namespace

void ask(asio::io_context& io, const std::filesystem::path& run, const wire::Request& request,
         Duration patience, std::function<More(Message)> hear) {
    Descriptor socket = connect_to_daemon(run);
    const std::string text = wire::to_text(request);
    const bool is_asked = socket.is_open() &&
                          ::send(socket.get(), text.data(), text.size(),
                                 MSG_NOSIGNAL | MSG_DONTWAIT) == static_cast<ssize_t>(text.size());
    if (!is_asked) {
        asio::post(io, [hear = std::move(hear)] { hear(no_answer("it does not run")); });
        return;
    }
    std::make_shared<Conversation>(io, std::move(socket), patience, std::move(hear))->wait();
}

}  // namespace inquest::web
