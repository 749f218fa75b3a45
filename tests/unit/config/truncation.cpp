// What a push makes of a copy of `inquest config show` that has lost its end.
#include "heartbeat/config/truncation.hpp"

#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/reader.hpp"
#include "tests/unit/agreement/agreed_cluster.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::config::truncation_test {
namespace {

using namespace std::chrono_literals;

ClusterState fenced_cluster() {
    ClusterState state = agreed_cluster();
    state.storm.limit = 12;
    state.timing.lease = 40s;
    state.members[2].role = state.members[0].role;
    state.devices = {{.name = "pdu",
                      .agent = "fence_apc",
                      .options = {{"ip", "192.0.2.9"}, {"ipport", "2222"}},
                      .plugs = {{MemberId(2), "2"}, {MemberId(4), "4"}},
                      .secrets = "pdu"}};
    state.members[1].fence.levels = {{{.device = "pdu"}},
                                     {{.kind = FenceMethod::Kind::self_fencing}}};
    state.members[2].fence = {.levels = state.members[1].fence.levels, .delay = 5s, .priority = 25};
    return state;
}

std::string shown() { return with_marks(render(fenced_cluster())); }

std::string edited(const std::string& old, const std::string& fresh) {
    std::string text = shown();
    return text.replace(text.rfind(old), old.size(), fresh);
}

std::string cut_at(const std::string& text, const std::string& lost) {
    return text.substr(0, text.rfind(lost));
}

/// The effects of a push, or why it is refused.
std::string pushed(const std::string& text) {
    const ClusterState state = fenced_cluster();
    const auto file = read_pushed(text, render(state));
    if (!file) return "refused: " + to_string(file.error().front());
    const Wanted wanted = changes_between(state, *file);
    std::string all = has_error(wanted.complaints) ? "refused" : "";
    for (const Wanted::Change& change : wanted.changes) {
        for (const std::string& effect : effects(state, change)) all += effect;
    }
    return all;
}

TEST_CASE("a truncated file changes nothing, wherever it is cut") {
    const std::string text = edited("\"pdu\", ", "\n  \"pdu\",\n  ");
    for (std::size_t end = text.find(begin_mark) + begin_mark.size(); end <= text.size(); ++end) {
        const std::string cut = text.substr(0, end);
        CAPTURE(cut);
        REQUIRE(pushed(cut).empty());
    }
    for (const std::string& tail : {std::string("\n"), std::string("\r\n"), std::string(9, '\0')}) {
        CHECK(pushed(cut_at(text, "5\n") + tail).empty());
        CHECK(pushed(cut_at(text, "elf") + tail).empty());
    }
}

TEST_CASE("a push names a changed plug") {
    CHECK(pushed(edited("\"4\"", "\"7\"")) ==
          "fence device pdu has plug 7 for n3 instead of plug 4");
}

TEST_CASE("a truncated file still makes the changes that it has in full") {
    const std::string moved = edited("192.0.2.9", "192.0.2.8");
    CHECK(pushed(cut_at(moved, "[[node]]")) == "fence device pdu (fence_apc) has new settings");
    CHECK(pushed(cut_at(moved, "ipport")).empty());
    CHECK(pushed(cut_at(edited("\"5s\"", "\"6s\""), "priority")) ==
          "n3 is switched off 6s after it is condemned instead of 5s");
    CHECK(pushed(cut_at(edited("\"40s\"", "40s"), "[[node]]")).starts_with("refused"));
}

TEST_CASE("text after a cut does not make a cut device whole") {
    CHECK(pushed(cut_at(shown(), "ipport") + "\n[[node]]\n").empty());
}

TEST_CASE("a file with both marks or with none is not truncated") {
    const std::string removal = "n3 has priority 0 instead of 25";
    CHECK(shown().starts_with("# Written by inquestd"));
    CHECK(pushed(edited("priority = 25", "")).starts_with(removal));
    CHECK(pushed(cut_at(render(fenced_cluster()), "priority")).starts_with(removal));
    CHECK(pushed(shown() + "fate = \"rack\"").starts_with("n3 shares rack"));
}

}  // namespace
}  // namespace inquest::config::truncation_test
