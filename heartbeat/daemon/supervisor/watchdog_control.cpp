#include "heartbeat/daemon/supervisor/watchdog_control.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/supervisor/holder.hpp"
#include "heartbeat/watchdog/board.hpp"
#include "heartbeat/watchdog/device.hpp"
#include "heartbeat/watchdog/drivers.hpp"
#include "heartbeat/watchdog/trust.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

/// A refused watchdog may become available later, when its driver or its daemon starts.
constexpr Duration ask_again = 30s;
/// A dead holder that is not replaced within this time is reported, and tried again this often.
constexpr Duration holder_patience = 5s;

}  // namespace

/// Until a guard has connected in this boot, no guarded VM can have started: the hook refuses each
/// start without a guard. Afterwards only a guard knows what runs.
WatchdogControl::WatchdogControl(const Parts& parts)
    : supervisor_(parts.supervisor),
      journal_(parts.journal),
      run_(parts.run),
      lease_file_(parts.run, parts.identity),
      watchdog_mark_(parts.state / "watchdog.boot", parts.boot_id),
      guard_mark_(parts.state / "guard.boot", parts.boot_id),
      guard_was_here_(guard_mark_.is_set()),
      guests_(unreported()) {
    if (!guard_was_here_) files::write_private(run_ / wire::guard_idle_file, "");
    if (guard_mark_.repair())
        journal_.log(Level::warning, guard_mark_.file().string() +
                                         " was damaged: guarded VMs count as running until "
                                         "inquest-guardd reports");
    if (watchdog_mark_.repair())
        journal_.log(Level::warning, watchdog_mark_.file().string() +
                                         " was damaged: the watchdog counts as opened in this "
                                         "boot; reboot if it does not open");
}

void WatchdogControl::consider(const Node& node, const config::HostConfig& config, Armed armed,
                               Instant now) {
    // The holder stops feeding when it is called, so the call waits for the first wake.
    if (!std::exchange(has_called_, true)) call_holder();
    if (watchdog_ && now >= holder_due_) watch_holder(now);
    if (holder_.is_there()) return;
    const bool is_wanted = config.watchdog && armed == Armed::yes && !watchdog_ && !leaving_;
    if (!is_wanted && !watchdog_) error_.reset();
    if (!is_wanted || now < ask_at_ || disk_hangs_) return;
    // Without a lease the watchdog could not be fed, and would reset the node.
    if (node.lease().remaining(node.latest_reading()) <= Duration::zero()) return;
    ask_at_ = now + ask_again;
    if (!supervisor_.is_there()) {
        error_ = "there is no keeper to hold it: start inquestd without --no-keeper";
        return;
    }
    wire::OpenWatchdog order = watchdog::order_for(*config.watchdog, config.cluster.timing);
    order.mark = watchdog_mark_.file().string();
    order.boot_id = watchdog_mark_.boot_id();
    if (!supervisor_.ask(order)) error_ = "the keeper does not answer";
}

void WatchdogControl::call_holder() {
    holder_ = SupervisorLine(service::connected_socket(run_ / holder_socket));
}

void WatchdogControl::watch_holder(Instant now) {
    if (holder_died_at_ && holder_.take()) {
        holder_died_at_.reset();
        holder_error_.reset();
        journal_.log(Level::notice, "a new inquest-holder keeps the watchdog open");
    }
    if (holder_.has_ended()) {
        if (!holder_died_at_) {
            holder_died_at_ = now;
            journal_.log(Level::warning, "inquest-holder has died: starting another");
        }
        replace_holder();
    }
    const bool is_overdue = holder_died_at_ && now - *holder_died_at_ >= holder_patience;
    if (is_overdue)
        holder_error_ =
            "inquest-holder has died, and inquest-keeper has not replaced it, so a restart of "
            "inquestd would reset this machine";
    holder_due_ = now + (is_overdue ? holder_patience : Duration(1s));
}

