#include "heartbeat/cli/text/nodes_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/moment.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/receipt.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

/// From the worst that a path can be to the best.
constexpr std::array worst_first{PathState::silent, PathState::frozen, PathState::late,
                                 PathState::blind};

constexpr std::string_view below_node = "    ";

std::ptrdiff_t rank(const api::PeerPath& path) {
    return std::find(worst_first.begin(), worst_first.end(), path.state) - worst_first.begin();
}

bool is_off(const api::PeerPath& path) {
    return path.state == PathState::blind && path.reason == word(BlindReason::off);
}

std::string paint_word(const Screen& screen, const std::string& word) {
    return paint(screen, tone_of(word), word);
}

/// Null if all that are in use are fresh.
const api::PeerPath* worst_path(const api::Peer& peer) {
    const api::PeerPath* worst = nullptr;
    for (const api::PeerPath& path : peer.paths) {
        if (is_off(path) || path.state == PathState::fresh) continue;
        if (worst == nullptr || rank(path) < rank(*worst)) worst = &path;
    }
    return worst;
}

/// "2/2 fresh", "1/2 fresh, lan-b silent" or "0/2 fresh, all silent".
std::string paths_summary(const Screen& screen, const api::Peer& peer) {
    const auto in_state = [&](const api::Word<PathState>& wanted) {
        return std::ranges::count_if(peer.paths, [&](const api::PeerPath& path) {
            return !is_off(path) && path.state == wanted;
        });
    };
    const auto in_use = std::ssize(peer.paths) - std::ranges::count_if(peer.paths, is_off);
    std::string text =
        std::to_string(in_state(PathState::fresh)) + "/" + std::to_string(in_use) + " fresh";
    const api::PeerPath* worst = worst_path(peer);
    if (worst == nullptr) return text;
    const bool are_all_alike = in_use > 1 && in_state(worst->state) == in_use;
    return text + ", " + (are_all_alike ? "all" : worst->name) + " " +
           paint_word(screen, worst->state.text());
}

/// What has proven that a condemned node runs nothing any more, or when its own reset will.
std::string proof_text(const api::Peer& peer, const api::CondemnedState& stands) {
    const api::Word<Receipt>& receipt = stands.receipt;
    if (receipt == Receipt::operator_confirmed) return ", confirmed off by " + stands.person;
    if (receipt == Receipt::self_fence_elapsed)
        return ", self-fenced (its lease and its watchdog have run out)";
    if (receipt == Receipt::no_vms) return ", and runs no VMs";
    const std::string& by = stands.switched_by;
    std::string text = stands.fencing;
    if (!text.empty()) text = "; " + text;
    if (receipt == Receipt::power_off)
        return ", switched off by " + (by.empty() ? "a fence device" : by) + text;
    if (receipt == Receipt::storage_cut) return ", cut off from all storage" + text;
    if (text.empty() && stands.held) text = ", held";
    if (const auto left = peer.self_fence_left)
        text += "; safe by " + peer.safe_at.value_or("") + " (in " + format_duration(*left) + ")";
    return text;
}

std::string remarks(const api::Status& status, const api::Peer& peer) {
    std::vector<std::string> clauses{own_reason(status, peer)};
    const api::PeerPath* worst = worst_path(peer);
    if (worst != nullptr && worst->state == PathState::blind &&
        (join(status.matrix.faults, "; ") + peer.reason).find(worst->reason) == std::string::npos)
        clauses.push_back(worst->name + " blind (" + worst->reason + ")");
    if (peer.relayed) clauses.emplace_back("its heartbeats are relayed");
    if (peer.config_differs) clauses.emplace_back("its cluster.toml differs from this node's");
    if (peer.maintenance) clauses.emplace_back("in maintenance");
    if (const auto& stands = peer.condemned) {
        std::string& text = clauses.emplace_back("condemned at " + stands->time);
        if (!stands->wished_by.empty()) text += " at the request of " + stands->wished_by;
        if (stands->cause == api::CondemnedFor::no_lease) text += " as an owner without a lease";
        text += proof_text(peer, *stands);
    }
    std::erase(clauses, "");
    return join(clauses, "; ");
}

std::string verdict_age(const api::Status& status, const api::Peer& peer) {
    const auto length = elapsed(peer.since, status.time);
    return length ? format_duration(*length) : peer.since;
}

std::string role_cell(const api::Peer& peer) {
    if (peer.role.empty() || peer.role == Role::voter) return peer.votes ? "" : "no vote";
    return peer.role.text();
}

