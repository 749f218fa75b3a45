// Which faults the drill asks for, what each should break, and whether it is safe. Pure.
#pragma once

#include "heartbeat/cli/drill/sample.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::cli::drill {

enum class Equipment : std::uint8_t { cable, network_switch };

struct PlannedFault {
    Equipment equipment = Equipment::cable;
    std::string subject;  ///< `the cable between n1 and sw-a`, `switch sw-a`
    NameSet ports;        ///< of this node, which should lose their carrier
    std::set<Flow> must_fail;
    std::set<Flow> may_fail;  ///< includes `must_fail`
    std::string objection;    ///< why it must not be asked for; empty if it may
    std::string fate;         ///< of a switch
};

/// The failure domains of the network paths. That of a bond is left out if its legs have their own.
NameSet switch_names(const Sample& healthy);

PlannedFault plan_cable(const Sample& healthy, const std::string& port);
PlannedFault plan_switch(const Sample& healthy, const std::string& fate);

/// `eth0 (leg-a)`: the port, with the paths that have no other.
std::string port_label(const Sample& healthy, const std::string& port);

// Each of these returns the reason against an action, or an empty text.

/// A wrong cable can cut any node off, so no fault is safe while that would cost a VM.
std::string objection_to_faults(const Sample& sample);
/// A wrong fence device can hit any node, so no guarded VM may run anywhere.
std::string objection_to_power_off(const Sample& sample, const std::string& node);
/// `obstacle`: why `watchdog test` would refuse.
std::string objection_to_reset(const Sample& sample,
                               const std::optional<wire::ErrorMessage>& obstacle = std::nullopt);

}  // namespace inquest::cli::drill
