// Which transitions somebody should be told of who does not look, and in what words: the program
// that node.toml names under [alerts] is run with them by inquest-notifyd, off this thread.
#pragma once

#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::daemon {

/// Somebody should look soon, or it is over that somebody should.
bool is_alert(const Transition& transition);

/// The program's environment: INQUEST_EVENT, _FROM, _OBSERVER, _PATH, _PEER, _REASON, _TEXT (the
/// line of the log), _TIME, _TO; ascending by name. `wall` is RFC 3339.
std::vector<FenceOption> alert_environment(const Transition& transition, const std::string& wall);
/// The same for an event that has its own name and log line.
std::vector<FenceOption> alert_environment(const Transition& transition, const std::string& wall,
                                           std::string_view name, const std::string& line);

}  // namespace inquest::daemon
