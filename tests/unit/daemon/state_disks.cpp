#include "heartbeat/daemon/membership/state_disks.hpp"

#include <doctest/doctest.h>

namespace inquest::daemon::state_disks_test {
namespace {

const DiskEvidence works{};
const DiskEvidence fails{.error = Error{"Input/output error"}};
const DiskEvidence pending{.is_pending = true};

struct Scene {
    OwnDisk disk;
    Instant now = Instant{} + 1h;

    /// The state after so many seconds of this evidence.
    std::string_view after(int seconds, const DiskEvidence& evidence) {
        for (int i = 0; i < seconds; ++i) disk.update_from(evidence, now += 1s);
        return word(disk.report().state);
    }
};

}  // namespace

TEST_CASE("state disk: one that fails now and then has one lasting state") {
    Scene scene;
    CHECK(scene.after(1, fails) == "failing");
    CHECK(disk_error(scene.disk.report()).value_or("").find(fails.error.value().message) !=
          std::string::npos);
    CHECK(scene.after(9, works) == "failing");
    CHECK(scene.after(1, fails) == "failing");
    CHECK(scene.after(9, works) == "failing");
    CHECK(scene.after(1, works) == "ok");
    CHECK(!disk_error(scene.disk.report()));
}

TEST_CASE("state disk: it hangs after ten seconds in which the process itself ran") {
    Scene scene;
    CHECK(scene.after(10, pending) == "ok");
    CHECK(scene.after(1, works) == "ok");
    CHECK(scene.after(1, pending) == "ok");
    scene.now += 5min;
    CHECK(scene.after(8, pending) == "ok");
    CHECK(scene.after(1, pending) == "hanging");
    CHECK(scene.after(60, fails) == "hanging");
    CHECK(scene.after(10, works) == "ok");
}

TEST_CASE("state disk: the errors of a full one are no failure") {
    Scene scene;
    CHECK(scene.after(60, {.is_full = true, .error = Error{"No space left on device"}}) == "full");
    CHECK(scene.after(10, {.error = Error{"No space left on device"}}) == "full");
    SUBCASE("the next write succeeds") { CHECK(scene.after(1, works) == "ok"); }
    SUBCASE("the errors go on") { CHECK(scene.after(10, fails) == "failing"); }
}

TEST_CASE("state disk: a peer has recovered once it speaks and no longer repeats its report") {
    PeerDisks disks;
    const MemberId peer(2);
    const Instant start = Instant{} + 1h;
    CHECK_FALSE(disks.has_recovered(peer, start));
    disks.take(peer, {wire::StateDisk::hanging}, start);
    CHECK(word(disks.report(peer).state) == "hanging");
    CHECK_FALSE(disks.has_recovered(peer, start + 5s));
    CHECK(disks.has_recovered(peer, start + 6s));
    disks.update_from(ClusterState{});
    CHECK(word(disks.report(peer).state) == "ok");
}

}  // namespace inquest::daemon::state_disks_test
