#include "heartbeat/daemon/supervisor/supervisor.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/base/shortage.hpp"
#include "heartbeat/daemon/host/boot_mark.hpp"
#include "heartbeat/daemon/host/privileges.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/supervisor/holder.hpp"
#include "heartbeat/daemon/supervisor/supervisor_line.hpp"
#include "heartbeat/paths/socket_path.hpp"
#include "heartbeat/watchdog/device.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/beat_handover.hpp"
#include "heartbeat/wire/local/watchdog_line.hpp"

#include <fmt/format.h>
#include <tl/expected.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <poll.h>
#include <string>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// The kernel keeps 15 letters. Whoever looks for inquestd finds the daemon.
constexpr const char* supervisor_name = "inquest-keeper";
constexpr const char* daemon_name = "inquestd";

/// A daemon that dies and is not excused is started again after this: it may die at once.
constexpr Duration restart_backoff = 1s;

/// One path of the daemon that was, spoken on from a port of its own: the daemon's own port stays
/// free for the next one.
struct Way {
    PathId path;
    paths::SocketPath socket;
    std::vector<paths::Endpoint> peers;
};

class Supervisor {
 public:
    Supervisor(const DaemonMain& daemon, std::filesystem::path run);

    int run();

 private:
    // Each returns an exit code where this process, or in start() the child, is to end with it.
    std::optional<int> start();
    std::optional<int> hear_signals();
    std::optional<int> pass_on(int signal);
    std::optional<int> has_ended(int status);

    int be_the_daemon(pid_t supervisor, Descriptor line);
    void wait_for_something() const;
    void hear_daemon();
    void take(wire::BeatHandoverMessage& handover_message);
    wire::WatchdogReply open_watchdog(const wire::OpenWatchdog& order);
    void replace_holder(const wire::HoldWatchdog& order, std::vector<Descriptor>& handed);
    tl::expected<void, std::string> start_holder(watchdog::WatchdogDevice& device,
                                                 const BootMark& mark, Descriptor& daemon);
    void speak();
    void send(const Beat& beat);
    void log(const std::string& text) const;

    const DaemonMain& daemon_;
    std::filesystem::path run_;
    sigset_t mask_before_{};
    Descriptor signals_;
    Descriptor line_;
    pid_t child_ = 0;
    Instant start_at_ = never;  ///< when the daemon is started again
    bool ending_ = false;       ///< this process was told to stop
    bool aborted_ = false;      ///< by systemd, which has waited for a sign of life in vain
    bool has_spoken_ = false;   ///< some daemon has come so far as to leave a last will
    SupervisorBeats supervisor_;
    std::optional<wire::Keyring> keyring_;
    std::vector<Way> ways_;
    std::array<std::byte, wire::beat_bytes_max> bytes_{};
};

Supervisor::Supervisor(const DaemonMain& daemon, std::filesystem::path run)
    : daemon_(daemon), run_(std::move(run)) {
    sigset_t mask;
    ::sigemptyset(&mask);
    for (const int signal : {SIGCHLD, SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGABRT})
        ::sigaddset(&mask, signal);
    ::sigprocmask(SIG_BLOCK, &mask, &mask_before_);
    // A reader of the log that goes away is no reason to stop.
    ::signal(SIGPIPE, SIG_IGN);
    signals_ = Descriptor(::signalfd(-1, &mask, SFD_NONBLOCK | SFD_CLOEXEC));
    if (!signals_.is_open())
        throw service::Failure(fmt::format("signalfd: {}", std::strerror(errno)));
    ::prctl(PR_SET_NAME, supervisor_name);
    // systemd's watchdog takes signs of life from any process, unless it is told of one.
    ::unsetenv("WATCHDOG_PID");
    take_supervisor_privileges();
}

int Supervisor::run() {
    if (const auto code = start()) return *code;
    for (;;) {
        wait_for_something();
        hear_daemon();
        if (const auto code = hear_signals()) return *code;
        speak();
        if (child_ != 0 || read_clocks().now < start_at_) continue;
        if (const auto code = start()) return *code;
    }
}

// ---- The daemon ---------------------------------------------------------------------------------

std::optional<int> Supervisor::start() {
    start_at_ = read_clocks().now + restart_backoff;  // should it fail here
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0) {
        log(fmt::format("socketpair: {}: retrying", std::strerror(errno)));
        return std::nullopt;
    }
    line_ = Descriptor(ends[0]);
    Descriptor other_end(ends[1]);
    const pid_t supervisor = ::getpid();
    const pid_t child = ::fork();
    if (child == 0) return be_the_daemon(supervisor, std::move(other_end));
    if (child < 0)
        log(fmt::format("inquestd cannot be started: {}: retrying", std::strerror(errno)));
    else
        child_ = child;
    return std::nullopt;
}

