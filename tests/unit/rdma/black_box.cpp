// The last lines of a node, written where others read them.
#include "rdma/black_box.hpp"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <vector>

namespace inquest::rdma::black_box_test {
namespace {

using Lines = std::vector<std::string>;
using Area = std::array<std::byte, 8 + 40>;

}  // namespace

TEST_SUITE("rdma.black_box") {
    TEST_CASE("what was written last is read in its order") {
        Area area{};
        CHECK(read_box(area, 9).empty());
        record_log_line("one", area);
        record_log_line("two", area);
        CHECK(read_box(area, 9) == Lines{"one", "two"});
        CHECK(read_box(area, 1) == Lines{"two"});
    }

    TEST_CASE("a full one loses its oldest lines, and shows no half of one") {
        Area area{};
        for (int i = 10; i < 40; ++i) {
            record_log_line("line " + std::to_string(i), area);
            const Lines lines = read_box(area, 99);
            REQUIRE_FALSE(lines.empty());
            CHECK(lines.back() == "line " + std::to_string(i));
            for (const std::string& line : lines) CHECK(line.size() == 7);
        }
        CHECK(read_box(area, 99).size() == 4);
    }

    TEST_CASE("a line that is too long is cut, and a break within one is none") {
        Area area{};
        record_log_line("a\nb", area);
        CHECK(read_box(area, 9) == Lines{"a b"});
        record_log_line(std::string(1000, 'x'), area);
        record_log_line("after", area);
        CHECK(read_box(area, 9) == Lines{"after"});
    }

    TEST_CASE("whatever stands there, it is answered") {
        Area area{};
        area.fill(std::byte{0xff});
        CHECK(read_box(area, 9).empty());
        area[20] = area[25] = std::byte{'\n'};
        CHECK(read_box(area, 9) == Lines{std::string(34, '?')});
        CHECK(read_box({}, 9).empty());
    }
}

}  // namespace inquest::rdma::black_box_test
