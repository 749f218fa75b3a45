#include "heartbeat/daemon/control/control.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/fair_share.hpp"
#include "heartbeat/wire/local/reply_pieces.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <map>
#include <optional>
#include <sys/socket.h>
#include <utility>

namespace inquest::daemon {
namespace {

namespace asio = boost::asio;

/// The kernel doubles it.
constexpr int send_buffer_bytes = wire::whole_reply_bytes_max;

constexpr Duration work_between_rests = std::chrono::milliseconds(5);
/// Work is measured by the clock, so it includes any time in which the process stood still.
constexpr Duration longest_rest = std::chrono::milliseconds(50);

}  // namespace

struct Control::Client {
    Client(asio::io_context& io, int fd, Callers who, const ucred& peer)
        : socket(io, fd), callers(who), user(peer.uid), process(peer.pid) {}

    asio::posix::stream_descriptor socket;
    Callers callers;
    uid_t user;
    pid_t process;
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
    acceptors_[callers] = std::make_unique<service::Acceptor>(
        io_, std::move(socket), "inquestd",
        [this, callers](Descriptor fd) {
            const Instant begin = boot_now();
            welcome(std::move(fd), callers);
            charge(callers, begin);
        },
        callers);
}

void Control::welcome(Descriptor fd, Callers callers) {
    const ucred peer = service::peer_credentials(fd.get());
    if (!make_room(callers, peer)) return;
    service::enlarge_send_buffer(fd.get(), send_buffer_bytes);
    clients_.push_back(std::make_shared<Client>(io_, fd.release(), callers, peer));
    listen_to(clients_.back());
}

/// Users share a socket, and processes share their user's places. A client whose reply is being
/// built stays, so that the places also bound the writer's queue.
bool Control::make_room(Callers callers, const ucred& peer) {
    std::vector<Handle> rivals = clients_;
    std::erase_if(rivals, [&](const Handle& one) { return one->callers != callers; });
    const bool is_user_full = std::ranges::count(rivals, peer.uid, &Client::user) >=
                              (callers == Callers::root ? readers_max : clients_max);
    if (!is_user_full && std::ssize(rivals) < readers_max) return true;
    std::erase_if(rivals, [&](const Handle& one) {
        return one->answering || (is_user_full && one->user != peer.uid);
    });
    const auto loser = is_user_full ? service::over_fair_share(rivals, peer.pid, &Client::process)
                                    : service::over_fair_share(rivals, peer.uid, &Client::user);
    if (loser == rivals.end()) return false;
    part(*loser);
    return true;
}

bool Control::must_rest(const Client& client) const {
    return is_resting_ && client.callers != Callers::root;
}

/// Counts the time since `begin` as work for that socket.
void Control::charge(Callers callers, Instant begin) {
    if (callers == Callers::root) return;
    worked_ += boot_now() - begin;
    if (is_resting_ || worked_ < work_between_rests) return;
    is_resting_ = true;
    const Duration rest = std::min(std::exchange(worked_, {}), longest_rest);
    acceptors_.at(callers)->pause(rest);
    rest_timer_.expires_after(rest);
    rest_timer_.async_wait([this](boost::system::error_code error) {
        if (!error) end_rest();
    });
}

void Control::end_rest() {
    is_resting_ = false;
    for (const Handle& client : std::vector(clients_)) {
        if (client->rest && !client->writing) flush(client);
    }
    while (answers_.has_time() && serve_waiting()) continue;
}

void Control::listen_to(const Handle& client) {
    client->socket.async_wait(asio::posix::descriptor_base::wait_read,
                              [this, client](boost::system::error_code error) {
                                  if (error || client->gone) return;
                                  client->waiting = true;
                                  while (answers_.has_time() && serve_waiting()) continue;
                              });
}

bool Control::serve_waiting() {
    const auto next = std::ranges::find_if(
        clients_, [this](const Handle& one) { return one->waiting && !must_rest(*one); });
    if (next == clients_.end()) return false;
    std::rotate(next, next + 1, clients_.end());
    const Handle client = clients_.back();
    const Instant begin = boot_now();
    serve(client);
    charge(client->callers, begin);
    return true;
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
    if (client->callers != Callers::root && !wire::is_read_only(request->verb)) {
        return post(client, wire::to_text(wire::ErrorReply{
                                {"request refused", "this socket is read-only", "run this as root"},
                                wire::Exit::not_permitted}));
    }
    if (request->verb == wire::Verb::events) return begin_reading(client, *request);
    Reply reply = answers_.reply(*request);
    if (auto* ready = std::get_if<std::string>(&reply)) return post(client, std::move(*ready));
    write_apart(client, std::get<LongReply>(std::move(reply)));
}

void Control::run_apart(std::function<void()> work, std::function<void()> done) {
    asio::post(writer_, [this, first = std::move(work), then = std::move(done)]() mutable {
        first();
        asio::post(io_, std::move(then));
    });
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
    const auto follows = [&](const Handle& one) {
        return one->following && one->callers == client->callers;
    };
    if (request.follow == wire::Follow::yes &&
        std::ranges::count_if(clients_, follows) >= followers_max)
        return post(client, wire::to_text(wire::ErrorReply{
                                {"the events cannot be followed",
                                 std::to_string(followers_max) + " programs follow them already",
                                 "end those that you do not need: see `pgrep -af follow`"},
                                wire::Exit::failed}));
    client->reader = ++last_reader_;
    client->following = request.follow == wire::Follow::yes;
    Question question{.reader = client->reader, .since = {}, .rest = {}};
    if (request.since) question.since = answers_.wall_before(*request.since);
    query_event_log(client, question);
}

void Control::query_event_log(const Handle& client, const Question& question) {
    client->rest.reset();
    // New events use the same queue, and are lost if it is full.
    const auto is_own = [&](const auto& one) { return one.second == client->user; };
    const bool has_room = client->callers == Callers::root ||
                          (std::ssize(questions_) < 2 * readers_max &&
                           std::ranges::count_if(questions_, is_own) < clients_max);
    if (has_room && answers_.query_event_log(question)) {
        questions_[question.reader] = client->user;
        return;
    }
    post(client, wire::to_text(wire::ErrorReply{
                     {"events cannot be read now", "the disk is too slow", "try again later"},
                     wire::Exit::failed}));
    client->reader = 0;
    client->following = false;
}

void Control::page(Reader reader, Page page) {
    const Instant begin = boot_now();
    questions_.erase(reader);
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
    if (!page.rest)
        end_reading(client);
    else if (!client->writing)
        flush(client);
    charge(client->callers, begin);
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
    } else if (client->rest && !must_rest(*client)) {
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
