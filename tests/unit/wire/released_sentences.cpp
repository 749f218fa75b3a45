// A code arrives whatever its sentence says, and released programs get the sentences that they
// read.
#include "heartbeat/wire/bus/released_sentences.hpp"

#include "heartbeat/wire/bus/fence_device_report.hpp"
#include "heartbeat/wire/bus/hypervisor_report.hpp"
#include "heartbeat/wire/local/fence_line.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <doctest/doctest.h>

namespace inquest::wire::released_sentences_test {
namespace {

constexpr const char* reworded = "in other words";

template <typename Report>
Report from_guard(const Report& report, std::uint8_t level) {
    return std::get<Report>(decode_guard_report(encode(GuardReport(report), level)).value());
}

void check_codes(HostError error, VmReason reason) {
    const VmStatus vm{.why = reworded, .reason = reason};
    const GuardStatus status{.error = reworded, .vms = {vm}, .error_kind = error};
    for (std::uint8_t level = 0; level <= guard_line_level; ++level) {
        CHECK(from_guard(status, level).error_kind == error);
        CHECK(from_guard(status, level).vms.at(0).reason == reason);
    }
}

}  // namespace

TEST_CASE("codes: rewording changes no error and no reason, at any level") {
    for (std::size_t error = 1; error < word_count<HostError>(); ++error) {
        for (std::size_t reason = 0; reason < word_count<VmReason>(); ++reason)
            check_codes(static_cast<HostError>(error), static_cast<VmReason>(reason));
    }
}

TEST_CASE("codes: a sentence counts only in a released format") {
    const GuardStatus status{.vms = {{.why = "migrating to n2: paused for the hand-over",
                                      .storage = "vda (no space left)"}},
                             .failures = {{.why = "it ended by itself"}}};
    CHECK(from_guard(status, 3) == status);
    const GuardStatus old = from_guard(status, 2);
    CHECK(old.vms.at(0).reason == VmReason::switchover);
    CHECK(old.vms.at(0).is_storage_full);
    CHECK(old.failures.at(0).why.empty());
}

TEST_CASE("codes: a remedy is a field, and release 0.4 gets it after a semicolon") {
    using What = VmFault::What;
    const Preflight odd{{{What::unusable, "/srv/a; b is gone", {}, "mount it"}}};
    CHECK(from_guard(odd, 3) == odd);
    const Preflight snippet{{{What::start_only, "no snippet", {}, "copy it"}}};
    CHECK(from_guard(snippet, 3) == snippet);
    CHECK(from_guard(snippet, 2).faults.at(0).what == What::unfit);
    const Preflight folder{{{What::uncovered, "a folder", {}, reworded}}};
    const Preflight old{
        {{What::unfit, "a folder; its failover needs a power device or a trusted watchdog"}}};
    CHECK(encode(GuardReport(folder), 2) == encode(GuardReport(old), 2));
    CHECK(from_guard(old, 2).faults.at(0).what == What::uncovered);
    CHECK(from_guard(old, 2).faults.at(0).about == "a folder");
    CHECK(from_guard(VmLookupResult{.problems = {reworded}, .is_too_long = true}, 2).is_too_long);
}

TEST_CASE("codes: release 0.4 gets no new kind of remark") {
    using What = VmRemark::What;
    const DiskReport disks{
        .remarks = {{{}, What::unchecked, "no curl"}, {{}, What::full_pool, "vms"}}};
    CHECK(from_guard(GuardStatus{.disk_report = disks}, 2).disk_report.remarks.size() == 1);
}

TEST_CASE("codes: rewording changes no power state") {
    for (std::size_t i = 0; i < word_count<PowerReply>(); ++i) {
        const auto power = static_cast<PowerReply>(i);
        const AgentReport report{.id = AgentJobId(1), .why = reworded, .power = power};
        CHECK(parse_agent_report(to_text(report)).value().power == power);
        const FenceDeviceReport probe{
            .device = "bmc", .target = MemberId(1), .why = reworded, .power = power};
        CHECK(decode_fence_device_report(encode(probe)).value().power == power);
    }
}

}  // namespace inquest::wire::released_sentences_test
