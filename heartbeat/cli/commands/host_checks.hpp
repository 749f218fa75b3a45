// What this machine itself gets wrong, whatever runs on it: its clock, and too little processor
// time.
#pragma once

#include "heartbeat/api/check.hpp"

#include <string>

namespace inquest::cli {

struct HostSigns {
    bool clock_is_kept = false;  ///< something like chrony keeps it right
    /// What the kernel's pressure files say, as proc(5) has them; empty: it does not measure that.
    std::string processor_pressure;
    std::string interrupt_pressure;
};

HostSigns host_signs();

/// A list of checks of `doctor`. Pure.
api::Checks host_checks(const HostSigns& signs);

}  // namespace inquest::cli
