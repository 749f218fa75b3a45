// Which power states of older probes still hold.
#include "heartbeat/fencing/power_history.hpp"

#include "heartbeat/wire/local/fence_line.hpp"
#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

namespace inquest::fencing::power_history_test {

using namespace inquest::test;

TEST_CASE("power history: a newer answer or a boot outdates the opposite state") {
    const Instant start = Instant{} + 1h;
    Told told = fenced_cluster();
    PowerHistory history;
    history.update_from(told.state, start);
    history.take(id(3), "pdu-a", wire::PowerReply::off, start + 2s);
    CHECK(history.is_outdated(id(3), "pdu-a", wire::PowerReply::on, start));
    CHECK_FALSE(history.is_outdated(id(3), "pdu-b", wire::PowerReply::on, start));
    CHECK_FALSE(history.is_outdated(id(3), "pdu-a", wire::PowerReply::none, start));
    CHECK_FALSE(history.is_outdated(id(3), "pdu-a", wire::PowerReply::off, start));

    told.accept(IncarnationBegun{id(3), Incarnation(5), 50U});
    history.update_from(told.state, start + 3s);
    CHECK(history.is_outdated(id(3), "pdu-a", wire::PowerReply::off, start + 2s));
    CHECK_FALSE(history.is_outdated(id(3), "pdu-a", wire::PowerReply::off, start + 4s));
}

TEST_CASE("power history: the lifting of a cut outdates its \"off\"") {
    const Instant start = Instant{} + 1h;
    Told told = fenced_cluster();
    PowerHistory history;
    told.state.member(id(3))->unfencings = {{.device = "pdu-a"}};
    history.update_from(told.state, start);
    told.state.member(id(3))->unfencings.clear();
    history.update_from(told.state, start + 2s);
    history.update_from(told.state, start + 9s);
    CHECK(history.is_outdated(id(3), "pdu-a", wire::PowerReply::off, start + 1s));
    CHECK_FALSE(history.is_outdated(id(3), "pdu-b", wire::PowerReply::off, start + 1s));
    CHECK_FALSE(history.is_outdated(id(3), "pdu-a", wire::PowerReply::off, start + 3s));
}

}  // namespace inquest::fencing::power_history_test
