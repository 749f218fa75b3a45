// A VM of this node's hypervisor: asked for piece by piece.
#include "heartbeat/guests/vm_lookup.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::guests::domain_test {
namespace {

using namespace std::chrono_literals;

const Instant start = Instant{} + 1h;

wire::VmLookupResult piece(std::uint32_t offset, const std::string& xml, std::uint64_t digest = 7) {
    wire::VmLookupResult found{.name = "web", .problems = {}};
    found.uuid.fill(std::byte{1});
    found.digest = digest;
    found.definition_bytes = 6;
    found.offset = offset;
    found.definition = xml;
    return found;
}

std::uint32_t asked_from(VmLookup& inquiry, Instant now) {
    const auto wanted = inquiry.due(now);
    REQUIRE(wanted.has_value());
    CHECK(wanted->name == "web");
    return wanted->offset;
}

}  // namespace

TEST_CASE("domain inquiry: nobody asks, and nobody is asked") {
    VmLookup inquiry;
    CHECK_FALSE(inquiry.due(start));
    inquiry.take(piece(0, "abcdef"), start);
    CHECK(inquiry.known("web") == nullptr);
}

TEST_CASE("domain inquiry: piece after piece, until it is whole") {
    VmLookup inquiry;
    CHECK(inquiry.about("web", start) == nullptr);
    CHECK(asked_from(inquiry, start) == 0);
    CHECK_FALSE(inquiry.due(start + 100ms));
    CHECK(asked_from(inquiry, start + 600ms) == 0);
    inquiry.take(piece(0, "abc"), start + 1s);
    CHECK(inquiry.about("web", start + 1s) == nullptr);
    CHECK(asked_from(inquiry, start + 1s) == 3);
    inquiry.take(piece(3, "def"), start + 2s);
    CHECK_FALSE(inquiry.due(start + 2s));
    const wire::VmLookupResult* whole = inquiry.about("web", start + 2s);
    REQUIRE(whole != nullptr);
    CHECK(whole->definition == "abcdef");
    CHECK(inquiry.known("web") == whole);
    CHECK(inquiry.known("db") == nullptr);
}

TEST_CASE("domain inquiry: a domain that was changed meanwhile is asked for anew") {
    VmLookup inquiry;
    inquiry.about("web", start);
    inquiry.take(piece(0, "abc"), start);
    inquiry.take(piece(3, "xyz", 8), start);
    CHECK(inquiry.about("web", start) == nullptr);
    CHECK(asked_from(inquiry, start) == 0);
}

TEST_CASE("domain inquiry: a piece that comes twice loses nothing") {
    VmLookup inquiry;
    inquiry.about("web", start);
    inquiry.take(piece(0, "abc"), start);
    inquiry.take(piece(0, "abc"), start);
    CHECK(asked_from(inquiry, start) == 3);
}

TEST_CASE("domain inquiry: an old answer is no answer, but is known") {
    VmLookup inquiry;
    inquiry.about("web", start);
    inquiry.take(piece(0, "abcdef"), start);
    CHECK(inquiry.about("web", start + 1s) != nullptr);
    CHECK(inquiry.known("web") != nullptr);
    CHECK(inquiry.about("web", start + 11s) == nullptr);
    CHECK(asked_from(inquiry, start + 11s) == 0);
}

}  // namespace inquest::guests::domain_test
