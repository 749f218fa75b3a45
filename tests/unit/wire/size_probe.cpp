// A full-size probe fills the MTU, and only its start is read.
#include "heartbeat/wire/beats/size_probe.hpp"

#include <doctest/doctest.h>

#include <array>

namespace inquest::wire::size_probe_test {

TEST_CASE("a full-size probe may lose its padding, and no other byte may change") {
    Keyring ring(cluster_tag("prod"));
    std::array<std::byte, key_bytes> key{};
    key.fill(std::byte{0x11});
    REQUIRE(ring.add(KeyId(7), key) == Keyring::Added::yes);
    const SizeProbe probe{.sender = MemberId(2),
                          .path = PathId(1),
                          .stamp = {Incarnation(3), Session(4), 5},
                          .mtu = 9000,
                          .bytes = 1500,
                          .is_long = true,
                          .rows = {{MemberId(1), FullSize::lost, true, 20}}};
    auto bytes = encode_size_probe(probe, 28, ring);
    CHECK(bytes.size() == 1472);
    CHECK(decode_size_probe(bytes, ring) == probe);
    bytes.resize(55);
    CHECK(decode_size_probe(bytes, ring) == probe);
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        CAPTURE(i);
        CHECK_FALSE(decode_size_probe(std::span(bytes).first(i), ring));
        auto changed = bytes;
        changed[i] ^= std::byte{1};
        CHECK_FALSE(decode_size_probe(changed, ring));
    }
}

}  // namespace inquest::wire::size_probe_test
