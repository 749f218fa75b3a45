// Makes the table of `inquest doctor` from its probes and from the findings of the rules.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/health/assess.hpp"

#include <string>
#include <vector>

namespace inquest::health {

/// The row of a finding on the node `self`. The catalogue decides its state.
api::Check check_of(std::string name, const api::Finding& finding, const std::string& self);

/// Only a probe of `doctor` detects this fault, so the list learns of it from that row.
bool is_probe_fault(const api::Check& check);

/// The findings of `fence-device-says-off`, whose subjects are "n3/bmc-n3". Only power devices get
/// a row, and the replies do not say which those are.
std::vector<api::Finding> devices_saying_off(const api::Status& status);

/// That of `power-cut-no-failover`. The warnings before the arming need it too.
std::string power_cut_remedy(const std::string& nodes);

/// The rows of the probes, then those of the rules. A row that follows from a missing node or a
/// dead path names that item as its remedy.
api::Checks judged_checks(api::Checks probes, const api::Status& status,
                          const Assessment& assessment);

}  // namespace inquest::health
