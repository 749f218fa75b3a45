// How a guarded VM stands, from what is agreed and what the members say of their guests.
#include "heartbeat/guests/backlog.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <string>

namespace inquest::guests::story_test {
namespace {

using namespace inquest::test;

const Instant start = Instant{} + 1h;

struct Scene {
    VmsTold told;
    VmView view;

    Scene() {
        told.accept(guarded(1));
        for (int number = 1; number <= 3; ++number) tell(number);
    }
    placement::Hosts hosts;

    void tell(int number, std::vector<wire::VmStatus> vms = {}, std::uint32_t free_mib = 4096,
              const char* trouble = "") {
        const placement::HostResources room{
            .as_of = told.told.state.index,
            .ready = std::string_view(trouble).empty(),
            .memory = {.total_mib = 8192, .available_mib = free_mib},
            .vcpus = 4};
        std::erase_if(hosts,
                      [&](const placement::Host& host) { return host.member == id(number); });
        hosts.push_back({id(number), room, 0s});
        view.take(id(number),
                  {.incarnation = Incarnation(4),
                   .ready = std::string_view(trouble).empty(),
                   .error = trouble,
                   .memory_mib = 8192,
                   .memory_free_mib = free_mib,
                   .vcpus = 4,
                   .vms = std::move(vms)},
                  start);
    }
    VmOverview picture(Duration later) const {
        return overview_of(told.told.state, view, hosts, start + later, 1000);
    }
};

wire::VmStatus seen(wire::VmState state, const char* why = "", std::uint64_t epoch = 1) {
    return {.uuid = uuid(1), .epoch = epoch, .state = state, .why = why, .storage = ""};
}

}  // namespace

TEST_CASE("guest story: the last report of a silent owner does not count") {
    Scene scene;
    scene.told.accept(given(1, 1));
    scene.tell(1, {seen(wire::VmState::running, "", 1)});
    VmOverview picture = scene.picture(1s);
    picture.silent = {id(2)};
    CHECK(summary_of(picture, scene.told.vm(1)).state == "running");
    picture.silent = {id(1)};
    const VmSummary shown = summary_of(picture, scene.told.vm(1));
    CHECK(shown.state == "unknown");
    CHECK(shown.why == "n1 owns it, and is silent");
    CHECK(shown.since_seen == Duration(1s));
}

TEST_CASE("guest story: a node whose ledger lags believes the newest owner that has the guest") {
    Scene scene;
    scene.told.accept(given(1, 1));
    const GuardedVm& vm = *scene.told.told.state.vms.vm(uuid(1));
    scene.tell(3, {seen(wire::VmState::running, "", 2)});
    const VmSummary shown = summary_of(scene.picture(0s), vm);
    CHECK(shown.state == "running");
    CHECK(shown.later_owner == id(3));
    CHECK(shown.later_epoch == 2);
    CHECK(explain_vm(scene.picture(0s), vm).claim.starts_with("vm1 is running on n3"));
    CHECK(summary_of(scene.picture(6s), vm).state == "unknown");

    scene.tell(2, {seen(wire::VmState::starting, "", 3)});
    CHECK(summary_of(scene.picture(0s), vm).state == "unknown");
}

TEST_CASE("guest story: a guest runs on through the new epoch after a failed migration") {
    Scene scene;
    scene.told.accept(given(1, 1));
    scene.tell(1, {seen(wire::VmState::running)});
    GuardedVm vm = *scene.told.told.state.vms.vm(uuid(1));
    ++vm.epoch;
    CHECK(summary_of(scene.picture(0s), vm).state == "starting");
    vm.destination = id(2);
    CHECK(summary_of(scene.picture(0s), vm).state == "running");
}

TEST_CASE("guest story: reports that have waited through a stall do not count") {
    Backlog backlog;
    const auto is_dropped_at = [&](Duration time) {
        backlog.note_awake(Instant{} + time);
        return backlog.is_draining();
    };
    CHECK_FALSE(is_dropped_at(100s));
    CHECK_FALSE(is_dropped_at(105s));
    CHECK(is_dropped_at(140s));
    CHECK(is_dropped_at(140s + 900ms));
    CHECK_FALSE(is_dropped_at(141s));
}

TEST_CASE("guest story: one word and one reason") {
    using State = wire::VmState;
    struct Row {
        const char* why;
        std::function<void(Scene&)> happens;
        std::string_view state;
        const char* reason;  ///< a part of it
        Duration later = 0s;
    };
    const Row rows[] = {
        {"nobody wants it",
         [](Scene& scene) {
             scene.told.accept(VmTargetSet{uuid(1), TargetRole::stopped});
         },
         "stopped", ""},
        {"it is about to be given", [](Scene&) {}, "starting", "about to start"},
        {"the cluster only observes",
         [](Scene& scene) { scene.told.told.accept(ArmedSet{Armed::no}); }, "waiting",
         "inquest arm"},
        {"it fits nowhere",
         [](Scene& scene) {
             for (int number = 1; number <= 3; ++number) scene.tell(number, {}, 512);
         },
         "waiting", "no node that may run it has 1024 MiB free: n1 has 512 MiB free"},
        {"its node has just been given it", [](Scene& scene) { scene.told.accept(given(1, 1)); },
         "starting", "n1"},
        {"it runs",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.tell(1, {seen(State::running)});
         },
         "running", ""},
        {"what was said of an ownership before says nothing",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.told.accept(released(1, 1, 1));
             scene.told.accept(given(1, 1, 2));
             scene.tell(1, {seen(State::running, "", 1)});
         },
         "starting", ""},
        {"another node starts it under a later epoch",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.tell(2, {seen(State::starting, "", 2)});
         },
         "unknown", "this node's ledger lags"},
        {"its address answers",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.tell(1, {seen(State::vetoed, "192.0.2.80 answers")});
         },
         "vetoed", "192.0.2.80 answers"},
        {"its guard does not run",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.tell(1, {}, 0, "inquest-guardd does not run");
         },
         "unknown", "inquest-guardd does not run"},
        {"it has failed too often",
         [](Scene& scene) {
             for (std::uint64_t epoch = 1; epoch <= 4; ++epoch) {
                 scene.told.accept(given(1, 1, epoch));
                 scene.told.accept(failed(1, 1, 1000, VmFailure::What::start_failed, epoch));
                 scene.told.accept(released(1, 1, epoch));
             }
         },
         "failed", "inquest vm start vm1"},
        {"its owner is silent", [](Scene& scene) { scene.told.accept(given(1, 1)); }, "unknown",
         "does not report its VMs", 6s},
        {"its owner is condemned",
         [](Scene& scene) {
             scene.told.accept(given(1, 3));
             condemn(scene.told.told, 3);
         },
         "unknown", "inquest explain n3", 6s},
        {"it said a moment ago that it runs, and is lost",
         [](Scene& scene) {
             scene.told.accept(given(1, 3));
             scene.tell(3, {seen(State::running)});
             condemn(scene.told.told, 3);
         },
         "unknown", "n3 is lost; vm1 starts elsewhere"},
        {"it has migrated in, and has no owner yet",
         [](Scene& scene) { scene.tell(2, {seen(State::paused, "", 0)}); }, "paused", "on n2"},
        {"its owner runs it, and does not know yet that it owns it",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.tell(1, {seen(State::running, "", 0)});
         },
         "running", ""},
        {"a clone reports in the place of its owner",
         [](Scene& scene) {
             scene.told.accept(given(1, 1));
             scene.view.take(id(1),
                             {.incarnation = Incarnation(5), .ready = true, .error = "", .vms = {}},
                             start);
         },
         "unknown", "earlier boot"},
        {"the fencing of its owner is held",
         [](Scene& scene) {
             scene.told.accept(given(1, 3));
             condemn(scene.told.told, 3, Hold::storm);
         },
         "unknown", "`inquest release n3`"},
        {"maintenance spares its silent owner",
         [](Scene& scene) {
             scene.told.accept(given(1, 3));
             scene.told.accept(MaintenanceSet{
                 .member = id(3), .maintenance = Maintenance::on, .keeps_vms = true});
         },
         "unknown", "`inquest confirm-off n3`", 1min},
        {"somebody has started it by hand",
         [](Scene& scene) { scene.tell(2, {seen(State::running, "", 0)}); }, "running", "on n2"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Scene scene;
        row.happens(scene);
        const VmOverview picture = scene.picture(row.later);
        const VmSummary standing = summary_of(picture, scene.told.vm(1));
        CHECK(standing.state == row.state);
        CAPTURE(standing.why);
        CHECK(standing.why.find(row.reason) != std::string::npos);
        const Explanation told = explain_vm(picture, scene.told.vm(1));
        CHECK(told.claim.find(row.state) != std::string::npos);
    }
}

