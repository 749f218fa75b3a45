#include "heartbeat/daemon/deciding.hpp"

#include "heartbeat/config/following.hpp"
#include "heartbeat/daemon/control/doctor_reply.hpp"
#include "heartbeat/daemon/control/explain_reply.hpp"
#include "heartbeat/daemon/control/health_reply.hpp"
#include "heartbeat/daemon/control/move_replies.hpp"
#include "heartbeat/daemon/control/paths_reply.hpp"
#include "heartbeat/daemon/control/status_reply.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/daemon/events/alert.hpp"
#include "heartbeat/daemon/events/run_file.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/network/leg_transition.hpp"
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/failure.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <systemd/sd-daemon.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <sys/timerfd.h>
#include <unistd.h>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;
namespace asio = boost::asio;

/// The deciding thread spends less than this on an answer in a cluster of 32 nodes.
constexpr Duration answer_time = 3ms;

/// Actions of one step seldom exceed this; beyond it the vector grows once and stays grown.
constexpr std::size_t actions_reserved = 64;

int boottime_timer() {
    const int fd = ::timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    if (fd < 0) throw service::Failure(fmt::format("timerfd_create: {}", std::strerror(errno)));
    return fd;
}

Level level_of(const Transition& transition) {
    if (transition.kind == Transition::Kind::would_have_failed_over ||
        transition.kind == Transition::Kind::calls_for_condemnation)
        return Level::warning;
    if (transition.kind == Transition::Kind::fencing)
        return transition.to == "unfenceable" || transition.to == "cut-off" ? Level::error
               : transition.to == "later-level"                             ? Level::warning
                                                                            : Level::notice;
    if (transition.kind == Transition::Kind::space && transition.to != "enough")
        return Level::error;
    if (transition.kind == Transition::Kind::vm && transition.to == "down") return Level::error;
    if (transition.kind == Transition::Kind::leg)
        return transition.to == "good" || transition.to == "in-use" ? Level::notice
                                                                    : Level::warning;
    if (transition.kind == Transition::Kind::watchdog &&
        (transition.to == "starved" || transition.to == "no-holder"))
        return Level::error;
    if (transition.to == "lost" || transition.to == "hung" || transition.to == "partitioned" ||
        transition.to == "isolated" || transition.to == "held" || transition.to == "refused") {
        return Level::warning;
    }
    return transition.kind == Transition::Kind::path ? Level::info : Level::notice;
}

}  // namespace

Deciding::Deciding(Parts parts)
    : config_(std::move(parts.membership.files.config)),
      identity_(parts.identity),
      journal_(parts.journal),
      supervisor_(std::move(parts.supervisor)),
      watchdog_(
          {supervisor_, parts.journal, parts.state, parts.boot_id, parts.run, parts.identity}),
      io_(1),
      traffic_(config_, std::move(parts.membership.files.keyring)),
      node_(config_.cluster, parts.identity, read_clocks().now),
      history_(config_.cluster, node_.roster().name(node_.roster().self())),
      timer_(io_, boottime_timer()),
      signals_(io_, SIGTERM, SIGINT, SIGQUIT) {
    signals_.add(SIGHUP);
    // A reader of the log that goes away is no reason to stop.
    ::signal(SIGPIPE, SIG_IGN);
    actions_.reserve(actions_reserved);
    node_.step(read_clocks().now, LeaseInherited{watchdog_.lease_file().inherited()}, actions_);
    links_ = std::make_unique<Links>(
        io_, journal_, Links::Interest{traffic_.wanted(), destinations_of(config_)},
        Links::Callbacks{.ready =
                             [this] {
                                 read_links();
                                 arm();
                             },
                         .leg_changed = [this](const auto& change) { leg_changed(change); }});
    traffic_.open(read_clocks().now);
    control_ = std::make_unique<Control>(
        io_, Control::Answers{[this](const wire::Request& request) { return reply(request); },
                              [this](const Question& question) {
                                  return !is_disk_hanging() && event_log_->ask(question);
                              },
                              [](Duration age) {
                                  const Clocks clocks = read_clocks();
                                  return wall_of(clocks.now - age, clocks);
                              },
                              [this] { return has_time(); }});
    control_->open(parts.run / "inquestd.sock", Control::Callers::root);
    // The status page has a process of its own, which may do nothing but look.
    if (config_.http) control_->open(parts.run / "watch.sock", Control::Callers::everybody);
    membership_ = std::make_unique<Membership>(
        Membership::Parts{.io = io_,
                          .identity = parts.identity,
                          .etc = parts.etc,
                          .state = parts.state,
                          .fenced = parts.run / "fenced.sock",
                          .start = std::move(parts.membership.start),
                          .agreement = std::move(parts.membership.agreement),
                          .config = config_,
                          .keyring = traffic_.keys(),
                          .file_differs = parts.membership.file_differs,
                          .journal = journal_,
                          .callbacks = callbacks(),
                          .leased = [this] { return has_lease(); }});
    guard_ = begin_guarding(parts.run);
    traffic_.set_removed_lookup(
        [this](MemberId member) { return membership_->removed_at(member); });
    traffic_.on_unknown_sender([this](MemberId stranger, PathId path, const paths::Endpoint& from) {
        membership_->meet(stranger, path, from.address());
    });
    reload_ = std::make_unique<Reload>(io_, std::move(parts.etc),
                                       [this](Reload::Files files) { reloaded(std::move(files)); });
    std::uint64_t watchdog_us = 0;
    if (::sd_watchdog_enabled(0, &watchdog_us) > 0)
        systemd_interval_ = std::chrono::microseconds(watchdog_us) / 3;
    report_fatal_signals_to(supervisor_.fd());
    // The run counts as begun only now that nothing can stop it any more.
    const Clocks clocks = read_clocks();
    const reboot_reason::Wall wall = wall_of(clocks.now, clocks);
    event_log_ = std::make_unique<EventLogThread>(
        parts.state,
        reboot_reason::RunRecord{.incarnation = parts.identity.incarnation,
                                 .session = parts.identity.session,
                                 .boot_id = parts.boot_id,
                                 .started = wall,
                                 .alive = wall,
                                 .ending = {}},
        [this](EventLogOutput news) {
            asio::post(io_,
                       [this, carried = std::move(news)]() mutable { told(std::move(carried)); });
        });
}

