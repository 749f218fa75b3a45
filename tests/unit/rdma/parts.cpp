// Datagrams that are longer than a card sends at once.
#include "rdma/parts.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace inquest::rdma::parts_test {
namespace {

using Datagram = std::vector<std::byte>;

constexpr MemberId n1{1};
constexpr MemberId n2{2};

std::vector<Datagram> cut(const std::string& text, std::size_t room, MemberId sender,
                          std::uint16_t number) {
    const std::size_t count = parts_of(text.size(), room);
    std::vector<Datagram> parts;
    for (std::size_t place = 0; place < count; ++place) {
        Datagram part(part_header_bytes);
        encode({sender, number, static_cast<std::uint8_t>(place), static_cast<std::uint8_t>(count)},
               std::span(part).first<part_header_bytes>());
        for (const char letter : text.substr(place * room, room))
            part.push_back(static_cast<std::byte>(letter));
        parts.push_back(std::move(part));
    }
    return parts;
}

std::string text_of(const std::optional<Joiner::Joined>& joined) {
    if (!joined) return "-";
    return {reinterpret_cast<const char*>(joined->bytes.data()), joined->bytes.size()};
}

}  // namespace

TEST_SUITE("rdma.parts") {
    TEST_CASE("the number of a datagram wraps") {
        Joiner joiner;
        const auto last = cut("abcd", 2, n1, 0xffff);
        const auto first = cut("efgh", 2, n1, 0);
        CHECK(text_of(joiner.take(last[0])) == "-");
        CHECK(text_of(joiner.take(first[1])) == "-");
        CHECK(text_of(joiner.take(last[1])) == "abcd");
        CHECK(text_of(joiner.take(first[0])) == "-");
        CHECK(text_of(joiner.take(first[1])) == "efgh");
    }

    TEST_CASE("how many parts a datagram needs") {
        CHECK(parts_of(0, 10) == 1);
        CHECK(parts_of(10, 10) == 1);
        CHECK(parts_of(11, 10) == 2);
        CHECK(parts_of(80, 10) == 8);
        CHECK_MESSAGE(parts_of(81, 10) == 0, "more than there may be");
    }

    TEST_CASE("parts are joined, also where those of two senders alternate") {
        Joiner joiner;
        CHECK(text_of(joiner.take(cut("short", 10, n1, 1)[0])) == "short");
        const auto first = cut("a long one", 4, n1, 2);
        const auto second = cut("its other one", 5, n2, 2);
        REQUIRE(first.size() == 3);
        REQUIRE(second.size() == 3);
        for (std::size_t i = 0; i < 2; ++i) {
            CHECK(text_of(joiner.take(first[i])) == "-");
            CHECK(text_of(joiner.take(second[i])) == "-");
        }
        const auto joined = joiner.take(first[2]);
        REQUIRE(joined.has_value());
        CHECK(joined->sender == n1);
        CHECK(text_of(joined) == "a long one");
        CHECK(text_of(joiner.take(second[2])) == "its other one");
    }

    TEST_CASE("what is lost, comes twice or in another order makes no datagram") {
        const auto parts = cut("a long one", 4, n1, 2);
        const auto later = cut("the next..", 4, n1, 3);
        SUBCASE("a part is lost") {
            Joiner joiner;
            CHECK(text_of(joiner.take(parts[0])) == "-");
            CHECK(text_of(joiner.take(parts[2])) == "-");
        }
        SUBCASE("the last one comes twice") {
            Joiner joiner;
            for (std::size_t i = 0; i < 2; ++i) joiner.take(parts[i]);
            CHECK(text_of(joiner.take(parts[2])) == "a long one");
            CHECK(text_of(joiner.take(parts[2])) == "-");
        }
        SUBCASE("its end belongs to another one") {
            Joiner joiner;
            for (std::size_t i = 0; i < 2; ++i) joiner.take(parts[i]);
            CHECK(text_of(joiner.take(later[2])) == "-");
        }
    }

    TEST_CASE("bytes that are no part, and parts without an end, are refused") {
        Joiner joiner;
        Datagram part = cut("text", 10, n1, 1)[0];
        for (std::size_t length = 0; length < part_header_bytes; ++length)
            CHECK(text_of(joiner.take(std::span(part).first(length))) == "-");
        struct Row {
            const char* why;
            std::size_t at;
            std::uint8_t value;
        };
        for (const Row& row :
             {Row{"of nobody", 0, 0}, Row{"place behind the end", 4, 1}, Row{"no parts", 5, 0},
              Row{"too many", 5, parts_max + 1}, Row{"something where nothing is", 6, 1}}) {
            CAPTURE(row.why);
            Datagram odd = part;
            odd[row.at] = std::byte{row.value};
            CHECK(text_of(joiner.take(odd)) == "-");
        }
        const std::string whole(joined_bytes_max + 1, 'x');
        for (const Datagram& each : cut(whole, joined_bytes_max / 2, n1, 9))
            CHECK(text_of(joiner.take(each)) == "-");
    }

    TEST_CASE("more senders than there are members push each other out, and no more") {
        Joiner joiner;
        for (std::uint16_t sender = 1; sender <= 200; ++sender)
            joiner.take(cut("a long one", 6, MemberId(sender), 1)[0]);
        const auto parts = cut("a long one", 6, n1, 2);
        CHECK(text_of(joiner.take(parts[0])) == "-");
        CHECK(text_of(joiner.take(parts[1])) == "a long one");
    }
}

}  // namespace inquest::rdma::parts_test
