// How a member's guests fare, as it tells the others: each body fits one datagram.
#include "heartbeat/wire/bus/hypervisor_report.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::wire::hypervisor_report_test {
namespace {

HypervisorReport sight(std::size_t guests) {
    HypervisorReport made{.incarnation = Incarnation(4),
                          .ready = true,
                          .error = "",
                          .memory_mib = 8192,
                          .memory_free_mib = 2048,
                          .vcpus = 4,
                          .vms = {}};
    for (std::size_t i = 0; i < guests; ++i) {
        VmStatus vm{.uuid = {static_cast<std::byte>(i), std::byte{1}},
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
        const HypervisorReport told = sight(guests);
        std::vector<VmStatus> heard;
        for (const Bytes& body : encode(told)) {
            CHECK(body.size() <= report_bytes_max);
            const auto part = decode_hypervisor_report(body);
            REQUIRE(part.has_value());
            CHECK(part->memory_free_mib == told.memory_free_mib);
            heard.insert(heard.end(), part->vms.begin(), part->vms.end());
        }
        CHECK(heard == told.vms);
    }
}

TEST_CASE("guest sight: anything else is none") {
    const Bytes sound = encode(sight(1)).front();
    REQUIRE(decode_hypervisor_report(sound).has_value());
    for (std::size_t length = 0; length < sound.size(); ++length)
        CHECK_FALSE(decode_hypervisor_report(std::span(sound).first(length)).has_value());
    Bytes longer = sound;
    longer.push_back(std::byte{0});
    CHECK_FALSE(decode_hypervisor_report(longer).has_value());
    Bytes later = sound;
    later[0] = std::byte{2};
    CHECK_FALSE(decode_hypervisor_report(later).has_value());
}

TEST_CASE("hypervisor report: its codes arrive, whatever its sentences say") {
    const VmStatus vm{.why = "in other words", .reason = VmReason::switchover};
    const HypervisorReport report{.error = "gone", .vms = {vm}, .error_kind = HostError::no_guard};
    CHECK(decode_hypervisor_report(encode(report).at(0)) == report);
    const DiskReport disks{.remarks = {{{}, VmRemark::What::unchecked, "no curl"}}};
    CHECK(decode_disk_report(encode(disks).at(0)) == disks);
}

}  // namespace inquest::wire::hypervisor_report_test
