// Sets the cluster's recovery policy: what it does about lost storage, lost uplinks and fenced
// hosts, and which path a migration prefers.
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/defaults.hpp"
#include "heartbeat/core/cluster/service_options.hpp"

#include <algorithm>
#include <string>

namespace inquest::cli::setup {
namespace {

bool answer_or(const Session& session, const char* key, bool otherwise) {
    return session.has_answer(key) ? session.says_yes(key) : otherwise;
}

OnNetworkLoss network_action(const Session& session, OnNetworkLoss before) {
    // A file that asks only for migrations gets no restart by default.
    const bool only_migrates =
        session.says_yes("migrate_network") && session.assumes("recover_network");
    const bool recovers =
        !only_migrates && answer_or(session, "recover_network", before == OnNetworkLoss::recover);
    const bool moves =
        answer_or(session, "migrate_network", recovers || before != OnNetworkLoss::report);
    if (!moves && session.says_yes("recover_network"))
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

std::string migration_path(const Session& session, const ClusterState& state) {
    const std::string before = recovery_policy(state).migration_path, rdma = rdma_path_of(state);
    if (rdma.empty() && session.says_yes("migrate_over_rdma"))
        tell("SKIPPED: `migrate_over_rdma` needs a path of kind rdma.");
    const bool prefers = !rdma.empty() && answer_or(session, "migrate_over_rdma", before == rdma);
    if (prefers && before != rdma)
        tell("A firewall must allow migrations on " + rdma +
             " too; see docs/reference/placement.md.");
    const std::string other = before == rdma ? "" : before;
    return prefers ? rdma : other;
}

}  // namespace

void set_default_recovery(const Session& session) {
    const ClusterState state = session.state();
    if (state.recovery || state.members.size() > 1) return;
    RecoveryPolicy policy = config::default_recovery();
    if (session.assumes("migrate_over_rdma") && proxmox_cluster().migration_network.empty())
        policy.migration_path = rdma_path_of(state);
    session.change(RecoveryPolicySet{policy});
}

void set_up_recovery(const Session& session) {
    const ClusterState state = session.state();
    const RecoveryPolicy before = recovery_policy(state);
    RecoveryPolicy policy = before;
    const bool recovers =
        answer_or(session, "recover_storage", before.on_storage_loss == OnStorageLoss::recover);
    policy.on_storage_loss = recovers ? OnStorageLoss::recover : OnStorageLoss::report;
    policy.on_network_loss = network_action(session, before.on_network_loss);
    policy.migration_path = migration_path(session, state);
    policy.power_on = answer_or(session, "power_on", before.power_on);
    if (policy != before) session.change(RecoveryPolicySet{policy});
}

}  // namespace inquest::cli::setup
