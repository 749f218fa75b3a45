// Proposes the cluster's recovery policy: what it does about lost storage, lost uplinks and fenced
// hosts, and which path a migration prefers.
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/defaults.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"

#include <algorithm>
#include <string>

namespace inquest::cli::setup {
namespace {

/// A terminal is asked only about what is off.
bool choose_action(const Session& session, const char* key, bool is_on, bool is_possible,
                   const std::string& question) {
    const bool is_asked = session.is_at_terminal() && !is_on && is_possible;
    return is_asked || session.has_answer(key) ? session.offers(key, question) : is_on;
}

OnNetworkLoss choose_network_action(const Session& session, const ClusterState& state) {
    const OnNetworkLoss before = recovery_policy(state).on_network_loss;
    // A file that asks only for migrations gets no restart by default.
    const bool only_migrates =
        session.will_confirm("migrate_network") && session.assumes("recover_network");
    const bool recovers =
        !only_migrates && has_level_4(session, state, "recover_network") &&
        choose_action(session, "recover_network", before == OnNetworkLoss::recover, true,
                      "Move a VM whose bridge loses its uplink, by a restart if need be?");
    const bool moves =
        choose_action(session, "migrate_network", recovers || before != OnNetworkLoss::report, true,
                      "Migrate a VM live if its bridge loses its uplink?");
    if (!moves && session.will_confirm("recover_network"))
        stop("`recover_network` includes `migrate_network`, which is false", "remove one of them");
    if (!moves) return OnNetworkLoss::report;
    return recovers ? OnNetworkLoss::recover : OnNetworkLoss::migrate;
}

/// The first RDMA path that a migration may take; empty: there is none.
std::string rdma_path_of(const ClusterState& state) {
    const RecoveryPolicy policy = recovery_policy(state);
    const auto found = std::ranges::find_if(state.paths, [&](const AgreedPath& path) {
        return path.kind == PathKind::rdma && path.admin == Switched::on &&
               std::ranges::count(policy.migration_exclude, path.name) == 0;
    });
    return found == state.paths.end() ? "" : found->name;
}

std::string choose_migration_path(const Session& session, const ClusterState& state) {
    const std::string before = recovery_policy(state).migration_path, rdma = rdma_path_of(state);
    if (rdma.empty() && session.will_confirm("migrate_over_rdma"))
        tell("SKIPPED: `migrate_over_rdma` needs a path of kind rdma.");
    const bool is_open = before.empty() && proxmox_cluster().migration_network.empty();
    const bool prefers =
        !rdma.empty() && has_level_4(session, state, "migrate_over_rdma") &&
        choose_action(session, "migrate_over_rdma", before == rdma, is_open,
                      "Migrate VMs over " + rdma + " (InfiniBand or RoCE) while it works?");
    if (prefers && before != rdma)
        tell("A firewall must allow migrations on " + rdma +
             " too; see docs/reference/placement.md.");
    const std::string other = before == rdma ? "" : before;
    return prefers ? rdma : other;
}

/// If not, the inviting node's wizard may have been stopped before these questions.
bool has_any_action(const RecoveryPolicy& policy) {
    return policy.power_on || policy.on_storage_loss == OnStorageLoss::recover ||
           policy.on_network_loss != OnNetworkLoss::report;
}

}  // namespace

bool has_level_4(const Session& session, const ClusterState& state, const std::string& key) {
    if (state.level < 4 && session.will_confirm(key))
        tell("SKIPPED: `" + key +
             "` needs this release on all nodes. Run `inquest setup` again then.");
    return state.level >= 4;
}

void set_default_recovery(const Session& session) {
    const ClusterState state = session.state();
    if (!session.is_scripted() || state.recovery || state.members.size() > 1) return;
    RecoveryPolicy policy = config::default_recovery();
    if (session.assumes("migrate_over_rdma") && proxmox_cluster().migration_network.empty())
        policy.migration_path = rdma_path_of(state);
    session.change(RecoveryPolicySet{policy});
}

void set_up_recovery(const Session& session) {
    const ClusterState state = session.state();
    if (state.level < 3) return;
    const RecoveryPolicy before = recovery_policy(state);
    if (session.follows_inviter() && has_any_action(before)) return;
    const bool has_power_device = std::ranges::any_of(
        state.members,
        [&](const AgreedMember& member) { return !devices_to_power_on(state, member).empty(); });
    const bool recovers = before.on_storage_loss == OnStorageLoss::recover;
    if (session.is_at_terminal() && !recovers)
        tell(
            "A host can be alive while its VMs serve nobody. Inquest always reports that. It moves "
            "a VM only to a node that has what its own lacks. See docs/vms.md.");
    RecoveryPolicy policy = before;
    policy.on_storage_loss =
        choose_action(session, "recover_storage", recovers, true,
                      "Restart a VM elsewhere if its host loses its storage, and "
                      "fence a host whose storage hangs?")
            ? OnStorageLoss::recover
            : OnStorageLoss::report;
    policy.on_network_loss = choose_network_action(session, state);
    policy.migration_path = choose_migration_path(session, state);
    policy.power_on =
        choose_action(session, "power_on", before.power_on, has_power_device,
                      "Power a host on again after it was fenced for silence, once a day at most?");
    if (policy != before) session.change(RecoveryPolicySet{policy});
}

}  // namespace inquest::cli::setup
