// The periods in which VMs were down, from a node's `downtime` events.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/incidents/event.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::incidents {

struct Downtime {
    std::string vm;
    std::string node;   ///< where it failed; may be empty
    std::string cause;  ///< a word of guests::DowntimeMeter, or `quorum`
    Wall begin{};
    std::optional<Wall> end;
    bool is_exact = true;  ///< false: it may have been shorter
    std::string new_node;  ///< where it runs again; empty: nowhere, or not known

    Duration length(Wall now) const { return end.value_or(now) - begin; }
};

/// What one event says. Nothing if it is of another kind.
std::optional<Downtime> downtime_in(const Event& event);

/// `events` are one node's, oldest first. The result is sorted by its begins.
std::vector<Downtime> downtimes_of(std::span<const Event> events);

/// The node has started, or has regained its quorum: it has missed what came just before.
bool ends_gap(const Event& event);

/// A person or a move has caused it.
bool is_planned(std::string_view cause);

/// "its node failed".
std::string_view cause_phrase(std::string_view cause);

/// "web was down for 2.4s", "db is down; 7 VMs were down for up to 12s". Empty without downtimes.
std::string cost_text(const std::vector<Downtime>& downtimes);

}  // namespace inquest::incidents
