#include "fence/run.hpp"

#include "fence/order_socket.hpp"
#include "fence/orders.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <systemd/sd-daemon.h>

#include <csignal>
#include <optional>
#include <string>
#include <sys/prctl.h>
#include <sys/resource.h>

namespace inquest::fence {
namespace {

constexpr const char* program = "inquest-fenced";

void say(const std::string& text) { service::log_line(program, text); }

/// Passwords pass through here: no core file, and nobody reads this memory.
void keep_to_ourselves() {
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    ::prctl(PR_SET_DUMPABLE, 0);
}

class Daemon {
 public:
    explicit Daemon(const Folders& folders)
        : lock_(folders.run / "fenced.lock", program),
          orders_(io_, {.agents = folders.agents,
                        .etc = folders.etc,
                        .answer =
                            [this](Orders::Owner owner, const wire::AgentReport& answer) {
                                socket_->answer(owner, answer);
                            },
                        .log = say}),
          stop_(io_, SIGTERM, SIGINT) {
        socket_.emplace(
            io_, folders.run / "fenced.sock",
            OrderSocket::Hearers{
                .order = [this](
                             OrderSocket::Client client,
                             const wire::AgentJob& order) { return orders_.take(client, order); },
                .left = [this](OrderSocket::Client client) { orders_.owner_left(client); },
                .log = say});
        stop_.async_wait([this](boost::system::error_code error, int) {
            if (!error) io_.stop();
        });
    }

    /// With the end of this object everything that runs is killed.
    void serve() {
        say("fenced=ready");
        ::sd_notify(0, "READY=1");
        io_.run();
        ::sd_notify(0, "STOPPING=1");
        say("fenced=stopped");
    }

 private:
    service::InstanceLock lock_;
    boost::asio::io_context io_;
    std::optional<OrderSocket> socket_;
    Orders orders_;
    boost::asio::signal_set stop_;
};

}  // namespace

int run(const Folders& folders) {
    keep_to_ourselves();
    // A reader of the log that goes away, or a terminal that hangs up, is no reason to stop.
    for (const int signal : {SIGPIPE, SIGHUP}) ::signal(signal, SIG_IGN);
    // Orphans of an agent become our children, so that they can be found and ended.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    Daemon(folders).serve();
    return 0;
}

}  // namespace inquest::fence