/// The keeper confirms on the new socket. If it fails, that socket closes as the old one did.
void WatchdogControl::replace_holder() {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) != 0)
        return;
    Descriptor own_end(ends[0]);
    const Descriptor other_end(ends[1]);
    const wire::HoldWatchdog order{opened_, watchdog_mark_.file().string(),
                                   watchdog_mark_.boot_id()};
    if (supervisor_.ask(order, std::array{fd_.get(), other_end.get()}))
        holder_ = SupervisorLine(std::move(own_end));
}

void WatchdogControl::receive_from_keeper() {
    while (const auto reply = supervisor_.take()) {
        const auto* refused = std::get_if<wire::WatchdogRefused>(&reply->told);
        if (refused == nullptr) {
            // If this daemon is shutting down, the holder disarms by itself.
            if (!leaving_) call_holder();
        } else if (std::exchange(error_, refused->why) != refused->why) {
            journal_.log(Level::error, "no watchdog, so no guarded VM: " + refused->why);
        }
    }
}

std::optional<WatchdogOpened> WatchdogControl::take_opened() {
    if (watchdog_ || !holder_.is_there()) return std::nullopt;
    auto reply = holder_.take();
    if (!reply && holder_.has_ended()) holder_ = SupervisorLine(Descriptor());
    if (!reply) return std::nullopt;
    if (!reply->fd.is_open()) {
        error_ = "the holder could not hand it over: too many files are open";
        return std::nullopt;
    }
    fd_ = std::move(reply->fd);
    // watchdog-mux must not block this thread.
    ::fcntl(fd_.get(), F_SETFL, ::fcntl(fd_.get(), F_GETFL) | O_NONBLOCK);
    accept(std::get<wire::WatchdogIsOpen>(reply->told));
    return WatchdogOpened{watchdog::feed_interval_of(opened_), watchdog_->reset_within};
}

/// The terms follow from how the device was opened, whatever the configuration says now.
void WatchdogControl::accept(const wire::WatchdogIsOpen& open) {
    opened_ = open;
    if (open.identity == watchdog::ipmi_identity && !feeder_) start_feeder();
    watchdog_ = Watchdog{.kind = open.kind,
                         .reset_within = watchdog::promised_reset(open, watchdog::driver_of_mux())};
    device_ = fmt::format("{}, {}", open.identity, text(open.timeout));
    error_.reset();
    journal_.log(Level::notice,
                 fmt::format("the watchdog is open ({}): without a lease this machine "
                             "is reset within {}",
                             device_, text(watchdog_->reset_within)));
    judge_trust();
}

void WatchdogControl::judge_trust() {
    doubt_ = watchdog::doubt_about(opened_.kind);
    const bool is_trusted =
        !doubt_ || watchdog::overrules_doubt(opened_.trusted_because, cluster_level_);
    watchdog_->trusted = is_trusted ? Trusted::yes : Trusted::no;
    if (doubt_)
        journal_.log(Level::warning,
                     fmt::format("{}: {}", *doubt_,
                                 is_trusted ? "trusted because: " + opened_.trusted_because
                                            : "its reset does not count as fencing"));
    if (doubt_ && is_trusted) *doubt_ += "; trusted because: " + opened_.trusted_because;
}

bool WatchdogControl::follow_level(inquest::Level level) {
    if (level <= cluster_level_) return false;
    cluster_level_ = level;
    if (!watchdog_ || opened_.trusted_because != watchdog::former_default_reason) return false;
    judge_trust();
    return true;
}

std::optional<Watchdog> WatchdogControl::terms_for_vms(const AgreedMember& self) const {
    if (!watchdog_ || !self.self_fencing) return watchdog_;
    Watchdog open = *watchdog_;
    // Level 5 ends this trust within a boot, and no guest must stop until that is committed.
    if (opened_.trusted_because == watchdog::former_default_reason)
        open.trusted = self.self_fencing->watchdog.trusted;
    return open;
}

