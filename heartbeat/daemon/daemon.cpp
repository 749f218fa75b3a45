#include "heartbeat/daemon/daemon.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/config/following.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/daemon/events/run_file.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/network/leg_transition.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <csignal>
#include <utility>
#include <variant>

namespace inquest::daemon {
namespace {

void pass_notice_key(const Membership& membership, Traffic& traffic) {
    if (!membership.follows_ledger()) return;
    if (const auto& key = membership.runner()->agreement().state().notice_key)
        traffic.set_notice_key(*key);
}

}  // namespace

Daemon::Daemon(Parts parts)
    : config_(std::move(parts.membership.files.config)),
      journal_(parts.journal),
      supervisor_(std::move(parts.supervisor)),
      watchdog_(
          {supervisor_, parts.journal, parts.state, parts.boot_id, parts.run, parts.identity}),
      io_(1),
      traffic_(config_, parts.identity, std::move(parts.membership.files.keyring)),
      core_(io_, config_.cluster, parts.identity),
      signals_(io_, SIGTERM, SIGINT, SIGQUIT),
      keeper_({io_, supervisor_, watchdog_, core_, config_, traffic_, journal_}) {
    signals_.add(SIGHUP);
    // The daemon must survive a log reader that exits.
    ::signal(SIGPIPE, SIG_IGN);
    const LeaseFile& previous = watchdog_.lease_file();
    core_.step(read_clocks().now,
               LeaseInherited{previous.inherited(), previous.inherited_stopwatches()});
    open_network(parts.run);
    open_control(parts.run);
    open_membership(parts);
    lease_ = std::make_unique<LeaseEnforcer>(core_, watchdog_, *membership_, config_);
    const auto speed_of = [this](const std::string& path) {
        return events_->path_health().speed_of(path);
    };
    guard_ = std::make_unique<GuardLink>(
        GuardLink::Parts{io_, parts.run / "guard.sock", journal_, config_.cluster.timing.lease,
                         core_, *membership_, *lease_, *links_, traffic_, *detours_, speed_of});
    reload_ = std::make_unique<Reload>(io_, parts.etc,
                                       [this](Reload::Files files) { reloaded(std::move(files)); });
    report_fatal_signals_to(supervisor_.fd());
    // This begins the run record, so it comes after every step that can fail.
    open_event_log(parts);
    connect_parts(parts);
}

Daemon::~Daemon() = default;

void Daemon::open_network(const std::filesystem::path& run) {
    const auto on_ready = [this] {
        loop_->read_links();
        core_.arm_timer();
    };
    const auto on_leg_change = [this](const netmon::LegChange& change) {
        const Clocks clocks = read_clocks();
        events_->report(transition_of(change, config_.cluster, core_.name(), clocks.now), clocks);
    };
    links_ =
        std::make_unique<Links>(io_, journal_, run, interest_of(config_, traffic_.wanted()),
                                Links::Callbacks{.ready = on_ready, .leg_changed = on_leg_change});
    bonds_ = std::make_unique<BondMender>(
        BondMender::Parts{config_.cluster, core_.node(), *links_, traffic_, journal_}, run);
    detours_ = std::make_unique<Detours>(
        Detours::Parts{config_, core_.node(), *links_, *bonds_, traffic_.full_size(), journal_},
        run);
    traffic_.open(read_clocks().now);
}

void Daemon::open_control(const std::filesystem::path& run) {
    control_ = std::make_unique<Control>(
        io_,
        Control::Answers{[this](const wire::Request& request) { return requests_->reply(request); },
                         [this](const Question& question) {
                             return !health_->is_disk_hanging() && event_log_->ask(question);
                         },
                         [](Duration age) {
                             const Clocks clocks = read_clocks();
                             return wall_of(clocks.now - age, clocks);
                         },
                         [this] { return loop_->has_time(); }});
    control_->open(run / "inquestd.sock", Control::Callers::root);
    control_->open(run / "watch.sock", Control::Callers::everybody);
}

void Daemon::open_membership(Parts& parts) {
    membership_ = std::make_unique<Membership>(
        Membership::Parts{.io = io_,
                          .identity = parts.identity,
                          .etc = parts.etc,
                          .state = parts.state,
                          .run = parts.run,
                          .fenced = parts.run / "fenced.sock",
                          .start = std::move(parts.membership.start),
                          .agreement = std::move(parts.membership.agreement),
                          .config = config_,
                          .keyring = traffic_.keys(),
                          .file_differs = parts.membership.file_differs,
                          .journal = journal_,
                          .callbacks = membership_callbacks(),
                          .has_lease = [this] { return core_.has_lease(); }});
    traffic_.set_removed_lookup(
        [this](MemberId member) { return membership_->removed_at(member); });
    pass_notice_key(*membership_, traffic_);
    traffic_.on_key_request([this](Port::Datagram datagram, PathId path, Instant now) {
        return membership_->answer_key_request(datagram, path, now);
    });
    traffic_.on_unknown_sender([this](MemberId sender, PathId path, const paths::Endpoint& from) {
        membership_->add_unknown_peer(sender, path, from.address());
    });
}

Membership::Callbacks Daemon::membership_callbacks() {
    return {.reconfigure = [this](HostFiles files) { reconfigure(std::move(files)); },
            .on_ledger_update =
                [this](const LedgerView& update) {
                    traffic_.set_condemned(update);
                    lease_->take_ledger_update(update);
                },
            .report = [this](const Transition& event) { events_->report(event, read_clocks()); },
            .stop_heartbeats = [this] { loop_->stop_heartbeats(); },
            .fail =
                [this] {
                    failed_ = true;
                    io_.stop();
                },
            .config = [this]() -> const config::HostConfig& { return config_; },
            .update_guard = [this] { guard_->client().send_desired_state(); },
            .update_guard_soon = [this] { guard_->client().send_soon(); },
            .domain = [this](const std::string& name) { return guard_->client().found(name); }};
}

void Daemon::open_event_log(const Parts& parts) {
    const Clocks clocks = read_clocks();
    const Wall wall = wall_of(clocks.now, clocks);
    event_log_ = std::make_unique<EventLogThread>(
        core_.name(), parts.state, parts.run,
        reboot_reason::RunRecord{.incarnation = parts.identity.incarnation,
                                 .session = parts.identity.session,
                                 .boot_id = parts.boot_id,
                                 .started = wall,
                                 .alive = wall,
                                 .ending = {}},
        [this](EventLogOutput output) {
            boost::asio::post(
                io_, [this, moved = std::move(output)]() mutable { take(std::move(moved)); });
        });
}

/// These parts open nothing.
void Daemon::connect_parts(const Parts& parts) {
    events_ = std::make_unique<EventReporter>(EventReporter::Parts{
        config_, core_, journal_, *control_, *membership_, *event_log_, traffic_, *links_});
    findings_ = std::make_unique<FindingExchange>(*control_, *membership_, parts.run,
                                                  [this] { return reply_context(); });
    health_ = std::make_unique<HealthMonitor>(core_, *membership_, watchdog_, *event_log_, *events_,
                                              *findings_);
    panics_ = std::make_unique<PanicListener>(PanicListener::Parts{
        io_, config_, journal_, *membership_, *events_, config::netconsole_port(parts.etc)});
    systemd_ = std::make_unique<SystemdStatus>(journal_, core_, *membership_);
    requests_ = std::make_unique<ControlRequests>(core_.identity().self, core_.node(), *membership_,
                                                  guard_->client(), journal_, *findings_,
                                                  [this] { return reply_context(); });
    loop_ = std::make_unique<EventLoop>(EventLoop::Parts{
        io_, config_, journal_, core_, traffic_, *links_, *control_, *membership_, *lease_, *guard_,
        keeper_, *events_, *health_, *systemd_, *bonds_, *detours_});
}

int Daemon::run() {
    privileges_ = take_privileges();
    for (const Privilege& privilege : privileges_) {
        if (privilege.granted) continue;
        journal_.log(Level::warning, fmt::format("{} refused: {}: {}", privilege.name,
                                                 privilege.what, privilege.remedy));
    }
    journal_.log(Level::notice,
                 fmt::format("inquestd {} runs on {}: cluster {}, {} nodes, {} paths",
                             INQUEST_VERSION, core_.name(), config_.cluster.name,
                             config_.cluster.members.size(), config_.cluster.paths.size()));
    loop_->read_links();
    links_->begin();
    wait_for_signal();
    core_.on_deadline([this] { loop_->wake(); });
    keeper_.listen();
    keeper_.update();
    lease_->publish_enforcement();
    membership_->begin(core_.name());
    lease_->publish_vms();
    panics_->listen();
    core_.arm_timer();
    journal_.notify("READY=1");
    io_.run();
    lease_->close_watchdog_if_safe(loop_->is_silent(), guard_->client().has_guard());
    watchdog_.finish_unguard();
    journal_.notify("STOPPING=1");
    journal_.log(Level::notice, failed_ ? "inquestd ends" : "inquestd stopped");
    return failed_ ? 1 : 0;
}

ReplyContext Daemon::reply_context() const {
    const GuardClient& guard = guard_->client();
    return {.config = config_,
            .node = core_.node(),
            .traffic = traffic_,
            .privileges = privileges_,
            .log_dropped = journal_.dropped(),
            .event_log = event_log_health_,
            .clocks = read_clocks(),
            .membership = *membership_,
            .watchdog = watchdog_,
            .links = *links_,
            .bonds = *bonds_,
            .detours = *detours_,
            .history = events_->history(),
            .path_health = events_->path_health(),
            .final_log = events_->final_log(),
            .outages = health_->outages(),
            .panics = panics_->reception(),
            .uplinks = guard_->uplinks(),
            .kept = supervisor_.is_there(),
            .preflight = guard.preflight(),
            .guard = guard.status() ? &*guard.status() : nullptr};
}

void Daemon::take(EventLogOutput output) {
    if (auto* answer = std::get_if<Answer>(&output)) {
        control_->page(answer->reader, std::move(answer->page));
    } else if (const auto* message = std::get_if<HistoryMessage>(&output)) {
        membership_->send_history(message->peer, message->text);
    } else if (const auto* remark = std::get_if<Remark>(&output)) {
        journal_.log(remark->level, remark->text);
    } else if (auto* health = std::get_if<EventLog::Health>(&output)) {
        event_log_health_ = std::move(*health);
    }
}

void Daemon::wait_for_signal() {
    signals_.async_wait([this](boost::system::error_code error, int signal) {
        if (error) return;
        if (signal == SIGHUP) {
            reload_->ask();
        } else if (!stay_ && !loop_->is_shutting_down()) {
            stay_ = std::make_unique<WitnessStay>(io_, *membership_, journal_, [this, signal] {
                event_log_->leave(signal);
                loop_->shut_down();
            });
        }
        wait_for_signal();
    });
}

void Daemon::reloaded(Reload::Files files) {
    if (loop_->is_shutting_down() || loop_->is_silent()) return;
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

/// The only place where a running daemon changes its configuration. It drains the sockets first:
/// their datagrams were sent under the old configuration, and some sockets are about to close.
void Daemon::reconfigure(HostFiles files) {
    const Clocks clocks = read_clocks();
    traffic_.drain(clocks, core_.node(), core_.actions());
    std::vector<std::string> changes = config::differences(config_, files.config);
    for (std::string& difference : differences(traffic_.keys(), files.keyring))
        changes.push_back(std::move(difference));
    config_ = std::move(files.config);
    core_.step(clocks.now, Reconfigured{config_.cluster});
    lease_->save_lease();
    traffic_.reconfigure(config_, clocks.now);
    traffic_.set_keys(std::move(files.keyring));
    pass_notice_key(*membership_, traffic_);
    keeper_.update();
    for (const config::Complaint& warning : files.warnings)
        journal_.log(Level::warning, to_string(warning));
    report_configuration(std::move(changes), clocks);
    links_->update_from(interest_of(config_, traffic_.wanted()));
    loop_->read_links();
    core_.arm_timer();
}

void Daemon::report_configuration(std::vector<std::string> differences, const Clocks& clocks) {
    if (differences.empty()) differences.emplace_back("no difference");
    const std::string& self = core_.name();
    events_->report({.kind = Transition::Kind::configuration,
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

}  // namespace inquest::daemon