Deciding::~Deciding() = default;

Membership::Callbacks Deciding::callbacks() {
    return {.follow = [this](HostFiles files) { reconfigure(std::move(files)); },
            .ledger_told = [this](const LedgerTold& told) { ledger_told(told); },
            .report = [this](const Transition& told) { report(told, read_clocks()); },
            .fall_silent = [this] { fall_silent(); },
            .end =
                [this] {
                    failed_ = true;
                    io_.stop();
                },
            .config = [this]() -> const config::HostConfig& { return config_; },
            .agreed =
                [this] {
                    if (guard_) guard_->agreed();
                },
            .domain = [this](const std::string& name) { return guard_->found(name); }};
}

int Deciding::run() {
    privileges_ = take_privileges();
    for (const Privilege& privilege : privileges_) {
        if (privilege.granted) continue;
        journal_.log(Level::warning, fmt::format("{} refused: {}: {}", privilege.name,
                                                 privilege.what, privilege.remedy));
    }
    journal_.log(
        Level::notice,
        fmt::format("inquestd {} runs on {}: cluster {}, {} nodes, {} paths", INQUEST_VERSION,
                    node_.roster().name(node_.roster().self()), config_.cluster.name,
                    config_.cluster.members.size(), config_.cluster.paths.size()));
    read_links();
    links_->begin();
    wait_for_signal();
    wait_for_timer();
    wait_for_supervisor();
    tell_supervisor();
    membership_->show_enforcement(watchdog_.lease_file().is_enforced(),
                                  config_.watchdog.has_value());
    membership_->begin(node_.roster().name(node_.roster().self()));
    vms_told();
    arm();
    journal_.notify("READY=1");
    io_.run();
    leave_watchdog();
    watchdog_.hand_back();
    journal_.notify("STOPPING=1");
    journal_.log(Level::notice, failed_ ? "inquestd ends" : "inquestd stopped");
    return failed_ ? 1 : 0;
}

void Deciding::wait_for_timer() {
    timer_.async_wait(asio::posix::descriptor_base::wait_read,
                      [this](boost::system::error_code error) {
                          if (error) return;
                          std::uint64_t expired = 0;
                          if (::read(timer_.native_handle(), &expired, sizeof expired) > 0) wake();
                          if (!io_.stopped()) wait_for_timer();
                      });
}

