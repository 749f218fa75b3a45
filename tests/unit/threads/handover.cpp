// Between two threads without a lock: what is put last, and what is put in its order.
#include "heartbeat/base/threads/handover.hpp"

#include <doctest/doctest.h>

namespace inquest::threads::handover_test {

TEST_SUITE("threads.handover") {
    TEST_CASE("the newest wins, and is taken once") {
        NewestWins<int> place;
        CHECK(place.take() == nullptr);
        place.place() = 1;
        CHECK(place.publish());
        place.place() = 2;
        CHECK_FALSE(place.publish());
        const int* taken = place.take();
        REQUIRE(taken != nullptr);
        CHECK(*taken == 2);
        place.place() = 3;
        CHECK(*taken == 2);
        CHECK(place.publish());
        CHECK(*taken == 2);
        REQUIRE(place.take() != nullptr);
        CHECK(place.take() == nullptr);
    }

    TEST_CASE("a queue keeps its order and its bound") {
        Queue<int> queue{2};
        CHECK(queue.push(7));
        CHECK(queue.push(8));
        CHECK_FALSE(queue.push(9));
        CHECK(queue.pop() == 7);
        CHECK(queue.pop() == 8);
        CHECK_FALSE(queue.pop());
        CHECK(queue.first() == nullptr);
        for (const int number : {1, 2}) {
            REQUIRE(queue.place() != nullptr);
            *queue.place() = number;
            queue.put();
        }
        CHECK(queue.place() == nullptr);
        for (const int number : {1, 2}) {
            REQUIRE(queue.first() != nullptr);
            CHECK(*queue.first() == number);
            queue.drop();
        }
        CHECK(queue.first() == nullptr);
        CHECK(queue.place() != nullptr);
    }
}

}  // namespace inquest::threads::handover_test
