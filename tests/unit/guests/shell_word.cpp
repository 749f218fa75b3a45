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

}  // namespace inquest::shell_word_test
