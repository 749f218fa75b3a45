// A long reply as several messages, and back.
#include "heartbeat/wire/local/reply_pieces.hpp"

#include <doctest/doctest.h>

namespace inquest::wire::reply_pieces_test {

TEST_CASE("a reply is whole again after its last piece, and not before") {
    for (const std::size_t length : {std::size_t{2}, whole_reply_bytes_max,
                                     whole_reply_bytes_max + 1, 2 * whole_reply_bytes_max}) {
        CAPTURE(length);
        std::string reply = "{";
        while (reply.size() < length) reply += "+.abc"[reply.size() % 5];
        const std::vector<std::string> pieces = pieces_of(reply);
        CHECK_MESSAGE((pieces == std::vector{reply}) == (length <= whole_reply_bytes_max),
                      "older releases read a short one");
        std::string joined;
        for (const std::string& piece : pieces)
            CHECK(add_piece(joined, piece) == (&piece == &pieces.back()));
        CHECK((joined == reply));
    }
}

}  // namespace inquest::wire::reply_pieces_test
