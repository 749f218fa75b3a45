// The steps of the wizard. Each asks only for what the node still lacks.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <optional>

namespace inquest::cli::setup {

/// Takes all steps on this node.
wire::Exit take_steps(Session session);
/// Only the first ones: afterwards this node is a member that runs, with its watchdog.
void join_and_start(Session session);

/// Writes the files of a new cluster's first node, or of a node that joins. Starts nothing.
void create_cluster(const Session& session);
/// Returns the choices of the inviting node.
Answers join_cluster(const Session& session);

bool is_appliance();
/// Gives the appliance the name and the addresses that its token has.
void configure_appliance(const Session& session, const wire::JoinToken& token);

void choose_timing(const Session& session);
void choose_watchdog(const Session& session);

void set_up_notifications(const Session& session);
void offer_guarding_by_tag(const Session& session);
/// inquestd reads this answer when it starts, so it comes before its first start.
void offer_panic_messages(const Session& session);
void offer_panic_delay(const Session& session);
void offer_firewall_rules(const Session& session);

void set_up_fencing(const Session& session);
/// Completes their settings, and asks for another password where one fails.
void test_other_bmcs(const Session& session);
/// Tests the answers `bmc.*` as the BMC of another node, and stores nothing. True if it reports on.
bool try_bmc(const Session& session, const AgreedMember& node);
std::string bmc_name(const AgreedMember& member);
/// Empty, which lets every node ask, where the cluster has no witness or only one other node.
std::vector<MemberId> all_but_witnesses(const ClusterState& state);

inline constexpr const char* ceph_device = "ceph";
void set_up_ceph(const Session& session);
bool has_ceph_plug(const ClusterState& state, MemberId member);
/// It is to run the wizard's device, and its own wizard has not come to Ceph yet.
bool lacks_ceph_key(const ClusterState& state, MemberId member);

/// Ceph joins a first level that switches the power, and is the last device to be tried alone.
std::vector<FenceLevel> recommended_levels(const ClusterState& state, const AgreedMember& member);
/// A level needs another node to run it, so this follows the invitations.
void set_fence_levels(const Session& session);

void offer_live_migration(const Session& session);

void invite_nodes(const Session& session);

void offer_short_lease(const Session& session);
void offer_long_lease(const Session& session);

/// Gives a cluster that an answer file has just founded the policy that `inquest init` would set.
void set_default_recovery(const Session& session);

/// If the cluster lacks that level and the answer file says yes to `key`, it says what to do.
bool has_level_4(const Session& session, const ClusterState& state, const std::string& key);
void offer_bond_mending(const Session& session);
/// Proposes the actions of the table [recovery] that are off.
void set_up_recovery(const Session& session);
/// Proposes the overcommit that the hosts have today, and names hosts that cannot migrate.
void set_up_placement(const Session& session);
/// Lists what is missing. Returns whether the cluster is armed afterwards.
bool offer_arming(const Session& session);
void offer_vms(const Session& session);
/// Shows the list of the armed cluster, and says whether anything is left to do.
void conclude(const Session& session);

}  // namespace inquest::cli::setup
