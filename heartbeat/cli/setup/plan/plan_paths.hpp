// Finds the networks that the nodes share, and each new node's address on them. Pure.
#pragma once

#include "heartbeat/cli/commands/stand_ins.hpp"
#include "heartbeat/cli/setup/plan/plan.hpp"
#include "heartbeat/cli/setup/steps/path_proposals.hpp"

namespace inquest::cli::setup {

/// A new cluster gets its founder's networks as paths. Any other keeps its own.
void plan_paths(Plan& plan);

/// Adds a path of a new cluster, with its founder's address. It replaces the path of that name, and
/// an unused one with that address.
void add_path(Plan& plan, const PathProposal& own);

/// Gives a new node its addresses on the paths whose subnets it is in.
void place_on_paths(const Plan& plan, PlannedNode& node);

/// Refuses an IP address that no interface of the node has.
Objection absent_address(const PlannedNode& node, const std::string& typed);

/// Refuses the token of `invited` on a host that has the IP addresses `here`, and none of its own.
Objection foreign_token(const ClusterState& state, MemberId invited, const Names& here);

/// By node, after the plan; also those of members that were not reached.
Keys addresses_on(const Plan& plan, const std::string& path);

/// The ports of the used Ethernet paths, if only a person can tell whether they share a switch.
Names cards_of_unknown_switches(const Plan& plan);
void share_one_switch(Plan& plan);

/// The cluster's state with the plan's members, paths and addresses.
ClusterState wired_state(const Plan& plan);

StandIns planned_stand_ins(const Plan& plan);

/// How many members the cluster will have, with witnesses.
std::size_t member_count(const Plan& plan);

/// Why none of the node's paths could carry a panic message. Empty: one can.
std::string panic_obstacle(const Plan& plan, const PlannedNode& node);

}  // namespace inquest::cli::setup
