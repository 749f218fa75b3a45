// The order in which the steps apply an answer file.
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/setup/steps/fence_passwords.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/defaults.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/service_options.hpp"

#include <algorithm>

namespace inquest::cli::setup {
namespace {

void write_first_files(const Session& session) {
    const Standing standing = standing_of(session.command);
    if (standing == Standing::member) {
        const Traces found = traces(folders(session.command));
        return tell("This is the node " + found.node + " of the cluster " + found.cluster + ".");
    }
    heading("Cluster");
    const char* const founding = session.has_answer("cluster") ? "create" : "";
    if (standing == Standing::joining || is_appliance() ||
        session.answer("action", session.has_answer("token") ? "join" : founding) == "join")
        join_cluster(session);
    else
        create_cluster(session);
}

void start_node(const Session& session) {
    set_up_panic_messages(session);
    open_firewall(session);
    must(fetch_keys(session.command));
    // A restart of inquestd after the join would be the cluster's first incident.
    const bool is_newcomer = !session.is_daemon_running() &&
                             traces(folders(session.command)).begun == Traces::Begun::joining;
    if (is_newcomer && is_vm_host(session)) set_up_watchdog(session);
    heading("Starting inquestd and testing the paths");
    must(become_member(session.command, ""));
    if (is_newcomer || !is_vm_host(session)) return;
    set_timing(session);
    set_up_watchdog(session);
}

FenceTopology own_fencing(const Session& session) {
    return session.state().member(session.host().self)->fence;
}

/// A running node that has not reported on this device yet; empty: there is none.
std::string awaited_prober(const Session& session, const FenceDevice& device) {
    const api::Status status = session.status();
    const ClusterState state = session.state();
    for (const api::Peer& peer : status.peers) {
        const AgreedMember* member = state.member(std::string_view(peer.name));
        const auto is_its_report = [&](const api::FenceProbe& probe) {
            return probe.device == device.name && probe.from == peer.name;
        };
        if (peer.verdict == Verdict::alive && member != nullptr &&
            may_run_device(device, member->id) && std::ranges::none_of(status.fence, is_its_report))
            return peer.name;
    }
    return "";
}

/// A cluster that has been in service keeps its choices, and only a new node adopts them.
std::set<std::string> keys_to_assume(const ClusterState& state, bool is_new_node) {
    if (!was_ever_armed(state)) return config::assumed_keys();
    std::set<std::string> adopted;
    if (is_new_node && state.device(ceph_device) != nullptr) adopted.insert("ceph");
    if (is_new_node && recovery_policy(state).mend_bonds) adopted.insert("mend_bonds");
    return adopted;
}

}  // namespace

Standing standing_of(const Command& command) {
    const Traces found = traces(folders(command));
    if (found.removed)
        stop("this node was removed from its cluster", "run `inquest reset-node` first");
    if (found.member && found.node.empty())
        stop("this node is a member, but its configuration is invalid",
             "see `inquest config check`; a restart of inquestd restores cluster.toml");
    if (found.begun == Traces::Begun::joining) return Standing::joining;
    if (found.member || (found.begun == Traces::Begun::founding && !found.node.empty()))
        return Standing::member;
    if (const auto why = occupied(found, Traces::Begun::founding)) stop(why->why, why->remedy);
    return Standing::bare;
}

bool is_vm_host(const Session& session) {
    const config::HostConfig host = session.host();
    return host.member(host.self).role != Role::witness;
}

void await_first_probes(const Session& session, const FenceTopology& before) {
    const FenceTopology now = own_fencing(session);
    Waiting waiting(session.command.life.timeout);
    for (const FenceDevice& device : session.state().devices) {
        if (!is_bmc(device) || !config::names_device(now, device.name) ||
            config::names_device(before, device.name))
            continue;
        for (std::string node; !(node = awaited_prober(session, device)).empty();) {
            if (!waiting.goes_on(node + " to test " + device.name))
                return tell("Warning: " + node + " has not tested " + device.name +
                            " yet; see `inquest fence status`.");
        }
    }
}

void join_and_start(const Session& session) {
    write_first_files(session);
    start_node(session);
}

void set_up_services(const Session& session) {
    set_up_ceph(session);
    set_up_live_migration(session);
    set_up_guarding_by_tag(session);
    set_up_proxmox_page(session);
}

wire::Exit take_steps(Session session) {
    const bool is_new_node = !traces(folders(session.command)).member;
    if (is_new_node) session.assume(config::assumed_keys());
    write_first_files(session);
    store_fence_passwords(session);
    start_node(session);
    session.assume(keys_to_assume(session.state(), is_new_node));
    set_default_recovery(session);
    store_newer_passwords(session);
    const FenceTopology former_fencing = own_fencing(session);
    set_up_fencing(session);
    set_up_notifications(session);
    if (!is_vm_host(session)) {
        conclude_on_witness(session);
        return wire::Exit::healthy;
    }
    set_up_services(session);
    invite_nodes(session);
    store_coming_passwords(session);
    set_fence_levels(session);
    set_panic_delay(session);
    set_up_bond_mending(session);
    set_short_lease(session);
    set_long_lease(session);
    set_boot_grace(session);
    await_first_probes(session, former_fencing);
    set_up_recovery(session);
    if (!arm_cluster(session)) return wire::Exit::healthy;
    guard_vms(session);
    conclude(session);
    return wire::Exit::healthy;
}

}  // namespace inquest::cli::setup
