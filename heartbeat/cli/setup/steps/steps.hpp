// The steps of setup. Each applies its answers to what the node still lacks, and asks nothing.
#pragma once

#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/cli/setup/steps/session.hpp"
#include "heartbeat/notify/target.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace inquest::cli::setup {

enum class Standing : std::uint8_t { bare, joining, member };
/// Stops the setup if this node was removed, or if its files are damaged.
Standing standing_of(const Command& command);
/// False for a witness. Pre: the node has its files.
bool is_vm_host(const Session& session);

/// Takes all steps on this node.
wire::Exit take_steps(Session session);
/// Only the first ones: afterwards this node is a member that runs, with its watchdog.
void join_and_start(const Session& session);
/// Ceph, live migration, and what Proxmox VE gets.
void set_up_services(const Session& session);

/// Writes the files of a new cluster's first node, or of a node that joins. Starts nothing.
void create_cluster(const Session& session);
void join_cluster(const Session& session);
/// The first part of the host name, in lower case.
std::string short_host_name();
/// `answer` has names or interfaces of proposals, and PATH=ADDRESS@FATE for other paths.
tl::expected<std::vector<PathProposal>, std::string> chosen_paths(
    const std::vector<PathProposal>& proposals, const std::string& answer);
/// `answer` is a token, or the name of a file with one.
std::string token_in(const std::string& answer);
/// Once a join `has_begun`, the answer `same` continues it.
Question token_question(bool has_begun);

struct ApplianceNetwork {
    Keys settings{};  ///< the lines of each card's [Network] section
    std::vector<std::string> addresses{};
    std::string dns = "none";
};

bool is_appliance();
/// Prints them too. Stops the setup if there is none.
std::vector<std::string> appliance_cards();
/// A person and a file get the same proposals and checks. Pre: `cards` is not empty.
ApplianceNetwork appliance_network(const wire::JoinToken& token,
                                   const std::vector<std::string>& cards,
                                   const std::function<std::string(const Question&)>& answer);
/// Gives the appliance the name and the addresses that its token has.
void configure_appliance(const Session& session, const wire::JoinToken& token);

void set_timing(const Session& session);
void set_up_watchdog(const Session& session);
/// Returns the `device` for node.toml; empty: the answer is none.
std::string load_watchdog(const AnswerFile& answers);

void set_up_notifications(const Session& session);
/// `target` must outlive the question.
Question secret_question(const std::string& name, const notify::Target& target);
void set_up_guarding_by_tag(const Session& session);
/// inquestd reads this answer when it starts, so it comes before its first start.
void set_up_panic_messages(const Session& session);
void set_panic_delay(const Session& session);
void open_firewall(const Session& session);
/// Also completes a `proxmox_page` that was written by hand, or came with a backup.
void set_up_proxmox_page(const Session& session);
void open_page_port(const Session& session, const std::string& port);

void set_up_fencing(const Session& session);
/// Completes their settings, and tries the answers' password where one fails. Returns the BMCs for
/// which another password may work. The answer `plan.node` limits it to the BMCs of that node.
std::vector<FenceDevice> test_other_bmcs(const Session& session);
/// Tests the answers `bmc.*` as the BMC of this member, and stores nothing. The result is healthy
/// if it reports on, and degraded if it does not answer.
wire::Exit try_bmc(const Session& session, const AgreedMember& node);
/// Until another node has probed a BMC that is not in `before`, nothing shows a missing password.
void await_first_probes(const Session& session, const FenceTopology& before);
std::string bmc_name(const AgreedMember& member);
/// Empty, which lets every node run a device, where the cluster has no witness or only one other
/// node.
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

void set_up_live_migration(const Session& session);

void invite_nodes(const Session& session);
/// The nodes of Proxmox VE that are no members.
std::vector<std::string> hosts_to_invite(const ClusterState& state);
void tell_of_token(const std::string& name);
/// A guess for the node `name`, which `self` invites; empty: there is none. `taken` has the
/// addresses on the path, and `known` one of that node on another path, if it has one.
std::string likely_address(const Keys& taken, const std::string& self, PathKind kind,
                           const std::string& name, Role role, const std::string& known);

void set_short_lease(const Session& session);
void set_boot_grace(const Session& session);
void set_long_lease(const Session& session);

/// Gives a cluster that an answer file has just founded the policy that `inquest init` would set.
void set_default_recovery(const Session& session);

/// What `detour_over` will be when all steps have been taken.
std::vector<std::string> expected_detour_paths(const Session& session, ClusterState state);

void set_up_bond_mending(const Session& session);

void set_up_recovery(const Session& session);
/// By default it allows the overcommit that the hosts have today, and names hosts that cannot
/// migrate.
void set_up_placement(const Session& session);
/// A path, a node or a fence device has failed, which no waiting mends.
bool needs_repair(const api::Status& status);
/// Lists what is missing. Returns whether the cluster is armed afterwards.
bool arm_cluster(const Session& session);
/// Lists what is missing, and says who can arm the cluster.
void conclude_unarmed(const Session& session);
void conclude_on_witness(const Session& session);
void guard_vms(const Session& session);
/// Shows the list of the armed cluster, and says whether anything is left to do.
void conclude(const Session& session);

}  // namespace inquest::cli::setup
