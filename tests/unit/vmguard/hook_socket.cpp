// What the hook writes to the guard's socket, and what the guard reads of it.
#include "vmguard/hook_socket.hpp"

#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::hook_socket_test {

TEST_CASE("hook socket: a question carries the migration's epoch and ticket") {
    const std::string xml =
        "<uuid>" + uuid_text(web) +
        "</uuid><metadata><inquest:guarded xmlns:inquest=\"urn:inquest:guarded\"/>"
        "<inquest:handover xmlns:inquest=\"urn:inquest:handover\" epoch=\"12\" "
        "complete=\"no\"/></metadata>";
    constexpr auto prepare = HookRequest::Operation::prepare;
    CHECK(parse_question(hook_question("prepare", xml, true)) ==
          HookRequest{prepare, web, true, false, 12});
    CHECK(parse_question(hook_question("prepare", with_nonce(xml, UINT64_MAX), true)) ==
          HookRequest{prepare, web, true, false, 12, UINT64_MAX});
}

}  // namespace inquest::vmguard::hook_socket_test
