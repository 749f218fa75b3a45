// Shortens a node's reports while they follow each other quickly, as in a large failover. A
// receiver (vm_view.hpp) keeps the VMs that a report omits, and the next whole report replaces a
// lost one.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/bus/hypervisor_report.hpp"

#include <vector>

namespace inquest::guests {

class ReportFilter {
 public:
    /// Returns the report to send: the whole one, or only the VMs that differ from the last call.
    wire::HypervisorReport filter(wire::HypervisorReport report, Instant now);

 private:
    std::vector<wire::VmStatus> last_;  ///< sorted by uuid
    Instant whole_due_{};
};

}  // namespace inquest::guests
