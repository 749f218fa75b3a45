// How ipmitool is called, and which of a BMC's answers count.
#include "fence/ipmi_call.hpp"

#include "heartbeat/wire/local/fence_identity.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::fence::ipmi_call_test {
namespace {

std::string called(const std::string& agent, const std::vector<FenceOption>& options,
                   const std::vector<FenceOption>& secrets = {}, const std::string& plug = "") {
    const auto call = identity_call({.device = {"bmc", agent, options, ""}, .plug = plug}, secrets);
    if (!call) return "none";
    std::string text;
    for (const std::string& argument : call->arguments) text += argument + " ";
    return text + "<" + call->input;
}

TEST_CASE("an identity is read with the agent's login, and the password on standard input") {
    CHECK(called("fence_ipmilan",
                 {{"cipher", "3"}, {"ip", "a"}, {"lanplus", "True"}, {"login", "u"}},
                 {{"passwd", "\"p w\""}}) ==
          "-I lanplus -H a -U u -C 3 -f /dev/stdin raw 0x06 0x37 <p w");
    CHECK(called("fence_idrac", {{"ip", "a"}}, {{"ipaddr", "b"}}) ==
          "-I lan -H b -P  raw 0x06 0x37 <");
    CHECK(called("fence_ilo4", {{"ip", "a"}, {"port-as-ip", "1"}}, {}, "c")
              .starts_with("-I lanplus -H c "));
}

TEST_CASE("no identity is read where the agent may reach another controller") {
    CHECK(called("fence_redfish", {{"ip", "a"}}) == "none");
    CHECK(called("fence_ipmilan", {}) == "none");
    for (const char* name : {"target", "ipmitool_path", "hexadecimal-kg", "passwd_script"})
        CHECK(called("fence_ipmilan", {{"ip", "a"}}, {{name, "x"}}) == "none");
}

TEST_CASE("only a whole GUID that is set is an identity") {
    const std::string start = " a1 23 45 67 89 ab cd ef a1 23 45 67 89 ab cd";
    const std::uint64_t digest =
        wire::guid_digest(identity_result({.output = start + " ef\n"}).why);
    CHECK(digest != 0);
    CHECK(digest == wire::guid_digest(start + " ef"));
    CHECK(digest != wire::guid_digest(start + " ee"));
    for (const std::string& text : {std::string(), start, start + " ef 00", start + " **",
                                    std::string(32, '0'), std::string(32, 'f')})
        CHECK(wire::guid_digest(text) == 0);
    CHECK(identity_result({.number = 1, .output = start + " ef"}).answer ==
          wire::AgentOutcome::failed);
}

TEST_CASE("an identity proves a power-off only if the BMC took the order, and then said off") {
    const std::string guid = " a1 23 45 67 89 ab cd ef a1 23 45 67 89 ab cd ef\n";
    const std::string taken = "Chassis Power Control: Down/Off\n";
    const std::string off = "Chassis Power is off\n";
    CHECK(identified_off_result({.output = guid + taken + off}) ==
          "a123456789abcdefa123456789abcdef");
    for (const std::string& output :
         {taken + off, guid + off, guid + taken, guid + taken + "Chassis Power is on\n"})
        CHECK_FALSE(identified_off_result({.output = output}));
    CHECK_FALSE(identified_off_result({.number = 1, .output = guid + taken + off}));
}

TEST_CASE("the agent is told no password, under any of its names") {
    std::vector<FenceOption> options{
        {"ip", "a"}, {"ipmitool-path", "/opt/tool"}, {"password", "old"}, {"sudo", "1"}};
    std::vector<FenceOption> secrets{{"login", "u"}, {"passwd", "\"p w\""}, {"passwd_script", "s"}};
    const IpmiLogin login = take_login(options, secrets);
    CHECK(login.ipmitool == "/opt/tool");
    CHECK(login.password == "p w");
    CHECK(login.password_script == "s");
    CHECK(options == std::vector<FenceOption>{{"ip", "a"}});
    CHECK(secrets == std::vector<FenceOption>{{"login", "u"}});
}

}  // namespace
}  // namespace inquest::fence::ipmi_call_test
