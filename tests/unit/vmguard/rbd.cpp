// Guests on RBD: Ceph's vetoes, and guests that it has shut out.
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/ceph/caps_schedule.hpp"
#include "vmguard/ceph/rules/image_faults.hpp"
#include "vmguard/ceph/rules/image_state.hpp"
#include "vmguard/ceph/rules/own_client.hpp"
#include "vmguard/domain/restart_reason.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::rbd_test {
namespace {

using State = ceph::ImageState;

void put_on_rbd(GuardWorld& world) {
    world.xml = "<domain type='kvm'><name>web</name><uuid>" + uuid_text(web) +
                "</uuid><devices><disk type='network'><source protocol='rbd' name='vms/web'/>"
                "<target dev='vda'/></disk></devices></domain>";
}

/// Each resume ends at the next write.
void stay_stuck(GuardWorld& world) {
    world.clock += storage_retry_interval;
    world.run_state = ListedVm::RunState::io_error;
    world.settle(1);
    world.run_state = ListedVm::RunState::io_error;
    world.settle(1);
}

}  // namespace

TEST_CASE("rbd: a finding names the data pool that is full") {
    const State state{.image = {"vms/web"}, .is = State::Is::full, .full_pool = "data"};
    CHECK(ceph::finding_of(state).what.starts_with("the pool data is full"));
}

TEST_CASE("rbd: a blocklisted kernel client keeps only the guests away that map an image") {
    State state{.image = {"vms/web"}, .is = State::Is::ready, .blocked_kernel = "192.0.2.1:0/7"};
    CHECK(ceph::image_faults({state}, {web}).empty());
    state.image.is_mapped = true;
    const auto faults = ceph::image_faults({state}, {web});
    REQUIRE(faults.size() == 1);
    CHECK(faults[0].what == wire::VmFault::What::unusable);
    CHECK(faults[0].about.ends_with("192.0.2.1:0/7"));
    CHECK_FALSE(ceph::veto_of({state}));
    CHECK(ceph::is_shut_out({state}));
}

TEST_CASE("rbd: the owner reports a watcher elsewhere that lasts, unless the VM moves") {
    using Goal = wire::VmGoal;
    State watched{.image = {"vms/web"}, .is = State::Is::ready, .elsewhere = {"192.0.2.2"}};
    ceph::ForeignWatchers watchers;
    const auto found = [&](Goal goal) {
        wire::DesiredState desired;
        desired.vms.push_back({.uuid = web, .goal = goal});
        watchers.update_from(desired);
        return watchers.take({watched}, {web});
    };
    for (const Goal goal : {Goal::foreign, Goal::arrive, Goal::leave, Goal::leave, Goal::run})
        CHECK(found(goal).empty());
    CHECK(found(Goal::run).at(0).about.starts_with("192.0.2.2 has vms/web open"));
    CHECK(found(Goal::run).at(0).what == wire::VmFault::What::unfit);
    watched.elsewhere = {"192.0.2.3"};
    CHECK(found(Goal::run).empty());
    watched.image.is_shareable = true;
    CHECK(found(Goal::run).empty());
}

TEST_CASE("rbd: the caps of a login are tested until they pass, and then once an hour") {
    const domain::RbdImage image{"vms/web", {{"username", "libvirt"}}};
    const Instant start = at(std::chrono::hours(5));
    const Instant end = start + ceph::CapsSchedule::pass_lasts;
    ceph::CapsSchedule caps;
    caps.take({{image, State::Is::silent},
               {.image = image, .is = State::Is::ready, .may_break_locks = false}},
              start);
    CHECK(caps.due({image}, start).size() == 1);
    caps.take({{image, State::Is::ready}}, start);
    caps.take({{image, State::Is::ready}}, end - std::chrono::seconds(1));
    CHECK(caps.due({image}, end - std::chrono::seconds(1)).empty());
    CHECK(caps.due({image, {"vms/db", {{"username", "other"}}}}, start).size() == 1);
    CHECK(caps.due({image}, end).size() == 1);
}

