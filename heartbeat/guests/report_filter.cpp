#include "heartbeat/guests/report_filter.hpp"

#include <algorithm>
#include <utility>

namespace inquest::guests {

wire::HypervisorReport ReportFilter::filter(wire::HypervisorReport report, Instant now) {
    // A guard reports once a second while nothing changes, and each such report must be whole.
    constexpr Duration whole_interval = std::chrono::milliseconds(800);
    constexpr std::size_t vms_in_one_datagram = 32;
    const std::vector<wire::VmStatus> before = std::exchange(last_, report.vms);
    if (!std::ranges::is_sorted(last_, {}, &wire::VmStatus::uuid))
        std::ranges::sort(last_, {}, &wire::VmStatus::uuid);
    if (now >= whole_due_ || report.vms.size() <= vms_in_one_datagram) {
        whole_due_ = now + whole_interval;
        return report;
    }
    std::erase_if(report.vms, [&](const wire::VmStatus& vm) {
        const auto old = std::ranges::lower_bound(before, vm.uuid, {}, &wire::VmStatus::uuid);
        return old != before.end() && *old == vm;
    });
    return report;
}

}  // namespace inquest::guests
