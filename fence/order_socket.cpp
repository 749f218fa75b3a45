#include "fence/order_socket.hpp"

#include "heartbeat/base/service/fair_share.hpp"
#include "heartbeat/base/service/local_socket.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <utility>
#include <variant>

namespace inquest::fence {

namespace asio = boost::asio;

struct OrderSocket::Connection {
    Connection(asio::io_context& io, int fd, Client is)
        : client(is), process(service::peer_credentials(fd).pid), socket(io, fd) {}

    Client client;
    pid_t process;
    asio::posix::stream_descriptor socket;
    std::deque<std::string> outbox;
    bool is_writing = false;  ///< waits until the socket takes more
    bool is_gone = false;
};

OrderSocket::OrderSocket(asio::io_context& io, std::filesystem::path path, Hearers hearers)
    : io_(io),
      hearers_(std::move(hearers)),
      acceptor_(io, std::move(path), "inquest-fenced",
                [this](Descriptor fd) { welcome(std::move(fd)); }) {}

void OrderSocket::welcome(Descriptor fd) {
    const bool allowed = service::is_trusted(fd.get());
    if (allowed && connections_.size() >= clients_max) {
        const auto loser = service::over_fair_share(
            connections_, service::peer_credentials(fd.get()).pid, &Connection::process);
        if (loser != connections_.end())
            part(Handle(*loser), "its process has the most connections");
    }
    if (!allowed || connections_.size() >= clients_max) {
        hearers_.log(fmt::format("client=refused why=\"{}\"",
                                 allowed ? "too many connections"
                                         : "the client is neither root nor this daemon's user"));
        return;
    }
    connections_.push_back(std::make_shared<Connection>(io_, fd.release(), ++last_));
    listen_to(Handle(connections_.back()));
}

void OrderSocket::listen_to(const Handle& connection) {
    connection->socket.async_wait(asio::posix::descriptor_base::wait_read,
                                  [this, connection](boost::system::error_code error) {
                                      if (!error && !connection->is_gone) hear(connection);
                                  });
}

/// Everything that has come is heard before anything is begun: after a pause of this process a
/// power-off and the word that takes it back wait here together, and by then its node may be well.
/// Nor is anything begun for a client that has gone meanwhile: another attempt will ask.
void OrderSocket::hear(const Handle& connection) {
    std::vector<wire::AgentJob> orders;
    std::string text;
    while (orders.size() < heard_at_once_max) {
        const service::Received received = service::receive_up_to(
            connection->socket.native_handle(), text, wire::fence_message_bytes_max);
        if (received == service::Received::nothing_yet) break;
        if (received == service::Received::end) return part(connection, "");
        if (received == service::Received::too_long)
            return part(connection, "a message is too long");
        auto order = wire::parse_agent_job(text);
        if (!order) return part(connection, "not an order: " + order.error());
        orders.push_back(std::move(*order));
    }
    carry_out(connection, std::move(orders));
    if (!connection->is_gone) listen_to(connection);
}

void OrderSocket::carry_out(const Handle& connection, std::vector<wire::AgentJob> orders) {
    for (auto order = orders.begin(); order != orders.end() && !connection->is_gone; ++order) {
        const wire::AgentJobId id = id_of(*order);
        const bool is_taken_back =
            !std::holds_alternative<wire::FenceGiveUp>(*order) &&
            std::any_of(order + 1, orders.end(), [&](const wire::AgentJob& later) {
                return std::holds_alternative<wire::FenceGiveUp>(later) && id_of(later) == id;
            });
        if (is_taken_back) {
            hearers_.log(fmt::format("order={} answer=failed why=\"cancelled before it started\"",
                                     id.value));
            answer(connection->client, {.id = id,
                                        .answer = wire::AgentOutcome::failed,
                                        .why = "cancelled before it started",
                                        .took = {},
                                        .steps = {}});
        } else if (!hearers_.order(connection->client, *order)) {
            return part(connection, "an order reuses the number of a running order");
        }
    }
}

void OrderSocket::answer(Client client, const wire::AgentReport& answer) {
    const auto found =
        std::find_if(connections_.begin(), connections_.end(),
                     [&](const Handle& connection) { return connection->client == client; });
    if (found == connections_.end()) return;
    const Handle connection = *found;
    if (connection->outbox.size() >= outbox_max)
        return part(connection, "it does not read its answers");
    connection->outbox.push_back(wire::to_text(answer));
    if (!connection->is_writing) flush(connection);
}

void OrderSocket::flush(const Handle& connection) {
    const service::Sent sent =
        service::flush(connection->socket.native_handle(), connection->outbox);
    connection->is_writing = sent == service::Sent::no_room;
    if (sent == service::Sent::failed) return part(connection, "");
    if (!connection->is_writing) return;
    connection->socket.async_wait(asio::posix::descriptor_base::wait_write,
                                  [this, connection](boost::system::error_code error) {
                                      if (!error && !connection->is_gone) flush(connection);
                                  });
}

void OrderSocket::part(const Handle& connection, const std::string& why) {
    if (std::exchange(connection->is_gone, true)) return;
    if (!why.empty()) hearers_.log(fmt::format("client=dismissed why=\"{}\"", why));
    boost::system::error_code ignored;
    connection->socket.close(ignored);
    std::erase(connections_, connection);
    hearers_.left(connection->client);
}

}  // namespace inquest::fence
