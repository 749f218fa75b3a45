// A change of disks that the cluster has not seen: the node was cut off, or its guard was down.
#include "heartbeat/wire/local/awaited_node.hpp"
#include "tests/unit/vmguard/following_host.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::following_test {
namespace {

/// The start on n2 after the death of `host`, by its note.
tl::expected<ActionRequest, ActionError> next_start(
    const Host& host, const std::string& node = "n2", std::uint64_t epoch = 2,
    const std::vector<std::string>& ready_peers = {}, const std::vector<std::string>& off = {}) {
    return follow_note(libvirt_xml(),
                       {.definition = host.agreed,
                        .disks = host.duty.disks,
                        .note_owner = NoteOwner{web, 0, node, epoch},
                        .ready_peers = ready_peers,
                        .off_nodes = off,
                        .condemned_nodes = {"n1"}},
                       host.note, identity_of);
}

TEST_CASE("following: disks that a cut-off node may write are not agreed before a start") {
    Host host(5);
    host.pass(1s);
    host.end();
    host.become(Goal::unowned);
    host.condemned = {"n2"};
    host.known_to_peers = "nfs:/vms#1";
    host.duty.ownership_index = ++host.duty.epoch;
    host.duty.goal = Goal::stop;
    host.seen.defined = as_guarded(vm(disk("/vms/top")));
    host.pass(10s);
    CHECK(first_disk(host.agreed) == "/srv/base");
    host.off = {"n2"};
    host.pass(10s);
    CHECK(first_disk(host.agreed) == "/vms/top");
}

TEST_CASE("following: a node that is cut off tells its successor by a note") {
    Host host(5);
    host.pass(1s);
    host.commits = host.is_renewed = false;
    host.seen.live = host.seen.defined = overlay;
    host.pass(10s);
    CHECK(host.seen.run_state == RunState::running);
    CHECK(first_disk(next_start(host).value().definition) == "/srv/top");
    SUBCASE("its own libvirt knows better, unless another node has owned the VM") {
        CHECK(first_disk(next_start(host, "n1").value().definition) == "/srv/base");
        CHECK(first_disk(next_start(host, "n1", 3).value().definition) == "/srv/top");
    }
    SUBCASE("a block job may have pivoted") {
        host.seen.live = copying;
        host.pass(1s);
        CHECK(next_start(host).error().message.starts_with("n1 changed its disks"));
    }
    SUBCASE("no storage cut covers the new disk") {
        host.seen.live = host.seen.defined = vm(disk("/vms/top"));
        host.pass(1s);
        CHECK_FALSE(next_start(host));
        CHECK_FALSE(next_start(host, "n2", 2, {}, {"n3"}));
        CHECK(first_disk(next_start(host, "n2", 2, {}, {"n1"}).value().definition) == "/vms/top");
        // The owner in between may run it there, behind a cut of the agreed storage.
        CHECK_FALSE(next_start(host, "n3", 3, {}, {"n1"}));
        // Only a start that the power-off would allow asks for it.
        CHECK(next_start(host).error().message == wire::awaited_node_reason("n1"));
        CHECK(next_start(host, "n3", 3).error().message != wire::awaited_node_reason("n1"));
        ActionRequest defined_by_hand{.definition = host.seen.live,
                                      .note_owner = NoteOwner{web, 0, "n2", 2},
                                      .condemned_nodes = {"n1"}};
        CHECK_FALSE(follow_note(libvirt_xml(), defined_by_hand, host.note, identity_of));
        defined_by_hand.off_nodes = {"n1"};
        CHECK(follow_note(libvirt_xml(), defined_by_hand, host.note, identity_of));
    }
    SUBCASE("a local disk brings the VM back to its node") {
        host.seen.live = host.seen.defined = vm(disk("/local/new"));
        host.pass(1s);
        host.note = note_text({web, 0, "n1", 1}, {{.disk = 7, .storage = 7}}, host.seen.live);
        CHECK(next_start(host, "n2", 2, {"n3"}).error().kind == ActionError::Kind::outdated);
        CHECK(next_start(host, "n2", 2, {"n1"}).error().kind == ActionError::Kind::wrong_disk);
        CHECK(first_disk(next_start(host, "n1", 3).value().definition) == "/local/new");
    }
    SUBCASE("the note is damaged") {
        host.note.resize(5);
        CHECK_FALSE(next_start(host));
    }
    SUBCASE("the agreement ends the note") {
        host.commits = true;
        host.pass(3s);
        CHECK(first_disk(host.agreed) == "/srv/top");
        CHECK(host.note.empty());
    }
}

TEST_CASE("following: no disk is agreed on while an outdated note may be left") {
    Host host(5);
    host.note_result = NoteResult::outdated;
    host.seen.live = host.seen.defined = overlay;
    host.pass(4s);
    CHECK(host.duty.drift == Drift::changing);
    host.note_result = NoteResult::absent;
    host.pass(4s);
    CHECK(host.duty.drift == Drift::none);
    CHECK(first_disk(host.agreed) == "/srv/top");
}

TEST_CASE("following: a guest whose new disk can be told to nobody stands still") {
    Host host(5);
    host.note_result = NoteResult::absent;
    host.commits = host.is_renewed = false;
    host.pass(5s);
    host.seen.live = host.seen.defined = overlay;
    host.pass(1500ms);
    CHECK(host.seen.run_state == RunState::paused);
    host.commits = host.is_renewed = true;
    host.pass(2s);
    CHECK(host.seen.run_state == RunState::running);
    CHECK(first_disk(host.agreed) == "/srv/top");
}

TEST_CASE("following: only a new listing ends the mark of an unwatched VM") {
    Host host(5);
    host.is_listed = false;
    host.pass(3s);
    host.duty.drift = Drift::unwatched;
    host.pass(3s);
    CHECK(host.duty.drift == Drift::unwatched);
    host.is_listed = true;
    host.pass(1s);
    CHECK(host.duty.drift == Drift::none);
}

TEST_CASE("following: a node that comes back knows the disks of its unwatched VM") {
    Host host(5);
    host.duty.drift = Drift::unwatched;
    host.seen.defined = overlay;
    host.reboot();
    host.become(Goal::run);
    host.pass(2s);
    CHECK(host.seen.run_state == RunState::running);
    CHECK(first_disk(host.agreed) == "/srv/top");
}

TEST_CASE("following: an unwatched VM that has never started on this node starts") {
    Host host(5);
    host.end();
    host.seen.defined.clear();
    host.records.clear();
    host.duty.goal = Goal::foreign;
    host.reboot();
    host.become(Goal::foreign);
    host.duty.drift = Drift::unwatched;
    host.reboot();
    host.become(Goal::run);
    host.pass(2s);
    CHECK(host.seen.run_state == RunState::running);
    CHECK(host.duty.drift == Drift::none);
}

TEST_CASE("following: libvirt keeps no record of the disks of an unwatched transient VM") {
    Host host(5);
    host.duty.drift = Drift::unwatched;
    host.seen.defined.clear();
    host.reboot();
    host.become(Goal::run);
    host.pass(2s);
    CHECK(host.seen.run_state == RunState::off);
    CHECK(host.duty.drift == Drift::changing);
}

}  // namespace
}  // namespace inquest::vmguard::following_test
