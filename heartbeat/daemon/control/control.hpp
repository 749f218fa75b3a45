// The control sockets, on which `inquest` queries the daemon. SOCK_SEQPACKET, one JSON object per
// message.
//
// They run on the event loop, so everything is bounded: the clients, the length of a request, the
// replies between two heartbeats, and the messages queued for a slow reader. A client that does not
// read is disconnected. Long replies are built on another thread. The caller must call
// serve_waiting() after each heartbeat.
//
// The read-only socket gets about half of the loop's time at most. The kernel kills a real-time
// thread that never sleeps, and any user could otherwise keep this one busy.
#pragma once

#include "heartbeat/base/service/acceptor.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/daemon/events/event_log_thread.hpp"
#include "heartbeat/daemon/host/reply.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <sys/socket.h>
#include <sys/types.h>
#include <vector>

namespace inquest::daemon {

class Control {
 public:
    using Callers = service::Callers;
    static constexpr std::ptrdiff_t clients_max = 16;    ///< of one user on the read-only socket
    static constexpr std::ptrdiff_t readers_max = 128;   ///< on each socket
    static constexpr std::ptrdiff_t followers_max = 96;  ///< of those, so that commands find room
    static constexpr std::size_t outbox_max = 16384;     ///< messages for one client

    struct Answers {
        /// The one reply to a request that is not `events`.
        std::function<Reply(const wire::Request&)> reply;
        /// Asks for events; they come through page(). False: not now.
        std::function<bool(const Question&)> query_event_log;
        /// The wall-clock time that long ago.
        std::function<Wall(Duration)> wall_before;
        /// Is there time for an answer before the next beat is due?
        std::function<bool()> has_time;
    };

    Control(boost::asio::io_context& io, Answers answers);
    Control(const Control&) = delete;
    Control& operator=(const Control&) = delete;

    /// Listens on another socket. Callers other than root get read-only access. Throws Failure if
    /// the socket cannot be created. The caller holds the instance lock, so an existing file is
    /// stale.
    void open(std::filesystem::path socket, Callers callers);

    /// Sends the event to every client that follows the events.
    void report(const std::string& event);
    /// The event log's answer. The next page is requested when the client has read this one.
    void page(Reader reader, Page page);
    bool has_followers() const;
    /// Answers one request that waited for time: once after each beat.
    /// False: no client waits.
    bool serve_waiting();
    /// Runs `work` on the thread of the long replies, and then `done` on the event loop.
    void run_apart(std::function<void()> work, std::function<void()> done);

 private:
    struct Client;
    using Handle = std::shared_ptr<Client>;

    void welcome(Descriptor fd, Callers callers);
    bool make_room(Callers callers, const ucred& peer);
    bool must_rest(const Client& client) const;
    void charge(Callers callers, Instant begin);
    void end_rest();
    void listen_to(const Handle& client);
    void serve(const Handle& client);
    void answer(const Handle& client, const std::string& text);
    void write_apart(const Handle& client, LongReply reply);
    void begin_reading(const Handle& client, const wire::Request& request);
    void query_event_log(const Handle& client, const Question& question);
    void end_reading(const Handle& client);
    void post(const Handle& client, std::string message);
    void flush(const Handle& client);
    void part(const Handle& client);

    boost::asio::io_context& io_;
    Answers answers_;
    std::map<Callers, std::unique_ptr<service::Acceptor>> acceptors_;
    std::vector<Handle> clients_;  ///< the one that was served last is last
    std::map<Reader, uid_t>
        questions_;      ///< in the event log's queue, also of clients that have gone
    Duration worked_{};  ///< for the read-only socket, since its last rest
    bool is_resting_ = false;
    boost::asio::steady_timer rest_timer_{io_};
    Reader last_reader_ = 0;
    boost::asio::thread_pool writer_{1};
};

}  // namespace inquest::daemon
