#include "heartbeat/cli/text/member_checks.hpp"

#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>

namespace inquest::cli {
namespace {

using Checks = std::vector<MemberCheck>;
using State = MemberCheck::State;

/// The bus sends messages of up to so many bytes in one piece.
constexpr std::int64_t message_bytes = 1200;

bool has_beats(const api::Word<PathState>& state) {
    return state == PathState::fresh || state == PathState::late;
}

/// Does `observer` say that it hears `node` on that path?
bool hears(const api::PathMatrix& matrix, const std::string& observer, const std::string& node,
           std::size_t place) {
    for (const api::MatrixView& view : matrix.views) {
        if (view.observer != observer) continue;
        for (const api::MatrixRow& row : view.rows) {
            if (row.peer == node) return place < row.cells.size() && has_beats(row.cells[place]);
        }
    }
    return false;
}

/// Whom this node shares a path with, and with whom it works each way.
struct PathCount {
    std::size_t peers = 0;
    std::vector<std::string> unheard;  ///< by this node
    std::vector<std::string> deaf;     ///< they do not hear this node
    std::vector<std::string> no_bus;
    bool beats_alone = false;  ///< a disk or a bare link carries nothing else
};

/// libknet reports this for a link until it has measured it.
constexpr std::int64_t unmeasured_bytes = 469;

/// What keeps a message of full size from going to that peer in one piece; nothing: nothing does.
std::optional<std::string> bus_trouble(const Json& ledger, const std::string& peer,
                                       const std::string& path) {
    for (const Json& link : list_of(ledger, "links")) {
        if (text_of(link, "peer") != peer || text_of(link, "path") != path) continue;
        const auto fits = number_of(link, "mtu").value_or(0);
        if (flag_of(link, "up") && fits >= message_bytes) return std::nullopt;
        if (flag_of(link, "up") && fits == unmeasured_bytes)
            return peer + " (the MTU is not measured yet)";
        if (flag_of(link, "up") && fits > 0)
            return peer + " (" + std::to_string(fits) + " bytes fit: check the MTU)";
    }
    return peer;
}

PathCount count_path(const Json& ledger, const api::Status& status, std::size_t place) {
    PathCount count;
    const std::string& path = status.matrix.paths[place];
    for (const api::Peer& peer : status.peers) {
        const std::string& name = peer.name;
        if (peer.standing == api::Standing::invited) continue;  // it may never come
        for (const api::PeerPath& shared : peer.paths) {
            if (shared.name != path) continue;
            ++count.peers;
            if (!has_beats(shared.state)) count.unheard.push_back(name);
            if (!hears(status.matrix, name, status.node, place)) count.deaf.push_back(name);
            count.beats_alone = shared.kind == PathKind::disk || shared.kind == PathKind::l2;
            auto trouble = count.beats_alone ? std::nullopt : bus_trouble(ledger, name, path);
            if (trouble) count.no_bus.push_back(std::move(*trouble));
        }
    }
    return count;
}

void add_path(const Json& ledger, const api::Status& status, std::size_t place, Checks& checks) {
    const PathCount count = count_path(ledger, status, place);
    if (count.peers == 0) return;
    std::string what;
    const auto tell = [&](const std::vector<std::string>& names, const char* trouble) {
        if (!names.empty())
            what += (what.empty() ? "" : "; ") + std::string(trouble) + join(names, ", ");
    };
    tell(count.unheard, "no heartbeats from ");
    tell(count.deaf, "no heartbeats arrive at ");
    tell(count.no_bus, "no full-size messages with ");
    const bool works = what.empty();
    if (works)
        what = std::string(count.beats_alone ? "heartbeats both ways, "
                                             : "heartbeats both ways and full-size messages, ") +
               std::to_string(count.peers) + (count.peers == 1 ? " node" : " nodes");
    checks.push_back(
        {"path " + status.matrix.paths[place], works ? State::ok : State::worse, what});
}

void add_version(const api::Status& status, const std::string& version, Checks& checks) {
    const std::string& theirs = status.version;
    if (theirs == version) return;
    checks.push_back(
        {"version", State::worse,
         "inquest is " + version + " and inquestd " + theirs + ": install one version"});
}

/// Clocks of day are compared in whole seconds, give or take one.
void add_clock(const Json& ledger, Checks& checks) {
    constexpr std::int64_t tolerated_seconds = 2;
    const std::string coordinator = text_of(ledger, "coordinator");
    const auto ahead = number_of(ledger, "clock_ahead_s");
    if (!ahead || coordinator == text_of(ledger, "node")) return;
    const std::int64_t apart = std::abs(*ahead);
    if (apart <= tolerated_seconds)
        return checks.push_back({"clock", State::ok, "within 2 s of " + coordinator + "'s"});
    checks.push_back({"clock", State::worse,
                      std::to_string(apart) + " s " + (*ahead > 0 ? "ahead of " : "behind ") +
                          coordinator + "'s: let NTP set both (chrony, systemd-timesyncd)"});
}

const Json* own_entry(const Json& ledger) {
    for (const Json& member : list_of(ledger, "members")) {
        if (text_of(member, "name") == text_of(ledger, "node")) return &member;
    }
    return nullptr;
}

MemberCheck no_coordinator(const char* name, const Json& ledger) {
    return {.name = name,
            .what = "a coordinator: " + text_of(ledger, "voters_reached") + " of " +
                    text_of(ledger, "voters") + " voters are reached",
            .lacks_coordinator = true};
}

MemberCheck not_a_member(const Json& ledger) {
    const std::string trouble = text_of(ledger, "trouble");
    if (!trouble.empty()) return {"member", State::missing, trouble};
    if (text_of(ledger, "standing") != "invited")
        return {"member", State::missing,
                "the cluster's ledger (after a reset of this node, `inquest remove` it on a member "
                "and invite it again)"};
    if (text_of(ledger, "coordinator").empty()) return no_coordinator("member", ledger);
    return {"member", State::missing, "the cluster to accept the invitation"};
}

void add_standing(const Json& ledger, Checks& checks) {
    if (text_of(ledger, "standing") == "joined") {
        checks.push_back(
            {"member", State::ok,
             "member " + text_of(ledger, "member") + " of " + text_of(ledger, "cluster")});
    } else {
        checks.push_back(not_a_member(ledger));
    }
}

/// At most five vote; with fewer, everybody who may is given a vote as soon as it has followed.
void add_vote(const Json& ledger, Checks& checks) {
    constexpr std::int64_t votes_max = 5;
    const Json* self = own_entry(ledger);
    if (self == nullptr) return;
    const bool votes = flag_of(*self, "votes");
    const bool comes =
        flag_of(*self, "may_vote") && number_of(ledger, "voters").value_or(votes_max) < votes_max;
    if (votes)
        checks.push_back({"vote", State::ok, "it votes"});
    else if (comes)
        checks.push_back({"vote", State::missing,
                          "a vote, which it gets when it has caught up with the ledger"});
    else
        checks.push_back({"vote", State::ok, "it does not vote"});
}

void add_quorum(const Json& ledger, Checks& checks) {
    const std::string coordinator = text_of(ledger, "coordinator");
    if (coordinator.empty())
        checks.push_back(no_coordinator("coordinator", ledger));
    else
        checks.push_back({"coordinator", State::ok, coordinator});
}

const char* word(State state) {
    switch (state) {
        case State::ok: return "ok";
        case State::worse: return "warning";
        case State::missing: return "waits for";
    }
    return "?";
}

}  // namespace

std::vector<MemberCheck> member_checks(const Json& ledger, const api::Status& status,
                                       const std::string& version) {
    Checks checks;
    for (std::size_t place = 0; place < status.matrix.paths.size(); ++place)
        add_path(ledger, status, place, checks);
    add_version(status, version, checks);
    add_clock(ledger, checks);
    add_standing(ledger, checks);
    if (checks.back().state == State::missing) return checks;
    add_vote(ledger, checks);
    add_quorum(ledger, checks);
    return checks;
}

bool hears_anybody(const api::Status& status) {
    return std::ranges::any_of(status.peers, [](const api::Peer& peer) {
        return std::ranges::any_of(peer.paths, has_beats, &api::PeerPath::state);
    });
}

bool has_dead_path_or_peer(const api::Status& status) {
    const auto is_silent = [](const api::PeerPath& one) { return one.state == PathState::silent; };
    return std::ranges::any_of(status.peers, [&](const api::Peer& peer) {
        if (is_up(peer)) return std::ranges::any_of(peer.paths, is_silent);
        return peer.standing != api::Standing::invited &&
               (peer.condemned || peer.verdict == Verdict::lost || peer.verdict == Verdict::left);
    });
}

bool is_settled(const Checks& checks) {
    return !checks.empty() && first_missing(checks) == nullptr;
}

const MemberCheck* first_missing(const Checks& checks) {
    const auto missing = std::find_if(checks.begin(), checks.end(), [](const MemberCheck& check) {
        return check.state == State::missing;
    });
    return missing == checks.end() ? nullptr : &*missing;
}

std::string shortcomings(const Checks& checks) {
    std::string text;
    for (const MemberCheck& check : checks) {
        if (check.state == State::worse) text += "; " + check.name + ": " + check.what;
    }
    return text;
}

std::string checks_text(const Screen& screen, const Checks& checks) {
    Column states{"state", {}}, names{"check", {}}, findings{"finding", {}};
    for (const MemberCheck& check : checks) {
        const Tone tone = check.state == State::ok ? Tone::good : Tone::warning;
        states.cells.push_back(paint(screen, tone, word(check.state)));
        names.cells.push_back(check.name);
        findings.cells.push_back(check.what);
    }
    return table(screen, {states, names, findings});
}

Json checks_json(const Checks& checks) {
    Json list = Json::array();
    for (const MemberCheck& check : checks) {
        list.push_back({{"check", check.name}, {"state", word(check.state)}, {"what", check.what}});
    }
    return {{"checks", std::move(list)}};
}

}  // namespace inquest::cli