/// The six lines around the core.
void Deciding::wake() {
    if (silent_) return;
    take_watchdog();
    follow_adoptions();
    follow_arming();
    const Clocks clocks = read_clocks();
    links_->tend(clocks.now);
    traffic_.reopen(clocks.now, node_, actions_);
    traffic_.drain(clocks, node_, actions_);
    if (const auto warning = traffic_.take_warning(); warning && membership_->is_news(*warning))
        node_.step(clocks.now, PoisonPillSeen{warning->index}, actions_);
    for (const Traffic::DeviceNews& news : traffic_.watch_devices(clocks.now, node_, actions_))
        tell_local_half(news.path, news.good, news.reason);
    // A guest that has just been begun counts before the watchdog is fed.
    guard_->hear();
    node_.step(clocks.now, Wake{clocks.raw}, actions_);
    if (watchdog_.watchdog() || armed_ == Armed::yes) hand_lease_on();
    carry_out(clocks);
    membership_->follow(node_.contacts());
    traffic_.show_pulse({.member = identity_.self,
                         .incarnation = identity_.incarnation,
                         .session = identity_.session,
                         .boot_tag = identity_.boot_tag,
                         .turns = ++turns_,
                         .at = clocks.now,
                         .waits = owed(clocks.now)});
    tell_last_words(clocks);
    watchdog_.consider(node_, config_, armed_, clocks.now);
    arm();
    tell_storage(clocks);
    check_health(clocks);
    for (const Transition& calm : history_.tend(clocks)) report(calm, clocks);
    pat_systemd(clocks.now);
    show_state();
    control_->serve_waiting();
    if (const auto dismissal = traffic_.take_dismissal())
        membership_->dismissed(dismissal->sender, dismissal->index);
    if (leaving_ && clocks.now >= ends_at_) io_.stop();
}

/// For how long the disk and the VM guard have not answered.
PulseWaits Deciding::owed(Instant now) const {
    const AgreementRunner* const runner = membership_->runner();
    return {runner == nullptr ? Duration::zero() : runner->disk_owes(now), guard_->owes(now)};
}

void Deciding::carry_out(const Clocks& clocks) {
    // Beats first: a device that takes its time must not hold them up, nor what is told to people.
    for (const Action& action : actions_) traffic_.send(action, clocks.now);
    for (const Action& action : actions_) {
        if (std::holds_alternative<FeedWatchdog>(action)) watchdog_.feed();
    }
    for (const Action& action : actions_) {
        if (const auto* transition = std::get_if<Transition>(&action)) report(*transition, clocks);
    }
    const auto moved = std::find_if(actions_.begin(), actions_.end(), [](const Action& action) {
        return std::holds_alternative<Proposals>(action);
    });
    if (moved == actions_.end()) return actions_.clear();
    // What the members make of it may ask the core something, which has actions of its own.
    const Proposals proposals = std::get<Proposals>(*moved);
    actions_.clear();
    membership_->move(proposals);
}

void Deciding::report(const Transition& transition, const Clocks& clocks) {
    const auto flaps = history_.heed(transition, clocks);
    journal_.log(level_of(transition), transition);
    LoggedEvent event{transition, wall_of(transition.when, clocks)};
    if (control_->has_followers()) control_->report(event_message(event));
    if (!config_.notify.empty() && membership_ && is_alert(transition) &&
        !history_.holds_back(transition))
        membership_->notify(config_.notify,
                            alert_environment(transition, wall_time(transition.when, clocks)));
    event_log_->note(std::move(event));
    if (flaps) report(*flaps, clocks);
    if (transition.kind == Transition::Kind::last_words) return;
    traffic_.write_down(
        fmt::format("{} {}", wall_time(transition.when, clocks), log_line(transition)));
    const auto peer = node_.roster().place(transition.peer);
    if (transition.kind == Transition::Kind::verdict && transition.to == "hung" && peer)
        traffic_.want_last_words(node_.roster().id(*peer));
}

void Deciding::tell_last_words(const Clocks& clocks) {
    for (const auto& [member, lines] : traffic_.take_last_words()) {
        const auto peer = node_.roster().place(member);
        if (!peer) continue;
        last_words_[node_.roster().name(*peer)] = {clocks.now, lines};
        for (const std::string& line : lines)
            report({.kind = Transition::Kind::last_words,
                    .when = clocks.now,
                    .observer = node_.roster().name(node_.roster().self()),
                    .peer = node_.roster().name(*peer),
                    .reason = line},
                   clocks);
    }
}

