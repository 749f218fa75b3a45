// How often knet pings between two members.
#include "heartbeat/bus/ping_timers.hpp"

#include <doctest/doctest.h>

namespace inquest::bus::pings_test {

TEST_CASE("only a large cluster pings less often, and never between voters or with a newcomer") {
    const MemberConfig voter{.votes = true};
    const MemberConfig learner{.votes = false};
    const MemberConfig invited{.votes = false, .joined = false};
    CHECK(ping_interval_between(learner, learner, 5) == 0s);
    CHECK(ping_interval_between(voter, voter, 64) == 0s);
    CHECK(ping_interval_between(learner, invited, 64) == 0s);
    CHECK(ping_interval_between(learner, voter, 64) == 1s);
    CHECK(ping_interval_between(learner, learner, 6) == 1s);
    CHECK(ping_interval_between(learner, learner, 32) == 4s);
    CHECK(pinging_each(4s).timeout == 20s);
}

}  // namespace inquest::bus::pings_test
