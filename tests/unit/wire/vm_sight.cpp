// How a member's guests fare, as it tells the others: each body fits one datagram.
#include "heartbeat/wire/bus/vm_sight.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::wire::vm_sight_test {
namespace {

VmSight sight(std::size_t guests) {
    VmSight made{.incarnation = Incarnation(4),
                 .ready = true,
                 .trouble = "",
                 .memory_mib = 8192,
                 .memory_free_mib = 2048,
                 .vcpus = 4,
                 .vms = {}};
    for (std::size_t i = 0; i < guests; ++i) {
        VmSeen vm{.uuid = {static_cast<std::byte>(i), std::byte{1}},
                  .epoch = i,
                  .state = VmState::vetoed,
                  .why = std::string(guard_why_bytes_max, 'w'),
                  .storage = "vda"};
        made.vms.push_back(vm);
    }
    return made;
}

}  // namespace

TEST_CASE("guest sight: many guests take several bodies, each of which says the room") {
    for (const std::size_t guests : {0U, 1U, 7U, 100U}) {
        CAPTURE(guests);
        const VmSight told = sight(guests);
        std::vector<VmSeen> heard;
        for (const Bytes& body : encode(told)) {
            CHECK(body.size() <= vm_sight_bytes_max);
            const auto part = decode_vm_sight(body);
            REQUIRE(part.has_value());
            CHECK(part->memory_free_mib == told.memory_free_mib);
            heard.insert(heard.end(), part->vms.begin(), part->vms.end());
        }
        CHECK(heard == told.vms);
    }
}

TEST_CASE("guest sight: anything else is none") {
    const Bytes sound = encode(sight(1)).front();
    REQUIRE(decode_vm_sight(sound).has_value());
    for (std::size_t length = 0; length < sound.size(); ++length)
        CHECK_FALSE(decode_vm_sight(std::span(sound).first(length)).has_value());
    Bytes longer = sound;
    longer.push_back(std::byte{0});
    CHECK_FALSE(decode_vm_sight(longer).has_value());
    Bytes later = sound;
    later[0] = std::byte{2};
    CHECK_FALSE(decode_vm_sight(later).has_value());
}

}  // namespace inquest::wire::vm_sight_test