void Deciding::arm() {
    // An absolute zero would disarm the timer.
    const Duration due = std::max(node_.next_deadline().time_since_epoch(), Duration(1));
    const auto whole = std::chrono::duration_cast<std::chrono::seconds>(due);
    itimerspec spec{};
    spec.it_value.tv_sec = whole.count();
    spec.it_value.tv_nsec = (due - whole).count();
    ::timerfd_settime(timer_.native_handle(), TFD_TIMER_ABSTIME, &spec, nullptr);
}

void Deciding::read_links() {
    const Clocks clocks = read_clocks();
    for (const netmon::Change& change : links_->read(clocks.now)) {
        traffic_.link_changed(change, clocks.now, node_, actions_);
        tell_local_half(change.path.value, change.good, change.reason);
    }
    carry_out(clocks);
}

void Deciding::leg_changed(const netmon::LegChange& change) {
    const Clocks clocks = read_clocks();
    const std::string& self = node_.roster().name(node_.roster().self());
    report(transition_of(change, config_.cluster, self, clocks.now), clocks);
}

void Deciding::tell_local_half(std::size_t path, bool good, const std::string& reason) {
    journal_.log(
        good ? Level::notice : Level::warning,
        fmt::format("path={} local-half={}{}", config_.cluster.paths[path].name,
                    good ? "good" : "broken", good ? "" : fmt::format(" reason=\"{}\"", reason)));
    const Clocks clocks = read_clocks();
    const PathId id(static_cast<std::uint8_t>(path));
    if (const auto flaps = history_.own_half(id, good ? Way::up : Way::down, clocks))
        report(*flaps, clocks);
}

void Deciding::wait_for_signal() {
    signals_.async_wait([this](boost::system::error_code error, int signal) {
        if (error) return;
        if (signal == SIGHUP)
            reload_->ask();
        else
            leave(signal);
        wait_for_signal();
    });
}

void Deciding::reloaded(Reload::Files files) {
    if (leaving_ || silent_) return;
    if (membership_->follows_ledger()) {
        journal_.log(Level::warning,
                     "not reloaded: this node uses the replicated configuration: change it with "
                     "`inquest config push`");
        return;
    }
    config::Complaints complaints =
        files ? config::unfollowable(config_, files->config) : std::move(files.error());
    if (files && complaints.empty()) return reconfigure(std::move(*files));
    for (const config::Complaint& complaint : complaints) {
        if (complaint.severity == config::Severity::warning) continue;
        journal_.log(Level::error, fmt::format("configuration not applied, nothing has changed: {}",
                                               to_string(complaint)));
    }
}

/// The one place where a running daemon takes on another configuration. What waits in the sockets
/// was sent under the one of before, and some of them close.
void Deciding::reconfigure(HostFiles files) {
    const Clocks clocks = read_clocks();
    traffic_.drain(clocks, node_, actions_);
    std::vector<std::string> told = config::differences(config_, files.config);
    for (std::string& difference : differences(traffic_.keys(), files.keyring))
        told.push_back(std::move(difference));
    config_ = std::move(files.config);
    node_.step(clocks.now, Reconfigured{config_.cluster}, actions_);
    hand_lease_on();
    traffic_.reconfigure(config_, clocks.now);
    traffic_.set_keys(std::move(files.keyring));
    tell_supervisor();
    for (const config::Complaint& warning : files.warnings)
        journal_.log(Level::warning, to_string(warning));
    tell_followed(std::move(told), clocks);
    links_->follow({traffic_.wanted(), destinations_of(config_)});
    read_links();
    arm();
}

void Deciding::tell_followed(std::vector<std::string> differences, const Clocks& clocks) {
    if (differences.empty()) differences.emplace_back("no difference");
    const std::string& self = node_.roster().name(node_.roster().self());
    report({.kind = Transition::Kind::configuration,
            .when = clocks.now,
            .observer = self,
            .peer = self,
            .path = "",
            .from = "",
            .to = "followed",
            .facts = "",
            .reason = fmt::format("{}", fmt::join(differences, ", "))},
           clocks);
}

/// The goodbye goes out at once on every path, and again with the beats of two more intervals.
void Deciding::leave(int signal) {
    if (leaving_) return;
    leaving_ = true;
    event_log_->leave(signal);
    if (silent_) return io_.stop();
    const Clocks clocks = read_clocks();
    ends_at_ = clocks.now + 2 * config_.cluster.timing.beat_interval;
    journal_.log(Level::notice, "shutting down, notifying peers");
    node_.step(clocks.now, Leave{}, actions_);
    tell_supervisor();
    carry_out(clocks);
}

