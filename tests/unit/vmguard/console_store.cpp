// The file in which a console's password travels between nodes.
#include "vmguard/libvirt/console_store.hpp"

#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/libvirt/xml/consoles.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::console_store_test {

TEST_CASE("console store: a password that cannot reach other nodes is an error, and so a finding") {
    const auto with_console = [](const std::string& attributes) {
        return "<domain><name>web</name><uuid>" + uuid_text(web) +
               "</uuid><devices><graphics type='vnc' " + attributes + "/></devices></domain>";
    };
    const std::string locked = with_console("passwd='secret'");
    const std::filesystem::path state = "/nonexistent/inquest";
    const std::string error =
        ConsoleStore(state, as_guarded(locked)).save(console_passwords(locked)).value().message;
    CHECK(error.find("mount one at /nonexistent/inquest/shared") != std::string::npos);
    CHECK_FALSE(ConsoleStore(state, as_guarded(with_console(""))).save(""));
}

}  // namespace inquest::vmguard::console_store_test
