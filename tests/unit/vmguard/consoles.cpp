// A console's password stays out of the ledger, and the console never starts without one.
#include "vmguard/libvirt/xml/consoles.hpp"

#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::consoles_test {
namespace {

std::string with_consoles(const std::string& vnc, const std::string& spice = "") {
    return "<domain><name>web</name><uuid>" + uuid_text(web) + "</uuid><devices>" +
           "<graphics type='vnc' " + vnc + "/><graphics type='spice' " + spice +
           "/></devices></domain>";
}

bool has(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

const std::string unprotected = with_consoles("");
const std::string locked =
    with_consoles("passwd='s3&amp;cret'", "passwd='other' passwdValidTo='2031-01-01T00:00:00'");

}  // namespace

TEST_CASE("consoles: the ledger's XML has no password, and starts the consoles shut") {
    const wire::VmLookupResult answer = found({.name = "web", .definition = locked}, 0);
    CHECK(answer.problems.empty());
    for (const std::string& agreed : {answer.definition, as_guarded(locked)}) {
        CHECK_FALSE(has(agreed, "cret"));
        CHECK_FALSE(has(agreed, "other"));
        CHECK(has(agreed, R"(type="vnc" passwd="withheld" passwdValidTo="1970-01-01T00:00:01")"));
        CHECK(has(agreed, R"(type="spice" passwd="withheld" passwdValidTo="1970-01-01T00:00:01")"));
        CHECK(console_passwords(agreed).empty());
    }
    CHECK(with_masked_passwords(unprotected) == unprotected);
}

TEST_CASE("consoles: a start gets the passwords back, with their dates") {
    const std::string passwords = console_passwords(locked);
    const std::string xml = with_passwords(as_guarded(locked), passwords, "qwertzui");
    CHECK(has(xml, R"(type="vnc" passwd="s3&amp;cret" />)"));
    CHECK(has(xml, R"(passwd="other" passwdValidTo="2031-01-01T00:00:00")"));
    CHECK_FALSE(lacks_password(as_guarded(locked), passwords));
}

TEST_CASE("consoles: one whose password is missing stays shut") {
    const std::string passwords = console_passwords(with_consoles("", "passwd='other'"));
    const std::string xml = with_passwords(as_guarded(locked), passwords, "qwertzui");
    CHECK(has(xml, R"(type="vnc" passwd="qwertzui" passwdValidTo="1970-01-01T00:00:01")"));
    CHECK(lacks_password(as_guarded(locked), passwords));
    CHECK(console_passwords(xml) == passwords);
}

TEST_CASE("consoles: a new password changes the definition, and another one does not") {
    CHECK_FALSE(is_same_definition(unprotected, locked));
    CHECK(is_same_definition(locked, with_consoles("passwd='new'", "passwd='newer'")));
}

TEST_CASE("consoles: one that other hosts reach without a login is found") {
    CHECK(open_console(with_consoles("listen='0.0.0.0'"), "#vnc_sasl = 1\n") == "vnc");
    CHECK(open_console(with_consoles("", "listen='192.0.2.1'"), "vnc_sasl = 1\n") == "spice");
    CHECK(open_console(unprotected, "vnc_listen = \"0.0.0.0\"\n") == "vnc");
    CHECK(open_console(unprotected, "").empty());
    CHECK(open_console(unprotected, "vnc_listen = '127.0.0.1'\n").empty());
    for (const char* login : {"vnc_sasl = 1  # Kerberos", "vnc_sasl=1\r\n", "vnc_password = '#1'"})
        CHECK(open_console(with_consoles("listen='::'"), login).empty());
    CHECK(open_console(with_consoles("listen='::'"), "vnc_password = \"\" # none") == "vnc");
    CHECK(open_console(with_consoles("listen='127.0.0.1'"), "").empty());
    CHECK(open_console(with_consoles("listen='0.0.0.0'"), "vnc_sasl = 1\n").empty());
    CHECK(open_console(as_guarded(with_consoles("listen='::' passwd='x'")), "").empty());
}

TEST_CASE("consoles: the agreed definition learns of a password that it lacks") {
    const wire::DesiredVm duty{
        .uuid = web, .epoch = 4, .goal = wire::VmGoal::run, .digest = 9, .ownership_index = 4};
    ListedVm vm{.uuid = web,
                .run_state = ListedVm::RunState::running,
                .defined = unprotected,
                .live = unprotected};
    const std::string agreed = as_guarded(unprotected);
    Definition definition;
    track(libvirt_xml(), definition, {duty, agreed, vm});
    REQUIRE_FALSE(definition.unagreed);
    SUBCASE("set in the definition") { vm.defined = with_masked_passwords(locked); }
    SUBCASE("set in the running VM alone") { vm.live = with_masked_passwords(locked); }
    track(libvirt_xml(), definition, {duty, agreed, vm});
    CHECK(definition.unagreed);
    CHECK(is_same_definition(definition.current, locked));
}

}  // namespace inquest::vmguard::consoles_test