void Deciding::ledger_told(const LedgerTold& told) {
    armed_ = told.armed ? Armed::yes : Armed::no;
    traffic_.set_condemned(told);
    node_.step(read_clocks().now, told, actions_);
    hand_lease_on();
    arm();
}

/// Beats of a node that was removed would only be refused. It goes on answering people.
void Deciding::fall_silent() {
    silent_ = true;
    // No wake follows that would keep systemd's service watchdog content.
    journal_.notify("WATCHDOG_USEC=0\nSTATUS=removed from its cluster: run `inquest reset-node`");
    tell_supervisor();
    leave_watchdog();
    // No wake follows that would serve the clients which wait for one.
    asio::post(io_, [this] {
        while (control_->serve_waiting()) continue;
    });
}

/// The line of `systemctl status`.
void Deciding::show_state() {
    std::size_t heard = 0;
    for (std::size_t place = 0; place < node_.roster().size(); ++place) {
        const Verdict verdict = node_.verdict(place);
        heard += verdict == Verdict::alive || verdict == Verdict::degraded ? 1 : 0;
    }
    const AgreementRunner* runner = membership_->runner();
    const AgreedMember* self =
        runner == nullptr ? nullptr : runner->agreement().state().member(identity_.self);
    const std::string_view remark = self == nullptr ? ""
                                    : runner->agreement().coordinator() == nobody
                                        ? ", no coordinator"
                                    : self->maintenance == Maintenance::on ? ", in maintenance mode"
                                                                           : "";
    const ShownState state{armed_, heard, node_.roster().size(), remark};
    if (std::exchange(shown_state_, state) == state) return;
    journal_.notify(fmt::format("STATUS={}, {} of {} nodes alive{}",
                                armed_ == Armed::yes ? "armed" : "observing", heard,
                                node_.roster().size(), remark));
}

void Deciding::pat_systemd(Instant now) {
    if (systemd_interval_ == Duration::zero() || now - systemd_patted_ < systemd_interval_) return;
    systemd_patted_ = now;
    journal_.notify("WATCHDOG=1");
}

bool Deciding::has_time() const {
    if (silent_) return true;
    return node_.next_deadline() - read_clocks().now > answer_time;
}

ReplyContext Deciding::context() const {
    return {config_,
            node_,
            traffic_,
            privileges_,
            journal_.dropped(),
            event_log_health_,
            read_clocks(),
            *membership_,
            watchdog_,
            *links_,
            history_,
            last_words_,
            outages_,
            supervisor_.is_there(),
            guard_->fitness(),
            guard_->presence() && guard_->guard_level() >= 1 ? &*guard_->presence() : nullptr};
}

Reply Deciding::reply(const wire::Request& request) {
    switch (request.verb) {
        case wire::Verb::status: return status_reply(context());
        case wire::Verb::paths: return paths_reply(context());
        case wire::Verb::explain: return explain_reply(context(), request.node);
        case wire::Verb::doctor: return doctor_reply(context());
        case wire::Verb::vms: return vms_reply(context());
        case wire::Verb::fit: return fit_reply(context(), request.vm, request.node);
        case wire::Verb::drain: return drain_reply(context(), request.node);
        case wire::Verb::health: return health_reply(context());
        case wire::Verb::domain: return find_domain(request.vm);
        case wire::Verb::override_veto: return override_veto(request.vm, request.person);
        case wire::Verb::ledger:
        case wire::Verb::ask:
        case wire::Verb::handling:
        case wire::Verb::token:
        case wire::Verb::state_text:
        case wire::Verb::backup:
        case wire::Verb::recover: return membership_->reply(request, node_);
        case wire::Verb::events: break;
    }
    return std::string("{}");
}

/// What the diary's thread has to say, on this one.
void Deciding::told(EventLogOutput told) {
    if (auto* answer = std::get_if<Answer>(&told)) {
        control_->page(answer->reader, std::move(answer->page));
    } else if (const auto* remark = std::get_if<Remark>(&told)) {
        journal_.log(remark->level, remark->text);
    } else if (auto* health = std::get_if<EventLog::Health>(&told)) {
        event_log_health_ = std::move(*health);
    }
}

}  // namespace inquest::daemon
