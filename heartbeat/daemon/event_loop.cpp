#include "heartbeat/daemon/event_loop.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/node/detour_transition.hpp"
#include "heartbeat/daemon/network/leg_transition.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <chrono>
#include <variant>

namespace inquest::daemon {
namespace {

/// A reply takes less than this in a cluster of 32 nodes.
constexpr Duration answer_time = std::chrono::milliseconds(3);
/// Without a quorum a node never catches up, and must go by the state that it has.
constexpr Duration catch_up_time = std::chrono::seconds(30);

}  // namespace

EventLoop::EventLoop(const Parts& parts)
    : io_(parts.io),
      config_(parts.config),
      journal_(parts.journal),
      core_(parts.core),
      traffic_(parts.traffic),
      links_(parts.links),
      control_(parts.control),
      membership_(parts.membership),
      lease_(parts.lease),
      guard_(parts.guard),
      keeper_(parts.keeper),
      events_(parts.events),
      health_(parts.health),
      systemd_(parts.systemd),
      bonds_(parts.bonds),
      detours_(parts.detours) {}

void EventLoop::wake() {
    if (is_silent_) return;

    // 1. Give the core its inputs. A VM that has just started must count before the next feed.
    lease_.accept_watchdog();
    lease_.track_newly_guarded_vms();
    if (lease_.update_arming()) guard_.client().send_desired_state();
    const Clocks clocks = read_clocks();
    receive_heartbeats(clocks);
    guard_.client().receive();

    // 2. Decide, and save the lease before a heartbeat can announce it.
    core_.step(clocks.now, Wake{clocks.raw});
    lease_.save_lease_if_needed();

    // 3. Act, and set the next deadline.
    carry_out(clocks);
    membership_.update_from(core_.node().reachability());
    publish_rdma_liveness(clocks.now);
    events_.report_hung_peer_events(clocks);
    lease_.tick_watchdog(clocks.now);
    core_.arm_timer();

    // 4. Do the work that must not delay a heartbeat.
    if (membership_.runner() != nullptr) size_prober_.tick(clocks, core_.node());
    membership_.submit_token_use();
    mend_bonds(clocks);
    route_detours(clocks);
    health_.check(clocks);
    events_.tick(clocks);
    systemd_.update(lease_.armed(), clocks.now);
    control_.serve_waiting();
    if (const auto notice = traffic_.take_removal_notice())
        membership_.take_removal_notice(notice->sender, notice->index);
    if (is_shutting_down_ && clocks.now >= stops_at_) io_.stop();
}

void EventLoop::receive_heartbeats(const Clocks& clocks) {
    Node& node = core_.node();
    Actions& actions = core_.actions();
    links_.tick(clocks.now);
    traffic_.reopen(clocks.now, node, actions);
    if (const AgreementRunner* runner = membership_.runner())
        traffic_.set_waiting_key(wire::KeyId(runner->agreement().state().key_waiting.value));
    traffic_.drain(clocks, node, actions);
    if (const auto pill = traffic_.take_poison_pill();
        pill && membership_.is_ahead_of_ledger(*pill))
        core_.step(clocks.now, PoisonPillSeen{pill->index});
    for (const auto& change : traffic_.watch_devices(clocks.now, node, actions))
        events_.report_local_side(change.path, change.good, change.reason);
}

void EventLoop::carry_out(const Clocks& clocks) {
    Actions& actions = core_.actions();
    // Heartbeats go first: neither a slow watchdog device nor an event may delay them.
    for (const Action& action : actions) traffic_.send(action, clocks.now);
    for (const Action& action : actions) {
        if (std::holds_alternative<FeedWatchdog>(action)) lease_.feed_watchdog();
    }
    for (const Action& action : actions) {
        if (const auto* transition = std::get_if<Transition>(&action))
            events_.report(*transition, clocks);
    }
    const auto found = std::find_if(actions.begin(), actions.end(), [](const Action& action) {
        return std::holds_alternative<Proposals>(action);
    });
    if (found == actions.end()) return actions.clear();
    // The ledger may step the core again, which queues new actions.
    const Proposals proposals = std::get<Proposals>(*found);
    actions.clear();
    membership_.submit(proposals);
}

/// The node goes by the state that it has last applied, since a dead leg may cut it off the ledger.
void EventLoop::mend_bonds(const Clocks& clocks) {
    const AgreementRunner* const runner = membership_.runner();
    const bool mends = runner != nullptr && runner->agreement().state().armed == Armed::yes &&
                       recovery_policy(runner->agreement().state()).mend_bonds;
    const auto mode = mends ? BondMender::Mode::mend : BondMender::Mode::report;
    for (const netmon::LegChange& change : bonds_.tick(mode, clocks.now))
        events_.report(transition_of(change, config_.cluster, core_.name(), clocks.now), clocks);
}

void EventLoop::route_detours(const Clocks& clocks) {
    if (is_silent_) return;  // this wake has found the node removed
    const AgreementRunner* const runner = membership_.runner();
    // The state at a start may be from before the arming, and would end the detours of the last
    // run.
    if (runner != nullptr && !runner->agreement().is_caught_up() &&
        clocks.now - started_at_ < catch_up_time)
        return;
    const bool is_armed = runner != nullptr && runner->agreement().state().armed == Armed::yes;
    const auto on_bus = [runner](PathId path, MemberId peer) {
        if (runner == nullptr) return Passage::unknown;
        for (const bus::LinkState& link : runner->links()) {
            if (link.peer == peer && link.path == path)
                return link.carrying == bus::Carrying::up ? Passage::works : Passage::fails;
        }
        return Passage::unknown;
    };
    for (const DetourChange& change : detours_.tick(is_armed, on_bus, clocks.now))
        events_.report(transition_of(change, core_.node().roster(), clocks.now), clocks);
}

/// Advances the pulse, the counter that peers read over RDMA to see that this loop runs. It also
/// shows how long the loop has waited for the disk and the guard.
void EventLoop::publish_rdma_liveness(Instant now) {
    const Identity& own = core_.identity();
    const AgreementRunner* const runner = membership_.runner();
    const Duration disk = runner == nullptr ? Duration::zero() : runner->disk_pending_for(now);
    traffic_.show_pulse({.member = own.self,
                         .incarnation = own.incarnation,
                         .session = own.session,
                         .boot_tag = own.boot_tag,
                         .iterations = ++wakes_,
                         .at = now,
                         .waits = {disk, guard_.client().silent_for(now)}});
}

void EventLoop::read_links() {
    const Clocks clocks = read_clocks();
    const auto changes = links_.read(clocks.now);
    for (const netmon::Change& change : changes) {
        traffic_.link_changed(change, clocks.now, core_.node(), core_.actions());
        events_.report_local_side(change.path.value, change.good, change.reason);
    }
    if (std::ranges::any_of(changes, &netmon::Change::reopen)) keeper_.update();
    carry_out(clocks);
}

void EventLoop::shut_down() {
    is_shutting_down_ = true;
    guard_.begin_shutdown();
    if (is_silent_) return io_.stop();
    const Clocks clocks = read_clocks();
    stops_at_ = clocks.now + 2 * config_.cluster.timing.beat_interval;
    journal_.log(Level::notice, "shutting down, notifying peers");
    core_.step(clocks.now, Leave{});
    keeper_.update();
    carry_out(clocks);
}

void EventLoop::stop_heartbeats() {
    is_silent_ = true;
    systemd_.show_removed();
    keeper_.withdraw();
    detours_.withdraw();
    lease_.close_watchdog_if_safe(is_silent_, guard_.client().has_guard());
    if (is_shutting_down_) return io_.stop();
    // No wake follows that would serve the clients which wait for one.
    boost::asio::post(io_, [this] {
        while (control_.serve_waiting()) continue;
    });
}

bool EventLoop::has_time() const {
    if (is_silent_) return true;
    return core_.node().next_deadline() - read_clocks().now > answer_time;
}

}  // namespace inquest::daemon
