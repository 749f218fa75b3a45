// The notification targets and the mutes in the ledger.
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::notification_test {

TEST_CASE("notification targets: set, replaced and removed, up to the limit") {
    auto told = test::fenced_cluster(3);
    CHECK(told.tell(NotifyTarget{"../keys", "a"}) == EntryRefusal::malformed);
    for (std::size_t i = 0; i < notify_targets_max; ++i)
        CHECK(told.tell(NotifyTarget{"t" + std::to_string(i), "a"}) == EntryRefusal::none);
    CHECK(told.tell(NotifyTarget{"more", "a"}) == EntryRefusal::no_room);
    CHECK(told.tell(NotifyTarget{"t0", "a"}) == EntryRefusal::already);
    CHECK(told.tell(NotifyTarget{"t0", "b"}) == EntryRefusal::none);
    CHECK(told.tell(NotifyTarget{"t0", ""}) == EntryRefusal::none);
    CHECK(told.tell(NotifyTarget{"t0", ""}) == EntryRefusal::already);
}

TEST_CASE("mutes: set, replaced, ended and expired, up to the limit") {
    auto told = test::fenced_cluster(3);
    const auto mute = [&](const std::string& subject, std::int64_t now, std::uint32_t length) {
        return told.tell(FindingMuted{"path-down", subject, "alice", now, length});
    };
    for (std::size_t i = 0; i < mutes_max; ++i)
        CHECK(mute(std::to_string(i), 100, 60) == EntryRefusal::none);
    CHECK(mute("more", 159, 60) == EntryRefusal::no_room);
    CHECK(mute("0", 100, 600) == EntryRefusal::none);
    CHECK(mute("1", 100, 0) == EntryRefusal::none);
    CHECK(told.state.mutes.size() == mutes_max - 1);
    CHECK(mute("more", 160, 60) == EntryRefusal::none);
    CHECK(told.state.mutes.size() == 2);
}

TEST_CASE("level 2 has no notification targets, and level 3 no mutes") {
    CHECK(test::cluster_of(3, 2).tell(NotifyTarget{"mail", "a"}) == EntryRefusal::old_level);
    CHECK(test::cluster_of(3, 2).tell(Notified{"mail", "+1"}) == EntryRefusal::old_level);
    CHECK(test::cluster_of(3, 3).tell(FindingMuted{"path-down", "0", "alice", 100, 60}) ==
          EntryRefusal::old_level);
}

}  // namespace inquest::notification_test
