// What a peer knows after filtered reports.
#include "heartbeat/guests/report_filter.hpp"

#include "heartbeat/guests/vm_view.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::report_filter_test {

using namespace std::chrono_literals;

TEST_CASE("report filter: a burst sends only changes, and a lost one is replaced within a second") {
    wire::HypervisorReport report;
    report.vms.resize(200);
    for (std::size_t i = 0; i < report.vms.size(); ++i)
        report.vms[i].uuid[0] = static_cast<std::byte>(200 - i);
    ReportFilter filter;
    VmView view;
    const MemberId sender(1);
    Instant now = Instant{} + 1h;
    std::size_t sent = 0;
    for (std::size_t i = 0; i < report.vms.size(); ++i, now += 50ms) {
        report.vms[i].state = wire::VmState::running;
        const wire::HypervisorReport filtered = filter.filter(report, now);
        sent += filtered.vms.size();
        if (i != 5) view.take(sender, filtered, now);
        if (i >= 5 && i < 25) continue;
        for (const wire::VmStatus& vm : report.vms) {
            const wire::VmStatus* seen = view.vm(sender, vm.uuid, now);
            REQUIRE((seen != nullptr && *seen == vm));
        }
    }
    CHECK(sent < 15 * report.vms.size());
    CHECK(filter.filter(report, now + 1s).vms.size() == report.vms.size());
}

}  // namespace inquest::guests::report_filter_test
