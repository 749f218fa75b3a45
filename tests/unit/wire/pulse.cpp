// The pulse in a member's memory: what is read is whole and authentic, or nothing.
#include "heartbeat/wire/beats/pulse.hpp"

#include <doctest/doctest.h>

#include <array>
#include <chrono>

namespace inquest::wire::pulse_test {
namespace {

using namespace std::chrono_literals;

using PulseBytes = std::array<std::byte, pulse_bytes>;

Keyring keyring_of(const char* cluster, std::uint8_t id = 1, std::byte fill = std::byte{7}) {
    Keyring keyring(cluster_tag(cluster));
    std::array<std::byte, key_bytes> key{};
    key.fill(fill);
    REQUIRE(keyring.add(KeyId(id), key) == Keyring::Added::yes);
    return keyring;
}

const Pulse pulse{MemberId(3),
                  Incarnation(5),
                  Session(2),
                  0xabcd1234,
                  77,
                  at(12345ms),
                  {.disk = 1500ms, .guard = 20s}};

PulseBytes written(const Keyring& keyring, const Pulse& what = pulse) {
    PulseBytes bytes{};
    encode(what, keyring, bytes);
    return bytes;
}

}  // namespace

TEST_SUITE("wire.pulse") {
    TEST_CASE("what one member writes another one reads") {
        const Keyring keyring = keyring_of("lab");
        CHECK(decode_pulse(written(keyring), keyring) == pulse);
    }

    TEST_CASE("a wait of over 49 days stays at the maximum") {
        const Keyring keyring = keyring_of("lab");
        Pulse stuck = pulse;
        stuck.waits.disk = 50 * 24h;
        const PulseBytes bytes = written(keyring, stuck);
        stuck.waits.disk = 0xffff'ffff * 1ms;
        CHECK(decode_pulse(bytes, keyring) == stuck);
    }

    TEST_CASE("whatever byte is another, it is no pulse") {
        const Keyring keyring = keyring_of("lab");
        const PulseBytes sound = written(keyring);
        for (std::size_t i = 0; i < sound.size(); ++i) {
            CAPTURE(i);
            PulseBytes torn = sound;
            torn[i] ^= std::byte{1};
            CHECK_FALSE(decode_pulse(torn, keyring).has_value());
        }
        CHECK_FALSE(decode_pulse(PulseBytes{}, keyring).has_value());
    }

    TEST_CASE("half of one turn and half of the next is no pulse") {
        const Keyring keyring = keyring_of("lab");
        Pulse next = pulse;
        ++next.iterations;
        PulseBytes torn = written(keyring);
        const PulseBytes later = written(keyring, next);
        for (std::size_t i = 0; i < 32; ++i) torn[i] = later[i];
        CHECK_FALSE(decode_pulse(torn, keyring).has_value());
    }

    TEST_CASE("another key or another cluster is none of ours") {
        const PulseBytes bytes = written(keyring_of("lab"));
        CHECK_FALSE(decode_pulse(bytes, keyring_of("lab", 2)).has_value());
        CHECK_FALSE(decode_pulse(bytes, keyring_of("lab", 1, std::byte{8})).has_value());
        CHECK_FALSE(decode_pulse(bytes, keyring_of("other")).has_value());
    }
}

}  // namespace inquest::wire::pulse_test
