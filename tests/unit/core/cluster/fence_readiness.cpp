// Would a node's levels switch it off, by what members have seen of its devices?
#include "heartbeat/core/cluster/fence_readiness.hpp"

#include "tests/unit/core/cluster/fence_states.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::test::fence_readiness_test {

TEST_CASE("fence readiness: of the levels, by what was seen") {
    const DeviceSight bmc_ready{"bmc-n3", true};
    const DeviceSight bmc_dead{"bmc-n3", false};
    const DeviceSight a_ready{"pdu-a", true};
    const DeviceSight b_ready{"pdu-b", true};
    const DeviceSight b_dead{"pdu-b", false};
    struct Row {
        const char* why;
        std::vector<const char*> levels;
        std::optional<Trusted> watchdog;
        std::vector<DeviceSight> sights;
        std::string_view found;
    };
    const Row rows[] = {
        {"no plan", {}, {}, {bmc_ready}, "unplanned"},
        {"a person alone", {"operator"}, {}, {}, "unplanned"},
        {"nobody has asked it", {"bmc-n3"}, {}, {}, "unknown"},
        {"it is ready", {"bmc-n3"}, {}, {bmc_ready}, "ready"},
        {"it is not", {"bmc-n3"}, {}, {bmc_dead}, "unfenceable"},
        {"from one member is enough", {"bmc-n3"}, {}, {bmc_dead, bmc_ready}, "ready"},
        {"a person's level switches nothing off",
         {"bmc-n3", "operator"},
         {},
         {bmc_dead},
         "unfenceable"},
        {"both strips are", {"pdu-a+pdu-b"}, {}, {a_ready, b_ready}, "ready"},
        {"one of two strips is not", {"pdu-a+pdu-b"}, {}, {a_ready, b_dead}, "unfenceable"},
        {"one is not, whatever the other is", {"pdu-a+pdu-b"}, {}, {b_dead}, "unfenceable"},
        {"one of two was not asked", {"pdu-a+pdu-b"}, {}, {a_ready}, "unknown"},
        {"the second level would", {"bmc-n3", "pdu-a"}, {}, {bmc_dead, a_ready}, "later-level"},
        {"the first may do as well", {"bmc-n3", "pdu-a"}, {}, {a_ready}, "unknown"},
        {"the first would, the second was not asked",
         {"bmc-n3", "pdu-a"},
         {},
         {bmc_ready},
         "ready"},
        {"itself, trusted", {"bmc-n3", "self"}, Trusted::yes, {bmc_dead}, "later-level"},
        {"itself, not trusted", {"bmc-n3", "self"}, Trusted::no, {bmc_dead}, "unfenceable"},
        {"itself, of whose watchdog nothing is known",
         {"bmc-n3", "self"},
         {},
         {bmc_dead},
         "unknown"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        AgreedMember member;
        member.id = id(3);
        for (const char* level : row.levels) member.fence.levels.push_back(*parse_level(level));
        if (row.watchdog)
            member.self_fencing = SelfFencing{{WatchdogKind::hardware, *row.watchdog, 9s}, 30s};
        CHECK(word(readiness_of(member, row.sights)) == row.found);
    }
}

}  // namespace inquest::test::fence_readiness_test
