// A visitor's connection, plain or with TLS. Its owner keeps it alive until each operation is done.
#pragma once

#include "heartbeat/base/time.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

namespace boost::asio::ssl {
class context;  // NOLINT(readability-identifier-naming): Asio's name
}

namespace inquest::web {

using TlsContext = boost::asio::ssl::context;

class Connection {
 public:
    using Done = std::function<void(boost::system::error_code, std::size_t)>;
    // NOLINTNEXTLINE(readability-identifier-naming): Asio's name
    using executor_type = boost::asio::any_io_executor;

    /// Without `tls` it is plain.
    Connection(boost::asio::ip::tcp::socket socket, TlsContext* tls);
    Connection(Connection&& other) noexcept;
    ~Connection();

    /// Limits the operations that follow, all together.
    void expires_after(Duration time);
    void shake_hands(const Done& done);
    /// `text` stays valid until `done`.
    void write(std::string_view text, Done done);
    void end_sending();
    void close();

    /// These two let Beast read a request from it.
    executor_type get_executor() noexcept;
    template <typename Buffers, typename Handler>
    void async_read_some(const Buffers& buffers, Handler handler) {
        read_some(
            *boost::asio::buffer_sequence_begin(buffers),
            [shared = std::make_shared<Handler>(std::move(handler))](
                boost::system::error_code error, std::size_t bytes) { (*shared)(error, bytes); });
    }

 private:
    struct Layers;

    void read_some(boost::asio::mutable_buffer buffer, Done done);

    std::unique_ptr<Layers> layers_;
};

}  // namespace inquest::web
