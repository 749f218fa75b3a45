// Commands on this host. tests/netns/operation/test_remote.py has the others.
#include "heartbeat/cli/remote/remote.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::remote_test {

using Kind = remote::Failure::Kind;

TEST_CASE("remote: both streams arrive whole, and line by line") {
    remote::Words lines;
    const std::string input(300'000, '\0');
    const auto ended =
        remote::run(remote::this_host("n1"),
                    {.words = {"sh", "-c", R"(cat; printf 'one\n\ntwo' >&2; exit 255)"},
                     .input = input,
                     .on_errors = [&](std::string_view text) { lines.emplace_back(text); }});
    REQUIRE(ended);
    CHECK(ended->exit == 255);
    CHECK(ended->output == input);
    CHECK(lines == remote::Words{"one", "", "two"});
    CHECK(ended->last_line() == "two");
}

TEST_CASE("remote: why a command gives no result") {
    const auto fault = [](const remote::Host& host, const remote::Call& call) {
        const auto ended = remote::run(host, call);
        REQUIRE_FALSE(ended);
        return ended.error().kind;
    };
    const remote::Host self = remote::this_host("n1");
    CHECK(fault(self, {.words = {"/nonexistent/inquest"}}) == Kind::no_program);
    CHECK(fault(self, {.words = {"sleep", "inf"}, .timeout = {}}) == Kind::interrupted);
    const auto late = remote::run(self, {.words = {"env", "A=b", "sleep", "inf"}, .timeout = {}});
    CHECK(late.error().refusal.error.what == "sleep on n1 gave no result");
}

}  // namespace inquest::cli::remote_test
