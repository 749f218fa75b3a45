// Where and when a VM starts after failed starts.
#include "tests/unit/placement/planning.hpp"

#include <string>
#include <vector>

namespace inquest::test::failed_starts_test {

using namespace planning;

TEST_CASE("placement: a request keeps the nodes of failed starts at the end") {
    VmsTold guests;
    guests.accept(guarded(1));
    const auto fail_on = [&](int node, std::uint64_t epoch) {
        guests.accept(given(1, node, epoch));
        guests.accept(failed(1, node, 1000, VmFailure::What::start_failed, epoch));
        guests.accept(released(1, node, epoch));
    };
    const auto next = [&] { return next_of(guests, {host(1), host(2)}, 1000); };
    const VmTargetSet start{uuid(1), TargetRole::running};
    fail_on(1, 1);
    SUBCASE("the nodes take turns") {
        fail_on(2, 2);
        guests.accept(start);
        CHECK(recent_failures(guests.vm(1)) == 0);
        CHECK(guests.tell(start) == "already");
        CHECK(next() == "vm1->n1");
        fail_on(1, 3);
        guests.accept(start);
        CHECK(next() == "vm1->n2");
    }
    SUBCASE("a move keeps the record") {
        guests.accept(given(1, 2, 2));
        guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(3)});
        CHECK(guests.vm(1).failures.size() == 1);
    }
    SUBCASE("a request for that node clears it") {
        guests.accept(VmTargetSet{uuid(1), TargetRole::running, id(1)});
        CHECK(guests.vm(1).failures.empty());
    }
    SUBCASE("a start request for the running VM clears it") {
        guests.accept(given(1, 2, 2));
        guests.accept(start);
        CHECK(guests.vm(1).failures.empty());
    }
}

TEST_CASE("placement: after failures") {
    struct Row {
        const char* why;
        std::vector<VmFailed> failures;
        std::int64_t now;
        std::string next;
    };
    const auto at_n1 = [](std::int64_t seconds, std::uint64_t epoch) {
        return failed(1, 1, seconds, VmFailure::What::start_failed, epoch);
    };
    const Row rows[] = {
        {"its start has failed on n1: at once elsewhere", {at_n1(1000, 1)}, 1000, "vm1->n2"},
        {"twice: in a while", {at_n1(1000, 1), at_n1(1010, 2)}, 1039, "vm1 pausing"},
        {"... which is over", {at_n1(1000, 1), at_n1(1010, 2)}, 1040, "vm1->n2"},
        {"a clock that was set back holds up nobody",
         {at_n1(1000, 1), at_n1(1010, 2)},
         900,
         "vm1->n2"},
        {"more often than it may",
         {at_n1(1000, 1), at_n1(1010, 2), at_n1(1020, 3), at_n1(1030, 4)},
         100'000,
         "vm1 given-up"},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        VmsTold guests;
        guests.accept(guarded(1));
        std::uint64_t epoch = 0;
        for (const VmFailed& failure : row.failures) {
            guests.accept(given(1, 1, ++epoch));
            guests.accept(failure);
            guests.accept(released(1, 1, epoch));
        }
        CHECK(next_of(guests, {host(1), host(2)}, row.now) == row.next);
    }
    CHECK(restart_backoff(1) == 0s);
    CHECK(restart_backoff(2) == 30s);
    CHECK(restart_backoff(3) == 60s);
    CHECK(restart_backoff(100) == 5min);
}

}  // namespace inquest::test::failed_starts_test
