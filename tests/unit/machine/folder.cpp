// What the state folder remembers of its machine from one start to the next.
#include "heartbeat/machine/folder.hpp"

#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

namespace inquest::machine::folder_test {
namespace {

const std::string board = "4c4c4544-0042-3510-8050-b4c04f4e3132";
const std::string other = "4c4c4544-0042-3510-8050-b4c04f4e9999";

}  // namespace

TEST_CASE("machine: a mark that one start could not read still tells a copy from the original") {
    struct Row {
        const char* why;
        Marks incomplete;
        Marks copy;
    };
    const Marks original{board, {"a", "b"}, "i"};
    const Row rows[] = {
        {"the cards' driver was not loaded", {board, {}, "i"}, {board, {"c", "d"}, "i"}},
        {"the uuid was unreadable", {"", {"a", "b"}, "i"}, {other, {"a", "b"}, "i"}},
    };
    for (const Row& row : rows) {
        INFO(std::string(row.why));
        const reboot_reason::Folder state;
        const auto id = belongs_here(state.path(), original);
        REQUIRE(id.has_value());
        CHECK(belongs_here(state.path(), row.incomplete) == id);
        CHECK(!belongs_here(state.path(), row.copy).has_value());
        CHECK(belongs_here(state.path(), original) == id);
    }
}

TEST_CASE("machine: cards can be replaced one after the other") {
    const reboot_reason::Folder state;
    const auto id = belongs_here(state.path(), {board, {"a", "b"}, "i"});
    REQUIRE(id.has_value());
    CHECK(belongs_here(state.path(), {board, {"b", "c"}, "i"}) == id);
    CHECK(belongs_here(state.path(), {board, {"c", "d"}, "i"}) == id);
}

TEST_CASE("machine: one with hundreds of virtual functions starts a second time") {
    Marks marks{board, {}, "i"};
    for (int card = 0; card < 512; ++card)
        marks.cards.push_back(fmt::format("02:00:00:00:{:02x}:{:02x}", card / 256, card % 256));
    const reboot_reason::Folder state;
    const auto id = belongs_here(state.path(), marks);
    REQUIRE(id.has_value());
    CHECK(belongs_here(state.path(), marks) == id);
    const auto noted = read_tie(state.path());
    REQUIRE((noted && *noted));
    CHECK((*noted)->marks == marks);
}

}  // namespace inquest::machine::folder_test