TEST_CASE("rbd: the state of an image vetoes a start, or shows that its guest is shut out") {
    using Is = State::Is;
    const domain::RbdImage plain{"vms/web"};
    const domain::RbdImage shared{.name = "vms/web", .is_shareable = true};
    const domain::RbdImage mapped{.name = "vms/web", .is_mapped = true};
    struct Row {
        const char* why;
        State state;
        bool vetoes;
        bool is_shut_out;
    };
    const Row rows[] = {
        {"no watcher", {plain, Is::ready}, false, true},
        {"a watcher elsewhere", {plain, Is::ready, "", {}, {"192.0.2.2"}}, true, false},
        {"a watcher here", {plain, Is::ready, "", {"192.0.2.1"}, {}, true}, true, false},
        {"mapped here", {mapped, Is::ready, "", {"192.0.2.1"}, {}, true}, false, false},
        {"shared with another node", {shared, Is::ready, "", {}, {"192.0.2.2"}}, false, true},
        {"silent", {plain, Is::silent}, true, false},
        {"full", {plain, Is::full}, true, false},
        {"this node is blocked", {plain, Is::blocked}, false, false},
        {"this node cannot ask", {plain, Is::unknown}, false, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(ceph::veto_of({row.state}).has_value() == row.vetoes);
        CHECK(ceph::is_veto_local({row.state, {plain, Is::silent}}) ==
              (!row.vetoes || row.state.is == Is::silent));
        CHECK(ceph::is_shut_out({row.state}) == row.is_shut_out);
        CHECK(ceph::finding_of(row.state).what.empty() == (row.state.is == Is::ready));
    }
    CHECK_FALSE(ceph::is_shut_out({}));
    const State watched{mapped, Is::ready, "", {"192.0.2.1"}, {}, true};
    CHECK_FALSE(ceph::is_shut_out({watched, {mapped, Is::ready}}));
    CHECK(ceph::is_shut_out({watched, {plain, Is::ready}}));
    CHECK(ceph::is_shut_out({{mapped, Is::ready}, {mapped, Is::ready}}));
    CHECK_FALSE(ceph::is_shut_out({{plain, Is::ready}, {plain, Is::silent}}));
}

TEST_CASE("rbd: a VM without a probe address waits for Ceph's answer too") {
    GuardWorld world;
    put_on_rbd(world);
    world.life = SignOfLife{"192.0.2.2 has vms/web open"};
    world.say(wire::VmGoal::run, 4, 1h);
    world.settle();
    CHECK(world.seen().state == wire::VmState::vetoed);
    CHECK_FALSE(world.was(VmAction::start));
    world.life.reset();
    world.clock += 2s;
    world.settle();
    CHECK(world.was(VmAction::start));
}

TEST_CASE("rbd: a stuck guest is ended only after two checks in a row have found it shut out") {
    GuardWorld world;
    put_on_rbd(world);
    world.say(wire::VmGoal::run, 4, 1h);
    world.settle();
    for (const Blocklisted found :
         {Blocklisted::no, Blocklisted::yes, Blocklisted::no, Blocklisted::yes}) {
        world.blocklisted = found;
        stay_stuck(world);
    }
    CHECK_FALSE(world.was(VmAction::destroy));
    stay_stuck(world);
    CHECK(world.was(VmAction::destroy));
    world.done.clear();
    world.settle();
    CHECK(world.was(VmAction::start));
}

TEST_CASE("rbd: a container restarts after a refused read and the loss of its watcher") {
    GuardWorld world;
    put_on_rbd(world);
    world.faults = std::vector<wire::VmFault>{
        {wire::VmFault::What::needs_restart, domain::container_restart_reason, web}};
    world.say(wire::VmGoal::run, 4, 1h);
    world.blocklisted = Blocklisted::yes;
    world.wait(30s);
    for (const Blocklisted found : {Blocklisted::no, Blocklisted::unknown}) {
        CHECK_FALSE(world.was(VmAction::destroy));
        world.blocklisted = found;
        world.reconciler.read_disk({{"pool vms", "vms/web", true}},
                                   {domain::DiskRead::Outcome::failed}, world.now());
        world.wait(30s);
    }
    CHECK_FALSE(world.was(VmAction::destroy));
    world.blocklisted = Blocklisted::yes;
    world.wait(30s);
    CHECK(std::ranges::count(world.done, VmAction::destroy) == 1);
    CHECK(world.seen().state == wire::VmState::running);
}

TEST_CASE("rbd: after reads that hung, a container has as long again to renew its watch") {
    for (const Blocklisted later : {Blocklisted::no, Blocklisted::yes}) {
        GuardWorld world;
        put_on_rbd(world);
        world.faults = std::vector<wire::VmFault>{
            {wire::VmFault::What::needs_restart, domain::container_restart_reason, web}};
        world.duty.storage_timeout = 30s;
        world.say(wire::VmGoal::run, 4, 1h);
        world.wait(5s);
        world.reconciler.located(web, {{"pool vms", "vms/web", true}});
        std::vector<domain::DiskProbe> open;
        for (Duration time{}; time < 140s; time += 1s) {
            world.blocklisted = time < 120s ? Blocklisted::yes : later;
            if (time == 120s) CHECK_FALSE(world.was(VmAction::destroy));
            world.clock += 1s;
            world.show();
            for (const domain::DiskProbe& read : world.step().disk_reads) open.push_back(read);
            if (time < 60s) continue;
            for (const domain::DiskProbe& read : std::exchange(open, {}))
                world.reconciler.read_disk(read, {domain::DiskRead::Outcome::good}, world.now());
        }
        CHECK(world.was(VmAction::destroy) == (later == Blocklisted::yes));
    }
}

TEST_CASE("rbd: while reads pass, a container restarts only for a watch that vanishes for good") {
    using enum Blocklisted;
    struct Row {
        const char* why;
        std::vector<Blocklisted> answers;  ///< the last one repeats
        int restarts;
        Duration span = 90s;
    };
    const Row rows[] = {
        {"a short block", {no, yes}, 1},
        {"the guard has never seen its watch", {yes}, 0},
        {"it may only have been cut off", {no, unknown, yes}, 0},
        {"its watch returns after an outage", {no, unknown, yes, no}, 0, 180s},
        {"a check has met the block", {no, unknown, yes}, 1, 180s},
        {"Linux renews the watch", {no, yes, yes, no}, 0},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        GuardWorld world;
        put_on_rbd(world);
        world.faults = std::vector<wire::VmFault>{
            {wire::VmFault::What::needs_restart, domain::container_restart_reason, web}};
        world.say(wire::VmGoal::run, 4, 1h);
        world.wait(5s);
        world.reconciler.located(web, {{"pool vms", "vms/web", true}});
        std::size_t checks = 0;
        for (Duration time{}; time < row.span; time += 1s) {
            world.blocklisted = row.answers[std::min(checks, row.answers.size() - 1)];
            world.clock += 1s;
            world.show();
            const Tasks tasks = world.step();
            checks += tasks.image_checks.size();
            for (const domain::DiskProbe& read : tasks.disk_reads)
                world.reconciler.read_disk(read, {domain::DiskRead::Outcome::good}, world.now());
        }
        CHECK(checks >= row.answers.size());
        CHECK(std::ranges::count(world.done, VmAction::destroy) == row.restarts);
    }
}

TEST_CASE("rbd: a probe that gets no answer makes its VM unusable on this node at once") {
    std::vector<wire::VmFault> faults{{wire::VmFault::What::unfit, "it lacks caps", VmUuid{}}};
    CHECK(ceph::add_silence(faults, VmUuid{}));
    CHECK(faults.at(1).what == wire::VmFault::What::unusable);
    CHECK_FALSE(ceph::add_silence(faults, VmUuid{}));
}

TEST_CASE("rbd: a QEMU owns only the host's one watch, with a cookie in its heap") {
    const std::string_view map =
        "1000-2000 r-xp 00000000 08:01 17 /usr/bin/kvm\n"
        "5000-6000 rw-p 00000000 00:00 0 [heap]\n"
        "7f0000000000-7f0100000000 rw-p 00000000 00:00 0\n";
    const auto local = [](std::uint64_t cookie) {
        return ceph::Watch{"192.0.2.3:0/28", 7, cookie, true};
    };
    const ceph::Watch remote{"192.0.2.1:0/31", 8, 0x5000, false};
    struct Row {
        const char* why;
        std::vector<ceph::Watch> watches;
        std::uint64_t id;
    };
    const std::vector<Row> rows{
        {"the heap's first byte", {local(0x5000)}, 7},
        {"its last byte, beside the source of a migration", {remote, local(0x5fff)}, 7},
        {"no watch", {}, 0},
        {"another node", {remote}, 0},
        {"a backup on this host leaves a doubt", {local(0x5000), local(0x9000)}, 0},
        {"below the heap", {local(0x4fff)}, 0},
        {"above the heap", {local(0x6000)}, 0},
        {"in the code", {local(0x1000)}, 0},
        {"in the guest's memory", {local(0x7f0000001000)}, 0},
        {"the kernel's client", {local(0xffff000000000001)}, 0},
        {"the address of the whole host", {ceph::Watch{"192.0.2.3:0/0", 7, 0x5000, true}}, 0},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(ceph::own_watch(row.watches, map).value_or(ceph::Watch{}).id == row.id);
        CHECK_FALSE(ceph::own_watch(row.watches, "").has_value());
    }
}

}  // namespace inquest::vmguard::rbd_test
