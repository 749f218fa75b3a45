// The faults of paths and links. The findings of several nodes on one path become one item.
// Where a rule gives no remedy, network_parts.hpp adds it, with the port or switch to check.
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::health {
namespace {

/// The node to blame if this one has trouble with `ends` of a path. Trouble with one peer is that
/// peer's, if another is well. Empty: either end may be at fault.
std::string blamed_end(const api::Status& status, const std::string& path,
                       const std::set<std::string>& ends) {
    if (ends.size() != 1 || ends.contains(status.node)) return status.node;
    const bool is_another_well = std::ranges::any_of(status.peers, [&](const api::Peer& peer) {
        return is_up(peer) && !ends.contains(peer.name) &&
               std::ranges::count(peer.paths, path, &api::PeerPath::name) > 0;
    });
    return is_another_well ? *ends.begin() : "";
}

void check_local_end(const std::string& self, const api::Path& path, Raised& raise) {
    if (path.local.good) return;
    raise("link-down", {.subject = path.name,
                        .node = self,
                        .what = "a link of " + path.name + " is down",
                        .cause = path.local.reason + ", on " + self,
                        .remedy = "Check that device, its cable and its address."});
    raise.show_last("path " + path.name).what = path.local.reason;
    if (path.peers.empty()) raise.all.pop_back();
}

void check_detours(const api::Status& status, const api::Path& path, Raised& raise) {
    for (const api::PathPeer& end : path.peers) {
        const api::Peer* peer = find_peer(status, end.name);
        if (peer == nullptr || !is_up(*peer)) continue;
        if (end.is_detour_in_vain)
            raise("detour-in-vain",
                  {.subject = path.name,
                   .what = "a detour for " + path.name + " has carried nothing",
                   .cause = status.node + " has tried it towards " + end.name,
                   .remedy = "Run `inquest doctor` at both ends: a firewall or `rp_filter` may "
                             "drop the packets. Inquest keeps trying."});
        else if (!end.detour.empty())
            raise("path-detoured",
                  {.subject = path.name,
                   .what = "traffic goes round " + path.name + " over " + end.detour,
                   .cause = path.name + " has failed",
                   .remedy = "It returns by itself once the path has worked for a while."});
    }
}

bool is_heard_on_any_path(const api::Peer& peer) {
    return peer.relayed || std::ranges::any_of(peer.paths, [](const api::PeerPath& path) {
               return path.state == PathState::fresh;
           });
}

bool is_unheard_by(const api::Status& status, const std::string& peer, const std::string& path) {
    const std::vector<std::string>& paths = status.matrix.paths;
    const auto index = static_cast<std::size_t>(std::ranges::find(paths, path) - paths.begin());
    const auto view = std::ranges::find(status.matrix.views, peer, &api::MatrixView::observer);
    if (view == status.matrix.views.end() || !view->current) return false;
    const auto row = std::ranges::find(view->rows, status.node, &api::MatrixRow::peer);
    return row != view->rows.end() && index < row->cells.size() &&
           row->cells[index] != PathState::fresh;
}

/// The bus is at fault only where heartbeats pass both ways. Elsewhere its row follows the path or
/// the node.
void check_bus(const api::Status& status, const api::Path& path, Raised& raise) {
    std::vector<std::string> down;
    Finding cause;
    bool any_runs = false;
    for (const api::PathPeer& end : path.peers) {
        if (!end.bus || end.bus->up) continue;
        down.push_back(end.name);
        const api::Peer* peer = find_peer(status, end.name);
        const bool has_left = peer == nullptr || peer->verdict == Verdict::left;
        any_runs = any_runs || (!has_left && (is_up(*peer) || is_heard_on_any_path(*peer)));
        if (end.state != PathState::fresh || is_unheard_by(status, end.name, path.name)) continue;
        raise("bus-down",
              {.subject = path.name,
               .what = "the ledger's messages do not pass on " + path.name,
               .cause = status.node + " hears " + end.name + ", but has no connection to it",
               .remedy = "Allow UDP port 7741 in the firewalls of those nodes."});
        if (!has_left) cause = raise.all.back();
    }
    if (down.empty()) return;
    if (cause.code.empty())
        cause = any_runs ? finding_of("path-down", {.subject = path.name})
                         : finding_of("node-lost", {.subject = down.front()});
    raise.show("bus on " + path.name, cause).what = "no connection to " + join(down, ", ");
}

void check_warning(const api::Status& status, const api::PathWarning& warning, Raised& raise) {
    const std::string subject = join(warning.paths, ",");
    Finding finding{.subject = subject,
                    .node = warning.peers.size() == 1 ? warning.peers.front() : status.node,
                    .what = "a link of " + listing(warning.paths) + " is unreliable",
                    .cause = "on " + status.node + ", " + warning.what,
                    .remedy = warning.peers.empty() ? warning.remedy : ""};
    if (warning.cause == api::WarningCause::mtu) {
        finding.node = blamed_end(status, subject, {warning.peers.begin(), warning.peers.end()});
        raise("path-mtu", std::move(finding)).what = subject + " has too small an MTU";
    } else {
        raise("path-unreliable", std::move(finding));
    }
    raise.show_last((warning.port.empty() ? subject : warning.port) + " " + warning.cause.text());
}

/// No cable explains that one peer comes and goes on all of its paths.
bool flaps_as_a_whole(const api::Status& status, const std::string& name) {
    const api::Peer* peer = find_peer(status, name);
    return peer != nullptr && peer->paths.size() > 1 &&
           status.flapping.size() == peer->paths.size() &&
           std::ranges::all_of(status.flapping,
                               [&](const api::Flap& flap) { return flap.peer == name; });
}

void check_flapping(const api::Status& status, Raised& raise) {
    std::map<std::string, std::set<std::string>> ends;
    for (const api::Flap& flap : status.flapping) ends[flap.path].insert(flap.peer);
    for (const api::Flap& flap : status.flapping) {
        const std::string& subject = flap.path.empty() ? flap.what : flap.path;
        const std::string cause = "on " + status.node + ", " + flap.what + " goes up and down";
        if (flaps_as_a_whole(status, flap.peer))
            raise.on(flap.peer, "path-flapping",
                     {.what = flap.peer + " is flapping on all paths",
                      .cause = cause,
                      .remedy = "Look for restarts or stalls of that host in `inquest events`."});
        else
            raise("path-flapping", {.subject = subject,
                                    .node = blamed_end(status, flap.path, ends[flap.path]),
                                    .what = subject + " is flapping",
                                    .cause = cause});
    }
}

void check_quality(const api::Status& status, Raised& raise) {
    const std::string& self = status.node;
    for (const api::PathWarning& warning : status.path_warnings)
        check_warning(status, warning, raise);
    check_flapping(status, raise);
    for (const api::SharedPath& shared : status.shared_paths) {
        raise("paths-share-a-part", {.subject = shared.name,
                                     .node = self,
                                     .what = shared.name + " can fail together",
                                     .cause = "on " + self + ", " + shared.what,
                                     .remedy = shared.remedy});
        raise.show_last(shared.name).what = shared.what;
    }
}

}  // namespace

std::vector<std::string> silent_peers(const api::Status& status, const std::string& path) {
    std::vector<std::string> running;
    std::vector<std::string> all;
    bool hears_any = false;
    for (const api::Peer& peer : status.peers) {
        if (peer.verdict == Verdict::left || peer.verdict == Verdict::fenced) continue;
        const auto end = std::ranges::find(peer.paths, path, &api::PeerPath::name);
        if (end == peer.paths.end()) continue;
        hears_any = hears_any || end->state == PathState::fresh;
        if (end->state != PathState::silent) continue;
        const bool runs = is_heard_on_any_path(peer);
        if (runs) running.push_back(peer.name);
        if (runs || end->age) all.push_back(peer.name);
    }
    return hears_any ? running : all;
}

void check_network(const Replies& replies, Raised& raise) {
    for (const api::MatrixFault& fault :
         replies.status.matrix.path_faults.value_or(std::vector<api::MatrixFault>()))
        raise("path-down", {.subject = fault.path,
                            .node = fault.node,
                            .what = "the path " + fault.path + " is down",
                            .cause = fault.what});
    for (const api::Path& path : replies.paths.paths) {
        if (path.off || path.local.address.empty()) continue;
        check_local_end(replies.status.node, path, raise);
        check_bus(replies.status, path, raise);
        check_detours(replies.status, path, raise);
    }
    check_quality(replies.status, raise);
}

}  // namespace inquest::health
