#include "heartbeat/daemon/control/control.hpp"

#include "heartbeat/wire/local/reply_pieces.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <cerrno>
#include <map>
#include <optional>
#include <sys/socket.h>
#include <utility>

namespace inquest::daemon {
namespace {

namespace asio = boost::asio;

/// The kernel doubles it.
constexpr int send_buffer_bytes = wire::whole_reply_bytes_max;

/// The agreed settings are those of cluster.toml, which every user can read.
bool is_open_to_all(wire::Verb verb) {
    return wire::is_read_only(verb) || verb == wire::Verb::doctor || verb == wire::Verb::state_text;
}

}  // namespace

struct Control::Client {
    Client(asio::io_context& io, int fd, Callers who, uid_t uid)
        : socket(io, fd), callers(who), user(uid) {}

    asio::posix::stream_descriptor socket;
    Callers callers;
    uid_t user;
    std::deque<std::string> outbox;
    Reader reader = 0;             ///< not 0: reads in the event log
    std::optional<Bookmark> rest;  ///< and goes on here when the outbox is empty
    std::deque<std::string> held;  ///< new events, held for a follower meanwhile
    bool waiting = false;          ///< has sent a request, and waits for time to serve it
    bool answering = false;        ///< its reply is being built; it is not read meanwhile
    bool following = false;
    bool writing = false;  ///< waits until the socket takes more
    bool gone = false;
};

Control::Control(asio::io_context& io, Answers answers) : io_(io), answers_(std::move(answers)) {}

void Control::open(std::filesystem::path socket, Callers callers) {
    acceptors_.push_back(std::make_unique<service::Acceptor>(
        io_, std::move(socket), "inquestd",
        [this, callers](Descriptor fd) { welcome(std::move(fd), callers); }, callers));
}

void Control::welcome(Descriptor fd, Callers callers) {
    ucred peer{};
    socklen_t length = sizeof peer;
    if (::getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0) return;
    if (!make_room(callers, peer.uid)) return;
    service::enlarge_send_buffer(fd.get(), send_buffer_bytes);
    clients_.push_back(std::make_shared<Client>(io_, fd.release(), callers, peer.uid));
    listen_to(clients_.back());
}

/// On a full socket, the user with the most clients loses the oldest one.
bool Control::make_room(Callers callers, uid_t user) {
    std::map<uid_t, std::ptrdiff_t> counts;
    std::vector<Handle> alike;
    for (const Handle& client : clients_) {
        if (client->callers != callers) continue;
        ++counts[client->user];
        alike.push_back(client);
    }
    if (counts[user] >= clients_max) return false;
    if (std::ssize(alike) >= readers_max)
        part(*std::ranges::max_element(alike, {},
                                       [&](const Handle& one) { return counts[one->user]; }));
    return true;
}

void Control::listen_to(const Handle& client) {
    client->socket.async_wait(asio::posix::descriptor_base::wait_read,
                              [this, client](boost::system::error_code error) {
                                  if (error || client->gone) return;
                                  client->waiting = true;
                                  if (answers_.has_time()) serve(client);
                              });
}

bool Control::serve_waiting() {
    for (const Handle& client : clients_) {
        if (!client->waiting) continue;
        serve(Handle(client));
        return true;
    }
    return false;
}

/// Reads one request and answers it. Drops a client that has hung up or sends garbage.
void Control::serve(const Handle& client) {
    client->waiting = false;
    std::string text;
    const service::Received received =
        service::receive_up_to(client->socket.native_handle(), text, wire::request_bytes_max + 1);
    if (received != service::Received::nothing_yet) {
        if (received != service::Received::message) return part(client);
        // Otherwise any user could fill the daemon's memory with unread replies.
        if (client->callers != Callers::root && client->writing) return part(client);
        answer(client, text);
    }
    if (!client->gone && !client->answering) listen_to(client);
}

void Control::answer(const Handle& client, const std::string& text) {
    const auto request = wire::parse_request(text);
    if (!request) {
        return post(client, wire::to_text(wire::ErrorReply{request.error(), wire::Exit::usage}));
    }
    if (client->callers != Callers::root && !is_open_to_all(request->verb)) {
        return post(client, wire::to_text(wire::ErrorReply{
                                {"request refused", "this socket is read-only", "run this as root"},
                                wire::Exit::not_permitted}));
    }
    if (request->verb == wire::Verb::events) return begin_reading(client, *request);
    Reply reply = answers_.reply(*request);
    if (auto* ready = std::get_if<std::string>(&reply)) return post(client, std::move(*ready));
    write_apart(client, std::get<LongReply>(std::move(reply)));
}

/// The other thread only carries the client's handle. The event loop alone uses the client.
void Control::write_apart(const Handle& client, LongReply reply) {
    client->answering = true;
    asio::post(writer_, [this, client = client, write = std::move(reply)]() mutable {
        asio::post(io_,
                   [this, back = std::move(client), pieces = wire::pieces_of(write())]() mutable {
                       back->answering = false;
                       for (std::string& piece : pieces) post(back, std::move(piece));
                       if (!back->gone) listen_to(back);
                   });
    });
}

// ---- Events ------------------------------------------------------------------------------------

/// The event log supplies the events up to now. Later ones come through report().
void Control::begin_reading(const Handle& client, const wire::Request& request) {
    if (client->reader != 0) return part(client);
    client->reader = ++last_reader_;
    client->following = request.follow == wire::Follow::yes;
    Question question{.reader = client->reader, .since = {}, .rest = {}};
    if (request.since) question.since = answers_.wall_before(*request.since);
    query_event_log(client, question);
}

void Control::query_event_log(const Handle& client, const Question& question) {
    client->rest.reset();
    if (answers_.query_event_log(question)) return;
    post(client, wire::to_text(wire::ErrorReply{
                     {"events cannot be read now", "the disk is too slow", "try again later"},
                     wire::Exit::failed}));
    client->reader = 0;
    client->following = false;
}

void Control::page(Reader reader, Page page) {
    const auto found = std::find_if(clients_.begin(), clients_.end(),
                                    [&](const Handle& one) { return one->reader == reader; });
    if (found == clients_.end()) return;
    const Handle client = *found;
    client->rest = page.rest;
    for (std::string& event : page.events) client->outbox.push_back(std::move(event));
    if (page.error) {
        client->outbox.push_back(wire::to_text(wire::ErrorReply{
            {"not all events can be read", page.error->message, "ask again"}, wire::Exit::failed}));
    }
    if (!page.rest) return end_reading(client);
    if (!client->writing) flush(client);
}

void Control::end_reading(const Handle& client) {
    client->reader = 0;
    for (std::string& event : std::exchange(client->held, {})) {
        client->outbox.push_back(std::move(event));
    }
    if (!client->following) client->outbox.emplace_back(wire::end_of_events);
    if (!client->writing) flush(client);
}

void Control::report(const std::string& event) {
    const std::vector<Handle> all = clients_;
    for (const Handle& client : all) {
        if (!client->following) continue;
        if (client->reader == 0)
            post(client, event);
        else if (client->held.size() < outbox_max)
            client->held.push_back(event);
        else
            part(client);
    }
}

bool Control::has_followers() const {
    return std::any_of(clients_.begin(), clients_.end(),
                       [](const Handle& client) { return client->following; });
}

void Control::post(const Handle& client, std::string message) {
    if (client->gone) return;
    if (client->outbox.size() >= outbox_max) return part(client);
    client->outbox.push_back(std::move(message));
    if (!client->writing) flush(client);
}

void Control::flush(const Handle& client) {
    const service::Sent sent = service::flush(client->socket.native_handle(), client->outbox);
    client->writing = sent == service::Sent::no_room;
    if (sent == service::Sent::failed) return part(client);
    if (client->writing) {
        client->socket.async_wait(asio::posix::descriptor_base::wait_write,
                                  [this, client](boost::system::error_code error) {
                                      if (!error && !client->gone) flush(client);
                                  });
    } else if (client->rest) {
        query_event_log(client, {.reader = client->reader, .since = {}, .rest = client->rest});
    }
}

void Control::part(const Handle& client) {
    client->gone = true;
    boost::system::error_code ignored;
    client->socket.close(ignored);
    clients_.erase(std::remove(clients_.begin(), clients_.end(), client), clients_.end());
}

}  // namespace inquest::daemon
