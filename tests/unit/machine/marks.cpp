// To which machine a state folder belongs.
#include "heartbeat/machine/marks.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::machine::marks_test {
namespace {

const std::string board = "4c4c4544-0042-3510-8050-b4c04f4e3132";
const std::string other = "4c4c4544-0042-3510-8050-b4c04f4e9999";
const std::string forgotten = "03000200-0400-0500-0006-000700080009";

}  // namespace

TEST_CASE("machine: what makes two machines one") {
    struct Row {
        const char* why;
        Marks noted;
        Marks found;
        bool same;
    };
    const Row rows[] = {
        {"nothing has changed", {board, {"a", "b"}, "i"}, {board, {"a", "b"}, "i"}, true},
        {"a card was replaced", {board, {"a", "b"}, "i"}, {board, {"b", "c"}, "i"}, true},
        {"a board with the same uuid", {board, {"a", "b"}, "i"}, {board, {"c", "d"}, "i"}, false},
        {"its only card was", {board, {"a"}, "i"}, {board, {"c"}, "i"}, true},
        {"the system was installed anew", {board, {"a"}, "i"}, {board, {"a"}, "j"}, true},
        {"a copy of the disk", {board, {"a"}, "i"}, {other, {"c"}, "i"}, false},
        {"another mainboard, with the old cards", {board, {"a"}, "i"}, {other, {"a"}, "i"}, false},
        {"a maker who forgot the uuid: the cards tell",
         {forgotten, {"a", "b"}, "i"},
         {forgotten, {"a", "c"}, "i"},
         true},
        {"the same maker, another machine",
         {forgotten, {"a", "b"}, "i"},
         {forgotten, {"c", "d"}, "i"},
         false},
        {"no marks but the installation", {"", {}, "i"}, {"", {"c"}, "i"}, true},
        {"not even that", {"", {}, "i"}, {"", {}, "j"}, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(is_same_machine(row.noted, row.found) == row.same);
    }
}

TEST_CASE("machine: the file says what was noted, and what is wrong with it") {
    const Tie tie{MachineId(0xabc), {board, {"02:00:00:00:00:01"}, "0123456789abcdef"}};
    CHECK(parse_tie(text_of(tie)) == tie);
    std::string saved_by_windows;
    for (const char letter : text_of(tie))
        saved_by_windows += letter == '\n' ? std::string("\r\n") : std::string{letter};
    CHECK(parse_tie(saved_by_windows) == tie);
    CHECK(parse_tie("").error() == "it lacks `id`");
    CHECK(parse_tie("id = x\n").error() == "line 1: `x` is not a machine ID");
    CHECK(parse_tie("id = 1\ncolour = red").error() ==
          "line 2: `colour` is not a hardware identifier");
}

}  // namespace inquest::machine::marks_test
