// The guard without its daemon, and while its machine shuts down.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::shutdown_test {
namespace {

using Goal = wire::VmGoal;

struct Stopping : GuardWorld {
    Stopping() {
        say(Goal::run, 4, 2h);
        settle();
        REQUIRE(run_state == ListedVm::RunState::running);
        done.clear();
        reconciler.shut_down(now());
    }
    void pass(Duration time) {
        clock += time;
        settle();
    }
    /// inquestd reports each second, with a lease that is renewed or runs out.
    void report_for(Duration time, Goal goal, bool is_renewed = true) {
        for (const Duration until = clock + time; clock < until;) {
            say(goal, 4, is_renewed ? 30s : wire::remaining(duty.lease, now().reading()));
            pass(1s);
        }
    }
};

TEST_CASE("shutdown: a guest moves live to its destination, and the guard awaits the release") {
    Stopping node;
    node.pass(1s);
    CHECK(node.done.empty());
    node.say(Goal::leave, 4, 2h);
    node.settle();
    CHECK(node.was(VmAction::move));
    CHECK(node.seen().state == wire::VmState::gone);
    CHECK_FALSE(node.reconciler.is_shutdown_done(node.now()));
    node.say(Goal::foreign, 5, 2h);
    node.settle();
    CHECK(node.reconciler.is_shutdown_done(node.now()));
}

TEST_CASE("shutdown: a guest without a destination gets its own time after the power button") {
    Stopping node;
    node.duty.vms[0].shutdown_timeout = 30min;
    node.reconciler.receive(node.duty, node.now());
    node.pass(evacuation_timeout);
    node.pass(29min + 20s);
    CHECK(node.seen().why == "it has not obeyed the power button yet: its power is cut in 40s");
    CHECK_FALSE(node.was(VmAction::destroy));
    CHECK_FALSE(node.reconciler.is_shutdown_done(node.now()));
    node.pass(40s);
    CHECK(node.seen().why == "its power was cut after 30m: it ignored the power button");
    CHECK_FALSE(node.was(VmAction::start));
    node.pass(15s);
    CHECK_MESSAGE(node.reconciler.is_shutdown_done(node.now()), "also if no release is committed");
}

TEST_CASE("shutdown: a guest waits 30 s for each step of its move while another node is ready") {
    Stopping node;
    node.duty.peers = {{"n3", "192.0.2.3"}};
    node.adjust = [](wire::DesiredVm& vm) { vm.shutdown_timeout = 3s; };
    node.report_for(28s, Goal::run);
    CHECK(node.done.empty());
    CHECK_FALSE(node.reconciler.is_shutdown_done(node.now()));
    SUBCASE("the move is never committed") {
        node.report_for(3s, Goal::run);
        CHECK(node.was(VmAction::shut_down));
    }
    SUBCASE("the destination confirms late") {
        node.move.destination = wire::DestinationState::unconfirmed;
        node.report_for(28s, Goal::leave);
        CHECK(node.done.empty());
        node.move.destination = wire::DestinationState::ready;
        node.report_for(1s, Goal::leave);
        CHECK(node.was(VmAction::move));
    }
}

TEST_CASE("shutdown: a guest waits only 8 s for a move that cannot come") {
    Stopping node;
    node.duty.peers = {{"n1", "192.0.2.1"}};
    node.report_for(1s, Goal::run);
    SUBCASE("the lease runs out") { node.report_for(8s, Goal::run, false); }
    SUBCASE("the other nodes shut down too") {
        node.duty.peers.clear();
        node.report_for(8s, Goal::run);
    }
    SUBCASE("the only destination has gone") {
        node.duty.peers.clear();
        node.move.destination = wire::DestinationState::silent;
        node.report_for(9s, Goal::leave);
    }
    CHECK(node.was(VmAction::shut_down));
}

TEST_CASE("shutdown: a guest is shut down only after each node has had its try") {
    Stopping node;
    node.duty.peers = {{"n2", "192.0.2.2"}, {"n3", "192.0.2.3"}};
    node.move = {.request = {.index = 9}, .destination = wire::DestinationState::unfit};
    node.move.timeout = 20s;
    node.report_for(25s, Goal::leave);
    CHECK(node.reconciler.status(node.now()).moves.size() == 1);
    CHECK(node.done.empty());
    SUBCASE("the failure is never committed") {}
    SUBCASE("the next node fails too") {
        node.report_for(10s, Goal::run);
        CHECK(node.done.empty());
        node.adjust = [](wire::DesiredVm& vm) { vm.to_node = "n2"; };
        node.report_for(2s, Goal::leave);
        CHECK(node.done.empty());
        node.adjust = nullptr;
    }
    node.report_for(7s, Goal::leave);
    CHECK(node.was(VmAction::shut_down));
}

TEST_CASE("shutdown: the last node gets a second try after a migration that has stalled") {
    Stopping node;
    node.duty.peers = {{"n3", "192.0.2.3"}};
    node.move.timeout = 2s;
    node.holds = true;
    const auto stall = [&] {
        REQUIRE(node.was(VmAction::move));
        node.done.clear();
        const ActionError error{ActionError::Kind::stalled, "stalled"};
        node.reconciler.done({.action = VmAction::move, .uuid = web, .error = error}, node.now());
    };
    node.report_for(1s, Goal::leave);
    stall();
    node.report_for(2s, Goal::leave);
    CHECK(node.reconciler.status(node.now()).moves.size() == 1);
    CHECK(node.done.empty());
    SUBCASE("it stalls again") {
        ++node.move.request.index;
        node.report_for(2s, Goal::leave);
        stall();
    }
    SUBCASE("the node is lost meanwhile") { node.duty.peers.clear(); }
    node.report_for(1s, Goal::leave);
    CHECK(node.was(VmAction::shut_down));
}

TEST_CASE("shutdown: a node that is unfit again and again gets tries until the time is over") {
    Stopping node;
    node.duty.peers = {{"n3", "192.0.2.3"}};
    node.move = {.destination = wire::DestinationState::unfit};
    node.move.timeout = 30s;
    for (int round = 0; round < 5; ++round) {
        CHECK(node.done.empty());
        ++node.move.request.index;
        node.report_for(1s, Goal::run);
        node.report_for(6s, Goal::leave);
    }
    CHECK(node.was(VmAction::shut_down));
}

TEST_CASE("shutdown: a VM that is given to the node meanwhile does not start") {
    GuardWorld node;
    node.reconciler.shut_down(node.now());
    node.say(Goal::run, 4);
    node.settle();
    CHECK_FALSE(node.was(VmAction::start));
    CHECK(node.seen().state == wire::VmState::gone);
}

TEST_CASE("a guard without its daemon starts nothing, and is idle only without a guest") {
    GuardWorld node;
    node.say(Goal::run, 4);
    node.reconciler.lose_daemon();
    node.settle();
    CHECK_FALSE(node.was(VmAction::start));
    CHECK(node.reconciler.is_idle());
    node.say(Goal::run, 4);
    CHECK_FALSE(node.reconciler.is_idle());
    node.settle();
    CHECK(node.was(VmAction::start));
    node.reconciler.lose_daemon();
    node.settle();
    CHECK_FALSE(node.reconciler.is_idle());
}

TEST_CASE("a guard stays idle while libvirt is stopped, but not while a domain is being guarded") {
    GuardWorld node;
    node.say(Goal::foreign, 4);
    node.settle();
    node.clock += 1h;
    node.reconciler.receive_listing({.error = Error{"libvirt is not reached"}}, node.now());
    node.reconciler.lose_daemon();
    CHECK(node.reconciler.is_idle());
    node.reconciler.begin_enrollment({.name = "mail", .running = true}, node.now());
    CHECK_FALSE(node.reconciler.is_idle());
}

TEST_CASE("shutdown: a node without guests waits to learn whether the owners stop too") {
    GuardWorld node;
    node.say(Goal::foreign, 4, 1h);
    node.reconciler.shut_down(node.now());
    node.settle();
    CHECK_FALSE(node.reconciler.is_shutdown_done(node.now()));
    node.clock += 6s;
    for (const bool needed : {true, false}) {
        node.duty.vote_needed = needed;
        node.say(Goal::foreign, 4, 1h);
        node.settle();
        CHECK(node.reconciler.is_shutdown_done(node.now()) == !needed);
    }
}

TEST_CASE("shutdown: a node stays for a guest that goes down, at most for its time") {
    GuardWorld node;
    node.adjust = [](wire::DesiredVm& vm) {
        vm.goes_down = vm.is_departing = true;
        vm.shutdown_timeout = 10min;
    };
    node.reconciler.shut_down(node.now());
    const auto leaves_after = [&](Duration time) {
        node.clock += time;
        node.say(Goal::foreign, 4, 30s);
        node.settle();
        return node.reconciler.is_shutdown_done(node.now());
    };
    CHECK_FALSE(leaves_after(1s));
    CHECK_FALSE(leaves_after(10min));
    CHECK(leaves_after(16s));
}

TEST_CASE("shutdown: a guest gets its button while its time still fits into systemd's") {
    Stopping node;
    node.reconciler.cancel_shutdown();
    node.report_for(1min, Goal::run);
    CHECK_FALSE(node.reconciler.status(node.now()).shuts_down);
    node.duty.peers = {{"n3", "192.0.2.3"}};
    node.reconciler.shut_down(node.now(), {.time_limit = 2min});
    node.report_for(23s, Goal::run);
    CHECK(node.done.empty());
    node.report_for(3s, Goal::run);
    CHECK(node.was(VmAction::shut_down));
}

TEST_CASE("shutdown: a reboot waits for other hosts only while its guests keep ten minutes") {
    Stopping node;
    node.reconciler.cancel_shutdown();
    node.duty.is_undecided = true;
    node.reconciler.shut_down(node.now(), {.is_reboot = true, .time_limit = 13min});
    node.report_for(45s, Goal::run);
    CHECK_FALSE(node.reconciler.status(node.now()).is_hurried);
    node.report_for(10s, Goal::run);
    CHECK(node.reconciler.status(node.now()).is_hurried);
}

TEST_CASE("shutdown: a timeout that could never fit does not end a reboot's wait") {
    for (const Duration timeout : {24min, 30min}) {
        Stopping node;
        node.adjust = [&](wire::DesiredVm& vm) { vm.shutdown_timeout = timeout; };
        node.reconciler.cancel_shutdown();
        node.duty.is_undecided = true;
        node.reconciler.shut_down(node.now(), {.is_reboot = true});
        node.report_for(70s, Goal::run);
        CHECK(node.reconciler.status(node.now()).is_hurried == (timeout == 24min));
    }
}

TEST_CASE("shutdown: an unguarded guest that starts later stops before a guarded one") {
    Stopping node;
    const VmUuid client{std::byte{201}};
    const VmUuid router{std::byte{202}};
    node.duty.vms[0].goes_down = true;
    node.duty.vms[0].start_order = 2;
    node.reconciler.receive(node.duty, node.now());
    node.clock += 1s;
    node.reconciler.receive_listing(
        {.asked = node.now().now,
         .vms = {{.uuid = node.duty.vms[0].uuid,
                  .run_state = ListedVm::RunState::running,
                  .marked = true}},
         .unguarded_startups = {{client, {.order = 3}}, {router, {.order = 1}}}},
        node.now());
    const Tasks first = node.reconciler.step(node.now());
    CHECK(first.unguarded_stops == std::vector{client});
    CHECK(first.requests.empty());
    node.reconciler.stopped_unguarded({client});
    const Tasks second = node.reconciler.step(node.now());
    CHECK(second.unguarded_stops.empty());
    CHECK(second.requests.at(0).action == VmAction::shut_down);
}

TEST_CASE("shutdown: the guard stays for the unguarded guests that it has delayed") {
    Stopping node;
    Listing listing{.vms = {{.uuid = web, .run_state = ListedVm::RunState::running, .marked = true},
                            {.uuid = mail, .run_state = ListedVm::RunState::running}}};
    SUBCASE("libvirt-guests") { listing.stop_awaits_guard = true; }
    SUBCASE("the last in Proxmox's order") { listing.unguarded_startups = {{mail, {.order = 1}}}; }
    node.adjust = [](wire::DesiredVm& vm) { vm.start_order = 2; };
    const auto stops_after = [&](Duration time, Goal goal) {
        node.clock += time;
        node.say(goal, 4, 1h);
        node.clock += 1ms;
        listing.asked = node.now().now;
        node.reconciler.receive_listing(listing, node.now());
        return node.step().unguarded_stops;
    };
    CHECK(stops_after(1s, Goal::run).empty());
    listing.vms[0].run_state = ListedVm::RunState::off;
    std::vector<VmUuid> stops;
    for (int round = 0; round < 5 && stops.empty(); ++round) stops = stops_after(1s, Goal::unowned);
    CHECK(stops == std::vector{mail});
    CHECK(stops_after(1min, Goal::unowned).empty());
    CHECK_FALSE(node.reconciler.is_shutdown_done(node.now()));
    node.reconciler.stopped_unguarded({mail});
    CHECK(stops_after(20s, Goal::unowned).empty());
    CHECK(node.reconciler.is_shutdown_done(node.now()));
}

TEST_CASE("shutdown: guests take their turns in the reverse order of their starts") {
    const auto id = [](std::uint8_t number) { return VmUuid{std::byte{number}}; };
    const wire::DesiredVm router{.uuid = id(1), .name = "router", .owner = "n1", .start_order = 1};
    const wire::DesiredVm db{.uuid = id(2), .name = "db", .owner = "n2", .start_order = 2};
    const wire::DesiredVm app{.uuid = id(3), .name = "app", .owner = "n2"};
    const wire::DesiredVm web{.uuid = id(4), .name = "web", .owner = "n3", .starts_after = {id(3)}};
    const wire::DesiredVm other{.uuid = id(5), .name = "other", .owner = "n3"};
    std::map<std::string, Duration> delays;
    for (const DepartingGuest& guest :
         in_stop_order({{&router, 1s}, {&db, 2s}, {&app, 4s}, {&web, 8s}, {&other, 1h}}))
        delays[guest.vm->name] = guest.delay;
    CHECK(delays ==
          decltype(delays){{"web", 0s}, {"other", 0s}, {"app", 8s}, {"db", 12s}, {"router", 14s}});
}

}  // namespace
}  // namespace inquest::vmguard::shutdown_test
