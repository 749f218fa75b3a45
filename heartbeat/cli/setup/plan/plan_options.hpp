// The plan's choices between yes and no: which of them apply, and what is proposed. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

struct Option {
    std::string key;  ///< of its answer
    Topic topic = Topic::nodes;
    std::string label{};
    std::string explanation{};  ///< shown when its line is changed
    bool was_on = false;
    bool is_on = false;
    bool is_fixed = false;  ///< it is on, and setup cannot take it back
    Names left_out{};       ///< members that lack it, and stay so
    bool has_own_row = false;
};

std::vector<Option> options_of(const Plan& plan);

/// False also if the option does not apply.
bool is_on(const Plan& plan, const std::string& key);

/// The option by which the person trusts it. The mux has a risk that the others lack.
std::string trust_key(const Watchdog& watchdog);

/// True if the other nodes will rely on this node's watchdog.
bool watchdog_counts(const Plan& plan, const PlannedNode& node);

Timing timing_of(const Plan& plan);

/// True if the plan invites a node that will run VMs, and whose own setup comes later.
bool awaits_other_runs(const Plan& plan);

/// True if the plan sets a BMC in a cluster that is complete, and switches no option.
bool changes_only_bmcs(const Plan& plan);

/// What speaks against arming; empty: nothing.
std::string arming_gap(const Plan& plan);
bool ends_armed(const Plan& plan);

}  // namespace inquest::cli::setup
