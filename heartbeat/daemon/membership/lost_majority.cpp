#include "heartbeat/daemon/membership/lost_majority.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

namespace inquest::daemon {
namespace {

using Kind = Obstacle::Kind;

/// The node must have listened for this multiple of the time after which a peer counts as lost.
constexpr int listening_factor = 2;

std::optional<Obstacle> obstacle_here(const AgreedMember* self) {
    if (self == nullptr || self->join_state == AgreedMember::JoinState::invited)
        return Obstacle{Kind::stays, "this node has not joined, so it has no state to recover from",
                        "run it on a node that has joined"};
    if (self->may_vote == Vote::no)
        return Obstacle{Kind::stays, self->name + " is a non-voting member",
                        "run it on a node that votes"};
    return std::nullopt;
}

std::optional<Obstacle> coordinator_obstacle(const agreement::Agreement& agreement, MemberId self) {
    const AgreedMember* coordinator = agreement.state().member(agreement.coordinator());
    if (coordinator == nullptr) return std::nullopt;
    return Obstacle{Kind::stays,
                    coordinator->id == self
                        ? "this node coordinates the cluster: quorum is intact"
                        : coordinator->name + " coordinates the cluster: quorum is intact",
                    "nothing is lost; `inquest remove NODE` removes a node that is gone"};
}

std::optional<Obstacle> heard_obstacle(const LedgerContext& k) {
    std::string heard;
    for (const AgreedMember& member : k.runner->agreement().state().members) {
        if (member.id != k.self && reached(k, member))
            heard += (heard.empty() ? "" : ", ") + member.name;
    }
    if (heard.empty()) return std::nullopt;
    return Obstacle{Kind::stays, "it still hears " + heard + ", and all excluded nodes must be off",
                    "keep the node with the newest ledger (`inquest recover-quorum` shows its last "
                    "entry), and power the others off: their VMs run on if you only stop inquestd"};
}

std::optional<Obstacle> listening_obstacle(const LedgerContext& k) {
    const Duration needed = listening_factor * k.runner->agreement().state().timing.condemn_after;
    const Duration listened = k.now - k.since;
    if (listened >= needed) return std::nullopt;
    return Obstacle{Kind::passes,
                    fmt::format("inquestd has listened for others for {} only, {} are needed",
                                format_duration(listened), format_duration(needed)),
                    "wait, then run the command again"};
}

}  // namespace

std::optional<Obstacle> obstacle_to_recovery(const LedgerContext& k) {
    const agreement::Agreement& agreement = k.runner->agreement();
    if (auto obstacle = obstacle_here(agreement.state().member(k.self))) return obstacle;
    if (auto obstacle = coordinator_obstacle(agreement, k.self)) return obstacle;
    if (auto obstacle = heard_obstacle(k)) return obstacle;
    return listening_obstacle(k);
}

std::optional<Obstacle> obstacle_to(const wire::RecoveryOrder& order, const LedgerContext& k) {
    const agreement::Agreement& agreement = k.runner->agreement();
    const ClusterState& state = agreement.state();
    if (order.cluster != state.name)
        return Obstacle{Kind::stays, "this node belongs to the cluster " + state.name,
                        "type that name to confirm"};
    if (order.generation != state.generation ||
        order.entry != agreement.ledger().log().last().value)
        return Obstacle{Kind::stays, "the ledger has changed since it was shown",
                        "review it again: `inquest recover-quorum`"};
    return obstacle_to_recovery(k);
}

}  // namespace inquest::daemon