/// A path that fails on no single node fails for all of them, the observer too.
bool concerns_node(const api::Item& item, const std::string& node) {
    if (!item.node.empty()) return item.node == node;
    return (health::row_of(item).is & (health::cut | health::lossy)) != 0;
}

/// The severity of the node's worst item.
std::string health_mark(const Screen& screen, const api::Health& list, const std::string& node) {
    for (const api::Item& item : list.findings) {
        if (item.node != node && (health::row_of(item).is & health::alone) != 0) return "?";
        if (concerns_node(item, node)) return painted_severity(screen, item.severity);
    }
    for (const api::Item& item : list.muted) {
        if (concerns_node(item, node) && item.severity != api::Severity::advice) return "muted";
    }
    for (const api::Item& item : flat_items(list)) {
        if (item.node == node && (health::row_of(item).is & health::away) != 0) return "away";
    }
    return painted_severity(screen, api::Severity::ok);
}

/// One paragraph for each state, with the running VMs last. A line never ends within a name.
std::string vms_on(const Screen& screen, const api::Status& status, const std::string& node) {
    std::map<std::pair<bool, std::string>, std::vector<std::string>> by_state;
    for (const api::BriefVm& vm : status.vms) {
        const std::string owner = vm.owner.value_or("");
        const bool has_row = owner == status.node || find_peer(status, owner) != nullptr;
        if ((has_row ? owner : "") != node) continue;
        std::vector<std::string>& labels =
            by_state[{vm.state == api::VmState::running, vm.state.text()}];
        if (!labels.empty()) labels.back() += ',';
        labels.push_back(label(vm));
    }
    std::string text;
    for (const auto& [key, labels] : by_state)
        text += paragraph_of(std::string(below_node) + paint_word(screen, key.second) + ": ",
                             labels, screen.width);
    return text;
}

/// This node stands among its peers, in the same order on every node.
std::vector<api::Peer> node_rows(const api::Status& status) {
    const bool votes = status.voters == 0 ||
                       std::ranges::count(status.peers, true, &api::Peer::votes) < status.voters;
    std::vector<api::Peer> nodes{{.name = status.node,
                                  .maintenance = status.maintenance,
                                  .condemned = status.condemned,
                                  .votes = votes}};
    nodes.insert(nodes.end(), status.peers.begin(), status.peers.end());
    const std::vector<std::string>& order = status.matrix.members;
    std::ranges::stable_sort(
        nodes, {}, [&](const api::Peer& node) { return std::ranges::find(order, node.name); });
    return nodes;
}

}  // namespace

std::string nodes_text(const Screen& screen, const api::Status& status, const api::Health& list) {
    const std::vector<api::Peer> nodes = node_rows(status);
    Column names{"node", {}}, marks{"health", {}}, roles{"role", {}}, verdicts{"verdict", {}},
        ages{"for", {}}, paths{"paths", {}};
    for (const api::Peer& node : nodes) {
        const bool is_own = node.name == status.node;
        names.cells.push_back(paint(screen, Tone::strong, node.name));
        marks.cells.push_back(health_mark(screen, list, node.name));
        roles.cells.push_back(role_cell(node));
        verdicts.cells.push_back(is_own ? "this node" : paint_word(screen, node.verdict.text()));
        ages.cells.push_back(verdict_age(status, node));
        paths.cells.push_back(is_own ? "" : paths_summary(screen, node));
    }
    std::vector<std::string> below;
    for (const api::Peer& node : nodes) {
        const std::string more = remarks(status, node);
        below.push_back((more.empty() ? "" : paragraph(below_node, more, screen.width)) +
                        vms_on(screen, status, node.name));
    }
    const std::string unplaced = vms_on(screen, status, "");
    return table(screen, {names, marks, roles, verdicts, ages, paths}, below) +
           (unplaced.empty() ? "" : "on no node\n" + unplaced);
}

std::string own_reason(const api::Status& status, const api::Peer& peer) {
    std::string reason = "; " + peer.reason + "; ";
    for (const std::string& fault : status.matrix.faults) {
        const std::size_t at = reason.find("; " + fault + "; ");
        if (at != std::string::npos) reason.erase(at, fault.size() + 2);
    }
    return reason.size() < 4 ? "" : reason.substr(2, reason.size() - 4);
}

NodeCount count_nodes(const api::Status& status) {
    NodeCount nodes{.up = 1, .all = 1};
    for (const api::Peer& peer : status.peers) {
        if (peer.standing == api::Standing::invited) continue;
        ++nodes.all;
        if (is_up(peer)) ++nodes.up;
    }
    return nodes;
}

}  // namespace inquest::cli