TEST_CASE("guest story: without a coordinator only a guest that is seen has a state") {
    Scene scene;
    const auto shown = [&] {
        VmOverview picture = scene.picture(0s);
        picture.is_in_quorum = false;
        return summary_of(picture, *picture.state.vms.vm(uuid(1)));
    };
    scene.told.accept(given(1, 1));
    scene.tell(1, {seen(wire::VmState::absent, "there is no lease")});
    CHECK(shown().state == "unknown");
    CHECK(shown().why ==
          "this node has no coordinator or no lease; its last known state is starting (there is no "
          "lease)");
    scene.tell(1, {seen(wire::VmState::running)});
    CHECK(shown().state == "running");
    scene.tell(1, {seen(wire::VmState::absent, "there is no lease")});
    CHECK(shown().state == "unknown");
    CHECK(shown().why ==
          "n1 has halted it, because its lease has ended; another node may have started it since");
}

TEST_CASE("guest story: an unknown VM comes with the age of the last evidence") {
    Scene scene;
    scene.told.accept(given(1, 1));
    scene.tell(1, {seen(wire::VmState::running)});
    CHECK_FALSE(summary_of(scene.picture(1s), scene.told.vm(1)).since_seen);
    scene.view.take(
        id(1),
        {.incarnation = Incarnation(4), .ready = true, .vms = {seen(wire::VmState::unknown)}},
        start + 40s);
    const VmSummary standing = summary_of(scene.picture(42s), scene.told.vm(1));
    CHECK((standing.state == "unknown" && standing.since_seen == 42s));
}

