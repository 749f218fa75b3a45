// What `inquest setup` will do on one node or on all, as it follows from their facts. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/facts.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"

#include <tl/expected.hpp>

namespace inquest::cli::setup {

/// The lines of the plan that a person can change, with their numbers.
enum class Topic : std::uint8_t {
    nodes = 1,
    paths,
    fencing,
    watchdogs,
    recovery,
    guests,
    messages,
    firewall,
    arming,
    timing,
    witness
};

struct PlannedNode {
    enum class Entry : std::uint8_t { stays, founds, joins, replaces };

    Facts facts;
    Entry entry = Entry::stays;
    Keys addresses{};  ///< by path
    Keys disks{};      ///< by path
    Keys bmc{};        ///< the answers `bmc.*`; empty: its fencing stays
    Watchdog watchdog{};
    Role role = Role::voter;
    bool needs_token = false;  ///< setup does not reach it, so a person takes its token there

    const std::string& name() const { return facts.name; }
    bool is_new() const { return entry != Entry::stays; }
    bool gets_bmc() const { return bmc.contains("bmc.password"); }
};

struct PlannedPath {
    std::string name;
    PathKind kind = PathKind::udp;
    std::string fate{};
    bool is_used = true;
};

struct Plan {
    std::string cluster{};
    ClusterState state{};  ///< before the plan; not founded for a new cluster
    /// The first one founds the cluster, or is a member that runs. It makes the cluster's changes.
    std::vector<PlannedNode> nodes{};
    /// Further new members: a witness, and the nodes that will join by a token.
    std::vector<PlannedNode> invited{};
    bool is_for_one_node = false;       ///< the other members are set up by their own runs
    std::string token{};                ///< with which that node joins
    Names absent{};                     ///< members that run VMs, and were not reached
    std::set<std::string> unreached{};  ///< those, and hosts that would have joined
    std::vector<PlannedPath> paths{};
    std::map<std::string, bool> choices{};  ///< the options that the person has decided
    Keys messages{};                        ///< the answers for a new target
    Keys answers{};                         ///< further ones for each node, such as `panic_delay`
    bool opens_firewall = false;
    bool shares_password = false;  ///< the first BMC's password is that of all later ones
    Keys earlier{};                ///< the answers of an interrupted run, as proposals

    const AgreedMember* member(const PlannedNode& node) const {
        return state.member(std::string_view(node.name()));
    }
    bool has_new_nodes() const;
    bool is_for_witness() const { return nodes.front().role == Role::witness; }
    /// `nodes`, then `invited`.
    std::vector<const PlannedNode*> all_nodes() const;
    /// False once the cluster has been armed. From then on, what is off was left off on purpose.
    bool is_first_setup() const;
    /// False for a member whose setup is complete. It changes only where the person says so.
    bool is_unfinished(const PlannedNode& node) const;
};

/// The error says why there is no plan, and what to do. Pre: `nodes` is not empty.
tl::expected<Plan, std::string> make_plan(const std::vector<Facts>& nodes);

/// Why the node cannot be part of the plan, and what to do; empty: it can.
std::string obstacle_of(const Plan& plan, const PlannedNode& node);

/// Takes out the nodes that were not surveyed and whose invitation has expired, and returns them.
Names drop_expired_invitations(Plan& plan, std::int64_t wall_seconds);

/// Why the plan cannot be applied; empty: it can.
std::string fault_of(const Plan& plan);

/// The stored device that switches this machine off; nullptr: none, or only its predecessor's.
const FenceDevice* power_device(const Plan& plan, const PlannedNode& node);
bool will_have_power_device(const Plan& plan, const PlannedNode& node);

/// The witnesses that run this node's BMC. They need its password.
Names fencing_witnesses(const Plan& plan, const PlannedNode& node);

/// The firewalls that are on and that setup can open, each once.
Names firewalls(const Plan& plan);

}  // namespace inquest::cli::setup
