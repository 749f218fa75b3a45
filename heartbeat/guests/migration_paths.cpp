#include "heartbeat/guests/migration_paths.hpp"

#include "heartbeat/core/cluster/service_options.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::guests {
namespace {

using PathGrade = wire::MigrationPath::Grade;
using PathRank = wire::MigrationPath::Rank;

/// TCP crawls at this loss. Only the excess over the best path counts, because a peer that has
/// stood still has lost heartbeats on all of them. The figure covers up to 256 heartbeats, so a new
/// loss of 20 % needs 26 of them to reach this.
constexpr double excess_loss_max = 0.02;

/// A node that has stalled, or has dropped datagrams itself, knows nothing against the path.
bool may_carry(const PathStatus& status) {
    return status.state == PathState::fresh || status.state == PathState::late ||
           status.reason == BlindReason::stall || status.reason == BlindReason::overrun;
}

bool is_missed_by(const NodeReport& report, const std::string& peer, std::size_t path) {
    const auto view = std::ranges::find(report.views, peer, &ViewReport::observer);
    if (view == report.views.end() || !view->current) return false;
    const auto row = std::ranges::find(view->rows, report.name, &RowReport::peer);
    return row != view->rows.end() && path < row->cells.size() && !may_carry(row->cells[path]);
}

/// Returns nothing unless both nodes hear each other on the path.
std::optional<double> loss_if_heard(const NodeReport& report, const std::string& peer,
                                    std::size_t path) {
    const auto node = std::ranges::find(report.peers, peer, &PeerReport::name);
    if (node == report.peers.end() || is_missed_by(report, peer, path)) return std::nullopt;
    const auto heard = std::ranges::find(node->paths, path, &PathReport::path);
    if (heard == node->paths.end() || !may_carry(heard->status)) return std::nullopt;
    return heard->loss;
}

PathRank rank_by_settings(const RecoveryPolicy& policy, const AgreedPath& path,
                          PathRank otherwise) {
    if (std::ranges::count(policy.migration_exclude, path.name) > 0) return PathRank::excluded;
    return path.name == policy.migration_path ? PathRank::chosen : otherwise;
}

std::string best_address(const wire::MigrationPaths& paths) {
    return paths.empty() || paths.front().rank == PathRank::excluded ? "" : paths.front().address;
}

}  // namespace

wire::MigrationPaths migration_paths(const ClusterState& state, const NodeReport& report,
                                     const std::string& peer, const FactsOfPath& facts_of) {
    const AgreedMember* member = state.member(std::string_view(peer));
    if (member == nullptr) return {};
    const RecoveryPolicy policy = recovery_policy(state);
    wire::MigrationPaths paths;
    std::vector<double> losses;
    double least_loss = 1;
    PathRank by_position = PathRank::usual;
    for (const PathAddress& end : member->addresses) {
        const AgreedPath& path = state.paths[end.path.value];
        if (!is_ip(path.kind)) continue;
        PathRank rank = rank_by_settings(policy, path, std::exchange(by_position, PathRank::other));
        if (path.admin != Switched::on) continue;
        const PathFacts facts = facts_of(end.path, member->id);
        if (facts.detour &&
            rank_by_settings(policy, state.paths[facts.detour->value], rank) == PathRank::excluded)
            rank = PathRank::excluded;
        const auto loss = loss_if_heard(report, peer, end.path.value);
        const bool works = loss && !facts.loses_large_frames && !facts.detour;
        paths.push_back({path.name, end.address, works ? PathGrade::sound : PathGrade::broken, rank,
                         facts.megabits_per_second});
        losses.push_back(std::max(loss.value_or(1), facts.outbound_loss));
        if (works && rank != PathRank::excluded) least_loss = std::min(least_loss, losses.back());
    }
    for (std::size_t i = 0; i < paths.size(); ++i) {
        if (losses[i] >= least_loss + excess_loss_max)
            paths[i].grade = std::max(paths[i].grade, PathGrade::lossy);
    }
    wire::sort_best_first(paths);
    return paths;
}

void add_migration_paths(const ClusterState& state, const NodeReport& report,
                         const FactsOfPath& facts_of, wire::DesiredState& desired) {
    for (wire::MigrationPeer& peer : desired.peers) {
        peer.paths = migration_paths(state, report, peer.node, facts_of);
        peer.address = best_address(peer.paths);
    }
    for (wire::DesiredVm& vm : desired.vms) {
        if (vm.goal == wire::VmGoal::leave)
            vm.move.paths = migration_paths(state, report, vm.to_node, facts_of);
    }
}

}  // namespace inquest::guests
