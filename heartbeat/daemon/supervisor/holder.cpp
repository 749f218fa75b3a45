#include "heartbeat/daemon/supervisor/holder.hpp"

#include "heartbeat/base/files/try_lock.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/shortage.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/supervisor/lease_file.hpp"
#include "heartbeat/daemon/supervisor/supervisor_line.hpp"
#include "heartbeat/watchdog/drivers.hpp"
#include "heartbeat/wire/bytes/digest.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {
namespace {

/// Without a daemon the holder looks at the lease and at the guard's mark this often.
constexpr int look_every_ms = 100;
/// With one it checks this often whether that daemon stands still.
constexpr int watch_every_ms = 250;
constexpr Duration missed_look = std::chrono::milliseconds(3 * watch_every_ms);

class Holder {
 public:
    explicit Holder(Holding holding)
        : held_(std::move(holding)),
          lease_(held_.run, wire::boot_tag(held_.mark.boot_id())),
          daemon_(std::move(held_.daemon)) {}

    void run() {
        while (held_.device.fd.is_open()) {
            const Descriptor& line = daemon_.is_open() ? daemon_ : held_.listening;
            std::array<pollfd, 2> watched{pollfd{line.get(), POLLIN, 0},
                                          pollfd{held_.signals.get(), POLLIN, 0}};
            paced(::poll(watched.data(), watched.size(),
                         daemon_.is_open() ? watch_every_ms : look_every_ms));
            if (machine_stops()) {
                if (is_marked_idle(held_.run)) disarm();
                return;
            }
            if (daemon_.is_open()) {
                cover_for_daemon();
                hear_daemon();
            } else {
                stand_in();
            }
        }
    }

 private:
    /// Only the first process ends the holder: after `pkill inquest` the machine would be reset.
    bool machine_stops() const {
        signalfd_siginfo told{};
        while (::read(held_.signals.get(), &told, sizeof told) == sizeof told) {
            if (told.ssi_signo == SIGTERM && told.ssi_pid == 1 && is_machine_stopping())
                return true;
        }
        return false;
    }

    /// `systemctl kill` comes from the first process too. Its last stage has another name. If the
    /// name cannot be read the holder stays, because its end would reset a machine with VMs.
    static bool is_machine_stopping() {
        std::string name;
        std::ifstream("/proc/1/comm") >> name;
        return !name.empty() && name != "systemd";
    }

    /// A daemon that stands still must not get a host reset that has no VM to stop. The lock keeps
    /// the reason true until the feed is done, so this feed is never a late one.
    void cover_for_daemon() {
        const Instant now = read_clocks().now;
        const Duration interval = watchdog::feed_interval_of(held_.device.told);
        const LeaseEnd last = lease_.last_lease();
        // Only time that this process has watched counts: the whole machine may have stood still.
        const bool has_watched = now - std::exchange(looked_at_, now) < missed_look;
        if (std::exchange(last_sign_, last.read.now) != last.read.now || !has_watched)
            still_since_ = now;
        if (now < feed_due_ || now - last.read.now < interval) return;
        const Descriptor idle = files::try_lock(held_.run / wire::guard_idle_file);
        const Descriptor lease = files::try_lock(held_.run / lease_file_name);
        const bool may_feed = (idle.is_open() && is_marked_idle(held_.run)) ||
                              (lease.is_open() && !lease_.is_enforced());
        if (!may_feed) return kill_daemon_if_hung(last);
        watchdog::feed_watchdog(held_.device.fd.get());
        feed_due_ = after(now, interval);
    }

    /// The holder may feed on a lease only when no daemon can, since the promised time of the reset
    /// allows for one late feed. So a hung daemon dies, and the host and its VMs live.
    void kill_daemon_if_hung(const LeaseEnd& last) {
        const Clocks clocks = read_clocks();
        const wire::WatchdogIsOpen& told = held_.device.told;
        const Duration hung_for = clocks.now - still_since_;
        // The last feed is at most a quarter of the timeout older, and two looks come on top.
        if (hung_for < std::max(told.behind, told.timeout) * 3 / 8) return;
        if (last.remaining(clocks.reading()) <= Duration::zero()) return;
        ucred peer{};
        socklen_t length = sizeof peer;
        if (::getsockopt(daemon_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0) return;
        if (peer.pid <= 1 || ::kill(peer.pid, SIGKILL) != 0) return;
        still_since_ = clocks.now;
        service::log_line(holder_name, "inquestd has hung for " + format_duration(hung_for) +
                                           ": killing it before the watchdog resets the host");
    }

    void hear_daemon() {
        wire::Bytes message;
        const auto received =
            service::receive_up_to(daemon_.get(), message, wire::watchdog_message_bytes_max);
        if (received == service::Received::end) daemon_.close();
        if (received != service::Received::message) return;
        const auto order = wire::decode_watchdog_order(message);
        if (order && std::holds_alternative<wire::CloseWatchdog>(*order)) disarm();
    }

    /// Its last feed is done before a daemon gets the descriptor: the promised time of the reset
    /// allows for one late feed, not for one of each process.
    void stand_in() {
        const Clocks clocks = read_clocks();
        const bool is_leased = lease_.last_lease().remaining(clocks.reading()) > Duration::zero();
        if (!is_leased && is_marked_idle(held_.run)) return disarm();
        const bool may_feed = is_leased || !lease_.is_enforced();
        if (may_feed && clocks.now >= feed_due_) {
            watchdog::feed_watchdog(held_.device.fd.get());
            feed_due_ = after(clocks.now, watchdog::feed_interval_of(held_.device.told));
        }
        Descriptor caller(paced(
            ::accept4(held_.listening.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)));
        if (caller.is_open() && service::is_trusted(caller.get()) &&
            hand_over(caller, held_.device.told, held_.device.fd))
            daemon_ = std::move(caller);
        still_since_ = clocks.now;
    }

    void disarm() {
        watchdog::close_watchdog(held_.device.fd);
        ::unlink((held_.run / holder_socket).c_str());
        held_.mark.clear();
    }

    Holding held_;
    LeaseReader lease_;
    Descriptor daemon_;
    Instant feed_due_{};
    Instant looked_at_{};
    Instant last_sign_{};    ///< when the daemon last wrote its lease, which it does at every wake
    Instant still_since_{};  ///< when the holder saw that
};

}  // namespace

void hold(Holding holding) { Holder(std::move(holding)).run(); }

bool is_marked_idle(const std::filesystem::path& run) {
    return ::access((run / wire::guard_idle_file).c_str(), F_OK) == 0;
}

}  // namespace inquest::daemon