TEST_CASE("guest story: explain names every obstacle of each node") {
    Scene scene;
    scene.tell(2, {}, 512);
    scene.hosts.back().findings = std::make_shared<placement::Findings>(
        placement::Findings{{.text = "no bridge br0", .vms = {uuid(1)}}});
    scene.tell(3, {}, 0, "libvirt does not answer");
    const VmOverview picture = scene.picture(0s);
    std::string claims;
    for (const Explanation& one : explain_vm(picture, scene.told.vm(1)).because)
        claims += one.claim + "\n";
    CHECK(claims.ends_with(
        "n1 could run it\n"
        "n2 has 512 MiB free, and 1024 are needed; it cannot run it (no bridge br0)\n"
        "n3 cannot: libvirt does not answer\n"));
    CHECK(fitting_members(picture, scene.told.vm(1)) == std::vector{id(1)});
}

TEST_CASE("guest story: a cause that several nodes share is named once") {
    Scene scene;
    for (placement::Host& host : scene.hosts)
        host.findings = std::make_shared<placement::Findings>(
            placement::Findings{{.text = "no bridge br0", .vms = {uuid(1)}}});
    CHECK(obstacles_of_hosts(scene.picture(0s), scene.told.vm(1)) ==
          "n1, n2 and n3 cannot run it (no bridge br0)");
}

TEST_CASE("guest view: a member's words count for five seconds, and for one boot") {
    VmView view;
    const VmsTold told;
    wire::HypervisorReport sight{
        .incarnation = Incarnation(4), .ready = true, .error = "", .vms = {}};
    sight.vms = {seen(wire::VmState::running)};
    view.take(id(1), sight, start);
    CHECK(view.room(id(1), start + 5s) != nullptr);
    CHECK(view.room(id(1), start + 5s + 1ns) == nullptr);
    CHECK(view.vm(id(1), uuid(1), start + 5s) != nullptr);
    CHECK(view.vm(id(1), uuid(1), start + 5s + 1ns) == nullptr);
    CHECK(view.vm(id(2), uuid(1), start) == nullptr);
    sight.incarnation = Incarnation(5);
    sight.vms.clear();
    view.take(id(1), sight, start);
    CHECK(view.vm(id(1), uuid(1), start) == nullptr);
    view.take(id(9), sight, start);
    view.update_from(told.told.state);
    CHECK(view.room(id(9), start) == nullptr);
    CHECK(view.room(id(1), start) != nullptr);
}

}  // namespace inquest::guests::story_test
