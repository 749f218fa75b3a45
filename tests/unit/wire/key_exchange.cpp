// The datagrams with which an invited machine gets the cluster's keys.
#include "heartbeat/wire/bus/key_exchange.hpp"

#include "heartbeat/wire/bytes/binary_text.hpp"
#include "tests/unit/core/cluster/cluster_states.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::wire::key_exchange_test {
namespace {

using Outcome = KeyReply::Outcome;

struct Machine {
    JoinSeed seed = draw_join_seed();
    KeyRequest request{cluster_tag("lab"), MemberId(4), public_key_of(seed)};
    SecretDigest invitation = test::secret_of(4);

    std::optional<KeyReply> read(const Bytes& datagram) const {
        return decode_key_reply(datagram, request, invitation, seed);
    }
};

KeyReply granted() { return {Outcome::granted, {test::key(1), test::key(2)}}; }

TEST_CASE("key exchange: a request proves its token, and covers its public key") {
    const Machine machine;
    const Bytes datagram = encode(machine.request, machine.invitation);
    CHECK(decode_key_request(datagram) == machine.request);
    CHECK(is_signed_with(datagram, machine.invitation));
    CHECK_FALSE(is_signed_with(datagram, test::secret_of(5)));
    for (std::size_t place = 0; place < datagram.size(); ++place) {
        CAPTURE(place);
        Bytes changed = datagram;
        changed[place] ^= std::byte{1};
        CHECK_FALSE(is_signed_with(changed, machine.invitation));
        CHECK_FALSE(decode_key_request(std::span(datagram).first(place)));
    }
}

TEST_CASE("key exchange: each reply reaches the machine that has asked") {
    const Machine machine;
    for (const KeyReply& reply : {granted(), KeyReply{Outcome::pending}, KeyReply{Outcome::used},
                                  KeyReply{Outcome::expired}, KeyReply{Outcome::unknown}}) {
        const Bytes datagram = encode(reply, machine.request, machine.invitation);
        CHECK(machine.read(datagram) == reply);
        CHECK_FALSE(Machine().read(datagram));
        CHECK_FALSE(decode_key_request(datagram));
    }
}

TEST_CASE("key exchange: the token does not open a recorded reply") {
    const Machine machine;
    const Bytes datagram = encode(granted(), machine.request, machine.invitation);
    CHECK(hex(datagram).find(hex(test::key(1).key)) == std::string::npos);
    CHECK_FALSE(decode_key_reply(datagram, machine.request, machine.invitation, draw_join_seed()));
}

TEST_CASE("key exchange: keys count only from a holder of the invitation, and unchanged") {
    const Machine machine;
    CHECK_FALSE(machine.read(encode(granted(), machine.request, test::secret_of(5))));
    const Bytes datagram = encode(granted(), machine.request, machine.invitation);
    for (std::size_t place = 0; place < datagram.size(); ++place) {
        CAPTURE(place);
        Bytes changed = datagram;
        changed[place] ^= std::byte{1};
        CHECK_FALSE(machine.read(changed));
        changed.resize(place);
        CHECK_FALSE(machine.read(changed));
    }
}

TEST_CASE("key exchange: a weak public key gets no box") {
    const KeyRequest weak{cluster_tag("lab"), MemberId(4), {}};
    CHECK(encode(granted(), weak, test::secret_of(4)).empty());
}

}  // namespace
}  // namespace inquest::wire::key_exchange_test
