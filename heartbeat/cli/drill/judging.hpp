// Compares what has failed with what the drill has asked for. Pure.
#pragma once

#include "heartbeat/cli/drill/outage_log.hpp"
#include "heartbeat/cli/drill/planning.hpp"
#include "heartbeat/cli/drill/report.hpp"

#include <string>

namespace inquest::cli::drill {

/// The part of `damage` outside these flows and ports. Emergencies are always outside.
Damage damage_beyond(Damage damage, const std::set<Flow>& flows, const NameSet& ports);

/// The damage that has lasted for `settling` and that ends the drill: an emergency, or what neither
/// the fault nor wrong cabling explains.
Damage unasked_damage(const PlannedFault& fault, const OutageLog& log, Duration settling);

Assessment assess_fault(const PlannedFault& fault, const OutageLog& log);

/// `later`: the cluster after `devices` reported the node off, and the heartbeats had time to end.
Assessment assess_power_off(const std::string& node, const std::string& devices,
                            const Sample& later);

}  // namespace inquest::cli::drill