/// Nothing of the supervisor's stays open or in force here.
int Supervisor::be_the_daemon(pid_t supervisor, Descriptor line) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != supervisor) ::_exit(1);
    ::prctl(PR_SET_NAME, daemon_name);
    signals_.close();
    line_.close();
    ways_.clear();
    keyring_.reset();
    ::sigprocmask(SIG_SETMASK, &mask_before_, nullptr);
    return daemon_(std::move(line));
}

void Supervisor::hear_daemon() {
    static std::array<std::byte, wire::beat_handover_bytes_max> bytes;
    for (;;) {
        std::vector<Descriptor> handed;
        const std::size_t length = receive_with_descriptors(line_.get(), bytes, handed);
        if (length == 0) break;
        if (length == 1 && bytes[0] == wire::exit_notice) {
            supervisor_.daemon_died(read_clocks().now);
            speak();
            continue;
        }
        const auto message = std::span(bytes).first(length);
        if (const auto order = wire::decode_watchdog_order(message)) {
            if (const auto* open = std::get_if<wire::OpenWatchdog>(&*order))
                service::send(line_.get(), wire::encode(open_watchdog(*open)));
            else if (const auto* hold = std::get_if<wire::HoldWatchdog>(&*order))
                replace_holder(*hold, handed);
            continue;
        }
        auto read = wire::decode_beat_handover(message);
        if (!read) {
            log("inquestd left an invalid last will: sending no heartbeats on its behalf");
            supervisor_.on_daemon_alive(std::nullopt);
        } else if (!*read) {
            supervisor_.on_daemon_alive(std::nullopt);
        } else {
            take(**read);
        }
        std::fill_n(bytes.begin(), length, std::byte{});
    }
}

void Supervisor::take(wire::BeatHandoverMessage& handover_message) {
    has_spoken_ = true;
    keyring_.emplace(handover_message.cluster);
    static_cast<void>(keyring_->add(handover_message.key_id, handover_message.key));
    wire::wipe(handover_message);
    ways_.clear();
    for (const wire::BeatHandoverMessage::Way& left : handover_message.ways) {
        Way& way = ways_.emplace_back(
            Way{left.path, paths::SocketPath({left.interface, left.address, 0}), {}});
        for (const std::string& peer : left.peers) {
            if (const auto endpoint = paths::Endpoint::parse(peer, left.port))
                way.peers.push_back(*endpoint);
        }
    }
    supervisor_.on_daemon_alive(handover_message.beat_state);
}

// ---- The watchdog -------------------------------------------------------------------------------

/// Where a holder has died with it open, opening it again would be a feed without a lease.
wire::WatchdogReply Supervisor::open_watchdog(const wire::OpenWatchdog& order) {
    const BootMark mark(order.mark, order.boot_id);
    if (mark.is_set())
        return wire::WatchdogRefused{
            "it was opened before in this boot, and its holder has died: reboot"};
    if (const auto problem = mark.set()) return wire::WatchdogRefused{problem->message};
    auto opened = watchdog::open_watchdog(order);
    Descriptor no_daemon;
    const auto started =
        opened ? start_holder(*opened, mark, no_daemon) : tl::unexpected(opened.error());
    if (started) return opened->told;
    if (opened) watchdog::close_watchdog(opened->fd);
    ::unlink((run_ / holder_socket).c_str());
    mark.clear();
    return wire::WatchdogRefused{started.error()};
}

/// The device stays open throughout, so this is no feed. The new holder begins connected to the
/// daemon: it neither feeds nor disarms behind the daemon's back.
void Supervisor::replace_holder(const wire::HoldWatchdog& order, std::vector<Descriptor>& handed) {
    if (handed.size() != 2) return log("cannot replace inquest-holder: too many files are open");
    watchdog::WatchdogDevice device{std::move(handed[0]), order.open};
    const auto started = start_holder(device, {order.mark, order.boot_id}, handed[1]);
    if (started)
        service::send(handed[1].get(), wire::encode(wire::WatchdogReply(order.open)));
    else
        log("cannot replace inquest-holder: " + started.error());
}

/// The holder keeps nothing of the supervisor but its blocked signals.
tl::expected<void, std::string> Supervisor::start_holder(watchdog::WatchdogDevice& device,
                                                         const BootMark& mark, Descriptor& daemon) {
    Descriptor listening;
    try {
        listening = service::listening_socket(run_ / holder_socket, daemon_name);
    } catch (const service::Failure& failure) {
        return tl::unexpected(failure.what());
    }
    const pid_t holder = ::fork();
    if (holder < 0) return tl::unexpected(fmt::format("fork: {}", std::strerror(errno)));
    if (holder > 0) return {};
    ::setsid();
    ::prctl(PR_SET_NAME, holder_name);
    line_.close();
    ways_.clear();
    keyring_.reset();
    take_supervisor_privileges();
    hold({std::move(device), mark, run_, std::move(listening), std::move(signals_),
          std::move(daemon)});
    ::_exit(0);
}

