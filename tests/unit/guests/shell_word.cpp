// A suggested command can be pasted, whatever the VM's name is.
#include "heartbeat/base/shell_word.hpp"

#include <doctest/doctest.h>

namespace inquest::shell_word_test {

TEST_CASE("shell word: a name gets quotes only where a shell needs them") {
    CHECK(shell_word("web-1.example") == "web-1.example");
    CHECK(shell_word("Windows 10") == "'Windows 10'");
    CHECK(shell_word("$(reboot)") == "'$(reboot)'");
    CHECK(shell_word("Ann's") == R"('Ann'\''s')");
    CHECK(shell_word("") == "''");
}

TEST_CASE("a name that looks like an option comes last in a command") {
    CHECK(shell_name("web", "n2", "--restart") == "web n2 --restart");
    CHECK(shell_name("my vm") == "'my vm'");
    CHECK(shell_name("-old") == "-- -old");
    CHECK(shell_name("-old one", "n2", "--restart") == "--restart -- '-old one' n2");
}

}  // namespace inquest::shell_word_test
