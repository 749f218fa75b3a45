// Targets, and what a hostile name becomes in each form of a message.
#include "heartbeat/notify/payload.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::notify::payload_test {
namespace {

bool has(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

Message about(const std::string& vm) {
    const Problem problem{.vm = vm, .is_failure = true, .what = vm + " is down"};
    return compose({.begun = {Tracked{.problem = problem}}}, {.cluster = "lab", .node = "n1"}, {});
}

}  // namespace

TEST_CASE("payload: a name adds no header, mention or control character") {
    const Message message = about("a\r\nBcc: x@example.org <!channel>\x1b[2J\xc2\x9b\xff");
    const std::string mail = mail_text({.mail = {"root"}}, message, "n1");
    for (const char* part : {"\nBcc", "\r", "\x1b", "\xc2\x9b", "\xff"}) CHECK(!has(mail, part));
    CHECK(has(webhook_post({.webhook = "slack"}, "", message).body, "&lt;!channel&gt;"));
    CHECK(has(mail_text({}, about("Büro"), "n1"),
              "Subject: =?UTF-8?B?W2xhYl0gQsO8cm8gaXMgZG93bg==?=\n"));
}

TEST_CASE("target: no secret gets into the settings, and no address becomes an option") {
    for (const Target& target :
         {Target{}, Target{.mail = {"-oQ"}}, Target{.mail = {"a@example.org\nBcc: b"}},
          Target{.mail = {"root"}, .smtp = "smtp://example.org"},
          Target{.mail = {"a@example.org"}, .smtp = "smtp://u:p@example.org"},
          Target{.mail = {std::string(900, 'a')}},
          Target{.webhook = "slack", .url = "https://example.org/T0/B0/X"},
          Target{.webhook = "gotify", .url = "https://example.org/?token=x"},
          Target{.webhook = "json", .url = "file:///etc/passwd"}, Target{.program = "page"}}) {
        CAPTURE(to_settings(target));
        CHECK(check(target).has_value());
    }
    CHECK(to_settings(parse_settings(R"({"mail":["root"],"later":1})").value()) ==
          R"({"mail":["root"]})");
    CHECK(!parse_settings(R"({"mail":7})").has_value());
}

}  // namespace inquest::notify::payload_test
