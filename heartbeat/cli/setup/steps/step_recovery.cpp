// Sets the cluster's recovery policy: what it does about lost storage, lost uplinks and fenced
// hosts, which path a migration prefers, and which paths carry detours.
#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/commands/stand_ins.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/defaults.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/ceph/asking.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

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
    const std::string other = before == rdma ? "" : before;
    return prefers ? rdma : other;
}

StandIns offered_stand_ins(const Session& session, const ClusterState& state) {
    if (session.is_part())
        return {items_of(session.written_answer("plan.detours")),
                items_of(session.written_answer("plan.detour_storage"))};
    AddressUses uses{.guests = guest_addresses(find_hardware().network)};
    if (has_ceph_configuration()) {
        if (const auto cluster = ceph::ask_cluster({}, std::chrono::seconds(10)))
            uses.storage = cluster->servers;
    }
    return stand_ins(state, uses);
}

void put_paths(std::vector<std::string>& list, const std::vector<std::string>& paths, bool is_on) {
    for (const std::string& path : paths) {
        if (!is_on) std::erase(list, path);
        if (is_on && std::ranges::count(list, path) == 0) list.push_back(path);
    }
}

std::vector<std::string> detour_paths(const Session& session, const ClusterState& state) {
    std::vector<std::string> list = recovery_policy(state).detour_over;
    if (!session.has_answer("detours") && !session.has_answer("detour_storage")) return list;
    const StandIns found = offered_stand_ins(session, state);
    if (session.says_yes("detours"))
        put_paths(list, found.plain, true);
    else if (session.has_answer("detours"))
        put_paths(list, session.is_part() ? found.plain : std::vector(list), false);
    if (session.has_answer("detour_storage"))
        put_paths(list, found.exposing, session.says_yes("detour_storage"));
    return list;
}

}  // namespace

std::vector<std::string> expected_detour_paths(const Session& session, ClusterState state) {
    if (!state.recovery && session.assumes("detours"))
        state.recovery = RecoveryPolicy{.detour_over = offered_stand_ins(session, state).plain};
    return detour_paths(session, state);
}

void set_default_recovery(const Session& session) {
    const ClusterState state = session.state();
    if (state.recovery || state.members.size() > 1) return;
    RecoveryPolicy policy = config::default_recovery();
    if (session.assumes("migrate_over_rdma") && proxmox_cluster().migration_network.empty())
        policy.migration_path = rdma_path_of(state);
    if (session.assumes("detours")) {
        const StandIns found = offered_stand_ins(session, state);
        policy.detour_over = found.plain;
        if (!found.exposing.empty() && !session.has_answer("detour_storage"))
            tell("Storage traffic takes no detour over " + listing(found.exposing) +
                 " without `detour_storage = true`: guests share that network, and the traffic is "
                 "not encrypted.");
    }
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
    policy.detour_over = detour_paths(session, state);
    if (policy.detour_over.empty() &&
        (session.says_yes("detours") || session.says_yes("detour_storage")))
        tell("SKIPPED: no path may carry a detour; see docs/reference/detours.md.");
    if (policy != before) session.change(RecoveryPolicySet{policy});
}

}  // namespace inquest::cli::setup