std::optional<int> Supervisor::has_ended(int status) {
    child_ = 0;
    const Instant now = read_clocks().now;
    if (WIFEXITED(status)) {
        const int code = WEXITSTATUS(status);
        const bool is_held = ::access((run_ / holder_socket).c_str(), F_OK) == 0;
        if (ending_ || code == 0 || !has_spoken_ || !is_held) return code;
        // The holder feeds only until the lease ends.
        start_at_ = now + restart_backoff;
        log(fmt::format("inquestd exited with {}: restarting it because the watchdog is open",
                        code));
        return std::nullopt;
    }
    const std::string how = fmt::format("inquestd was killed by signal {} ({})", WTERMSIG(status),
                                        ::strsignal(WTERMSIG(status)));
    if (ending_) {
        log(how);
        return aborted_ ? 1 : 0;
    }
    if (!has_spoken_) {
        log(how + " during startup: not restarting it");
        return 1;
    }
    // What it left on the line before it died is read by now.
    supervisor_.daemon_died(now);
    start_at_ = supervisor_.speaks() ? now : now + restart_backoff;
    speak();
    log(how + (supervisor_.speaks()
                   ? ": restarting it; inquest-keeper sends heartbeats meanwhile"
                   : ": restarting it in a second; no heartbeats are sent meanwhile"));
    return std::nullopt;
}

// ---- Others -------------------------------------------------------------------------------------

void Supervisor::wait_for_something() const {
    const Instant due = std::min(supervisor_.next_deadline(), child_ == 0 ? start_at_ : never);
    timespec left{};
    if (due != never) {
        const Duration wait = std::max(due - read_clocks().now, Duration::zero());
        const auto whole = std::chrono::floor<std::chrono::seconds>(wait);
        left.tv_sec = whole.count();
        left.tv_nsec = (wait - whole).count();
    }
    // The line of a daemon that is dead is readable for ever.
    std::array<pollfd, 2> watched{pollfd{signals_.get(), POLLIN, 0},
                                  pollfd{child_ == 0 ? -1 : line_.get(), POLLIN, 0}};
    paced(::ppoll(watched.data(), watched.size(), due == never ? nullptr : &left, nullptr));
    // Both ends of a dying daemon's line close a moment before its death is told.
    if ((watched[1].revents & POLLHUP) != 0) ::poll(watched.data(), 1, 5);
}

std::optional<int> Supervisor::hear_signals() {
    signalfd_siginfo told{};
    while (::read(signals_.get(), &told, sizeof told) == sizeof told) {
        if (const auto code = pass_on(static_cast<int>(told.ssi_signo))) return code;
    }
    return std::nullopt;
}

std::optional<int> Supervisor::pass_on(int signal) {
    if (signal == SIGCHLD) {
        int status = 0;
        pid_t ended = 0;
        // Its other children are holders.
        while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0 && ended != child_) continue;
        if (ended <= 0) return std::nullopt;
        hear_daemon();
        return has_ended(status);
    }
    aborted_ = aborted_ || signal == SIGABRT;
    ending_ = ending_ || signal != SIGHUP;
    if (child_ != 0)
        ::kill(child_, signal);
    else if (ending_)
        return aborted_ ? 1 : 0;
    return std::nullopt;
}

void Supervisor::speak() {
    Actions actions;
    supervisor_.step(read_clocks().now, actions);
    for (const Action& action : actions) send(std::get<SendBeat>(action).beat);
    if (supervisor_.speaks()) return;
    for (Way& way : ways_) way.socket.close();
}

void Supervisor::send(const Beat& beat) {
    const auto way = std::find_if(ways_.begin(), ways_.end(),
                                  [&](const Way& known) { return known.path == beat.path; });
    if (way == ways_.end() || !keyring_) return;
    // The daemon has named the interface, because asking the kernel could wait for a hung driver.
    // If it has been renamed since, the routes choose one.
    const Instant now = read_clocks().now;
    paths::SocketPath& socket = way->socket;
    if (!socket.is_open() && !socket.open_on({socket.options().interface}, now) &&
        !socket.open_on({}, now))
        return;
    const std::size_t size = wire::encode(beat, *keyring_, bytes_);
    socket.send(std::span(bytes_).first(size), way->peers);
}

/// Rather nothing than to wait for whoever reads the log.
void Supervisor::log(const std::string& text) const {
    pollfd output{STDERR_FILENO, POLLOUT, 0};
    if (::poll(&output, 1, 0) != 1 || (output.revents & POLLOUT) == 0) return;
    const Clocks clocks = read_clocks();
    const bool to_journald = ::getenv("JOURNAL_STREAM") != nullptr;
    const std::string line =
        to_journald ? fmt::format("<4>keeper: {}\n", text)
                    : fmt::format("{} inquestd: keeper: {}\n", wall_time(clocks.now, clocks), text);
    static_cast<void>(!::write(STDERR_FILENO, line.data(), line.size()));
}

}  // namespace

int keep(const std::filesystem::path& run, const DaemonMain& daemon) {
    return Supervisor(daemon, run).run();
}

}  // namespace inquest::daemon