void WatchdogControl::start_feeder() {
    auto started = watchdog::Feeder::start(fd_.get());
    if (started)
        feeder_.emplace(std::move(*started));
    else
        journal_.log(
            Level::warning,
            fmt::format(
                "cannot start a thread for the watchdog ({}): a slow BMC will delay heartbeats",
                started.error().message()));
}

/// Feeds, and returns an errno or 0.
int WatchdogControl::feed_error() {
    if (feeder_) return feeder_->feed();
    return watchdog::feed_watchdog(fd_.get()) ? 0 : errno;
}

void WatchdogControl::feed() {
    const int error = feed_error();
    if (error != 0 && feed_errno_ == 0)
        journal_.log(
            Level::error,
            fmt::format(
                "cannot feed the watchdog ({}): this machine will be reset if this persists",
                std::strerror(error)));
    feed_errno_ = error;
}

std::optional<std::string> WatchdogControl::feed_failure() const {
    if (!watchdog_ || feed_errno_ == 0) return std::nullopt;
    return std::strerror(feed_errno_);
}

/// The mark must be durable before the guard is trusted, so the first report of a boot waits for
/// the disk.
tl::expected<void, std::string> WatchdogControl::take_guard_report(RunningVms guests) {
    if (guests == RunningVms::some && guests_ != guests)
        files::remove_own_file(run_ / wire::guard_idle_file);
    if (!guard_was_here_) {
        if (auto problem =
                disk_hangs_ ? Error{"the state disk does not answer"} : guard_mark_.set()) {
            // Without the mark the guard gets no DesiredState and starts no VM: an idle host stays
            // idle.
            const bool is_idle = guests == RunningVms::none ||
                                 (guests == RunningVms::unknown && is_marked_idle(run_));
            guests_ = is_idle ? RunningVms::none : RunningVms::unknown;
            return tl::unexpected(problem->message);
        }
        // The guard may start VMs from here on.
        files::remove_own_file(run_ / wire::guard_idle_file);
        guard_was_here_ = true;
    }
    guests_ = guests == RunningVms::unknown ? unreported() : guests;
    return {};
}

RunningVms WatchdogControl::unreported() const {
    return !guard_was_here_ || is_marked_idle(run_) ? RunningVms::none : RunningVms::unknown;
}

void WatchdogControl::leave(bool may_start, Duration lease_left) {
    leaving_ = true;
    if (!watchdog_) {
        holder_ = SupervisorLine(Descriptor());
        return;
    }
    if (!may_start && (unreported() == RunningVms::none || guests_ == RunningVms::none))
        return close();
    if (feeder_) feeder_->settle(opened_.timeout);
    if (holder_.has_ended()) replace_holder();
    if (!lease_file_.is_enforced())
        return journal_.log(Level::notice,
                            "guarded VMs keep running: the cluster is disarmed, so inquest-holder "
                            "feeds the watchdog");
    journal_.log(
        Level::warning,
        fmt::format("guarded VMs may run here (guests: {}): the watchdog stays armed; they end "
                    "with the lease, in {}, unless inquestd is back by then",
                    word(guests_), format_duration(lease_left)));
}

void WatchdogControl::finish_unguard() {
    // Only the last close disarms a device, and it must be the holder's. leave() has waited for the
    // feeder; if that is still busy, its thread is writing to this device.
    if (feeder_ && feeder_->settle(Duration::zero())) feeder_.reset();
    if (!feeder_) fd_.close();
    holder_ = SupervisorLine(Descriptor());
}

void WatchdogControl::close() {
    if (feeder_ && !feeder_->settle(opened_.timeout))
        journal_.log(Level::error, "the BMC does not answer: its watchdog may reset this machine");
    feeder_.reset();
    // systemd may stop watchdog-mux next, so the daemon waits until the holder has disarmed.
    if (!holder_.ask(wire::CloseWatchdog{}) || !holder_.has_ended(opened_.timeout / 2)) {
        watchdog::close_watchdog(fd_);
        watchdog_mark_.clear();
    }
    fd_.close();
    watchdog_.reset();
    device_.clear();
    holder_error_.reset();
}

}  // namespace inquest::daemon
