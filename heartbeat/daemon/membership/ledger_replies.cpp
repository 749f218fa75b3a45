#include "heartbeat/daemon/membership/ledger_replies.hpp"

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/membership/lost_majority.hpp"
#include "heartbeat/wire/bus/join_token.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

std::string hex(std::uint64_t number) { return fmt::format("{:016x}", number); }

std::string_view word(LedgerStart::Mode mode) {
    switch (mode) {
        case LedgerStart::Mode::files_only: return "static";
        case LedgerStart::Mode::ledger: return "ledger";
        case LedgerStart::Mode::ledger_lost: return "ledger-lost";
        case LedgerStart::Mode::removed: return "removed";
    }
    return "?";
}

std::string_view word(AgreedMember::JoinState standing) {
    return standing == AgreedMember::JoinState::invited ? "invited" : "joined";
}

std::string standing_of(const LedgerContext& k) {
    if (k.mode == LedgerStart::Mode::removed) return "removed";
    if (k.runner == nullptr) return "none";
    const AgreedMember* self = k.runner->agreement().state().member(k.self);
    return self == nullptr ? "none" : std::string(word(self->join_state));
}

std::string_view enforcement_of(const AgreedMember& member) {
    if (member.condemnation && member.condemnation->receipt != Receipt::none) return "none";
    if (member.enforcement == Enforcement::on) return member.self_fencing ? "on" : "none";
    return member.enforcement == Enforcement::off ? "off" : "unsure";
}

ordered_json member(const AgreedMember& member, const LedgerContext& k) {
    ordered_json addresses = ordered_json::object();
    const ClusterState& state = k.runner->agreement().state();
    for (const PathAddress& address : member.addresses)
        addresses[state.paths[address.path.value].name] = address.address;
    const auto applied = member.id == k.self ? std::optional(state.index)
                                             : k.runner->agreement().applied_by(member.id);
    return {{"id", member.id.value},
            {"name", member.name},
            {"role", word(member.role)},
            {"may_vote", member.may_vote == Vote::yes},
            {"votes", member.votes == Vote::yes},
            {"standing", word(member.join_state)},
            {"expired", has_expired_invitation(member, wall_seconds())},
            {"maintenance", member.maintenance == Maintenance::on},
            {"keeps_vms", member.keeps_vms},
            {"enforcement", enforcement_of(member)},
            {"incarnation", member.incarnation.value},
            {"applied", applied ? ordered_json(*applied) : ordered_json(nullptr)},
            {"reached", reached(k, member)},
            {"addresses", std::move(addresses)}};
}

ordered_json members(const LedgerContext& k) {
    ordered_json all = ordered_json::array();
    for (const AgreedMember& one : k.runner->agreement().state().members)
        all.push_back(member(one, k));
    return all;
}

ordered_json paths(const ClusterState& state) {
    ordered_json all = ordered_json::array();
    for (const AgreedPath& path : state.paths) {
        all.push_back({{"name", path.name},
                       {"kind", word(path.kind)},
                       {"fate", path.fate},
                       {"port", path.port},
                       {"off", path.admin == Switched::off}});
    }
    return all;
}

ordered_json timing(const Timing& timing) {
    return {{"beat_interval_ns", timing.beat_interval.count()},
            {"path_limit_ns", timing.path_limit.count()},
            {"condemn_after_ns", timing.condemn_after.count()},
            {"boot_grace_ns", timing.boot_grace.count()},
            {"lease_ns", timing.lease.count()},
            {"restart_grace_ns", timing.restart_grace.count()},
            {"watchdog_ns", timing.watchdog.count()},
            {"margin_ns", timing.margin.count()},
            {"pulse_limit_ns", timing.pulse_limit.count()}};
}

ordered_json keys(const ClusterState& state) {
    ordered_json all = ordered_json::array();
    for (const AgreedKey& key : state.keys) {
        all.push_back({{"number", key.number.value},
                       {"signs", &key == state.keys.data()},
                       {"in_token", std::ranges::count(state.token_keys, key.number) > 0},
                       {"waits", key.number == state.key_waiting}});
    }
    return all;
}

ordered_json tombstones(const ClusterState& state) {
    ordered_json all = ordered_json::array();
    for (const Tombstone& tombstone : state.tombstones)
        all.push_back({{"id", tombstone.id.value}, {"name", tombstone.name}});
    return all;
}

ordered_json recoveries(const ClusterState& state) {
    ordered_json all = ordered_json::array();
    for (const Recovery& recovery : state.recoveries) {
        const std::chrono::seconds since_1970(recovery.wall_seconds);
        all.push_back({{"generation", recovery.generation},
                       {"entry", recovery.index},
                       {"survivor", recovery.survivor.value},
                       {"person", recovery.user},
                       {"time", wall_phrase(Wall(since_1970))}});
    }
    return all;
}

/// What `inquest recover-quorum` would do here, and what prevents it.
ordered_json recovery(const LedgerContext& k) {
    const auto obstacle = obstacle_to_recovery(k);
    return {{"possible", !obstacle},
            {"passes", obstacle && obstacle->kind == Obstacle::Kind::passes},
            {"why", obstacle ? obstacle->why : ""},
            {"remedy", obstacle ? obstacle->remedy : ""}};
}

ordered_json links(const LedgerContext& k) {
    ordered_json all = ordered_json::array();
    const ClusterState& state = k.runner->agreement().state();
    for (const bus::LinkState& link : k.runner->links()) {
        const AgreedMember* peer = state.member(link.peer);
        const bool known = link.path.value < state.paths.size();
        all.push_back(
            {{"peer", peer == nullptr ? fmt::format("member-{}", link.peer.value) : peer->name},
             {"path", known ? state.paths[link.path.value].name : "?"},
             {"up", link.carrying == bus::Carrying::up},
             {"latency_us",
              std::chrono::duration_cast<std::chrono::microseconds>(link.latency).count()},
             {"mtu", link.mtu_bytes},
             {"downs", link.downs}});
    }
    return all;
}

struct Votes {
    int all = 0;
    int reached = 0;
    std::vector<std::string> missing;
};

Votes votes(const LedgerContext& k) {
    Votes votes;
    for (const AgreedMember& member : k.runner->agreement().state().members) {
        if (member.votes == Vote::no) continue;
        ++votes.all;
        if (reached(k, member))
            ++votes.reached;
        else
            votes.missing.push_back(member.name);
    }
    return votes;
}

ordered_json key_waits_for(const LedgerContext& k) {
    ordered_json names = ordered_json::array();
    const agreement::Agreement& agreement = k.runner->agreement();
    const ClusterState& state = agreement.state();
    if (state.key_waiting == KeyNumber{}) return names;
    for (const AgreedMember& member : state.members) {
        if (member.id != k.self && !reached(k, member)) names.push_back(member.name);
    }
    return names;
}

std::string error_reply(std::string what, std::string why, std::string remedy) {
    return wire::to_text(
        wire::ErrorReply{{std::move(what), std::move(why), std::move(remedy)}, wire::Exit::failed});
}

std::string_view word(agreement::RequestStatus::Stage stage) {
    using Stage = agreement::RequestStatus::Stage;
    switch (stage) {
        case Stage::waiting: return "waiting";
        case Stage::handled: return "handled";
        case Stage::refused: return "refused";
        case Stage::expired: return "expired";
    }
    return "?";
}

std::string list(const std::vector<std::string>& names) {
    return fmt::format("{}", fmt::join(names, ", "));
}

/// For every user. The rest of the state has secrets, such as the passwords of the VMs' consoles.
ClusterState public_settings(const ClusterState& state) {
    ClusterState shown;
    shown.name = state.name;
    shown.generation = state.generation;
    shown.index = state.index;
    shown.level = state.level;
    shown.armed = state.armed;
    shown.timing = state.timing;
    shown.paths = state.paths;
    shown.members = state.members;
    shown.newest_id = state.newest_id;
    shown.devices = state.devices;
    shown.storm = state.storm;
    shown.overcommit_percent = state.overcommit_percent;
    shown.recovery = state.recovery;
    return wire::without_secrets(std::move(shown));
}

}  // namespace

bool reached(const LedgerContext& k, const AgreedMember& member) {
    if (member.id == k.self) return true;
    const auto position = k.node == nullptr ? std::nullopt : k.node->roster().index_of(member.id);
    if (!position) return false;
    const Verdict verdict = k.node->verdict(*position);
    return verdict == Verdict::alive || verdict == Verdict::degraded ||
           verdict == Verdict::partitioned;
}

std::string ledger_reply(const LedgerContext& k) {
    ordered_json reply = {{"mode", word(k.mode)},
                          {"word", k.word},
                          {"node", k.name},
                          {"member", k.self.value},
                          {"standing", standing_of(k)},
                          {"removed", k.mode == LedgerStart::Mode::removed},
                          {"file_differs", k.file_differs}};
    if (k.runner == nullptr) return dump(reply);
    const agreement::Agreement& agreement = k.runner->agreement();
    const ClusterState& state = agreement.state();
    const AgreedMember* coordinator = state.member(agreement.coordinator());
    const Votes count = votes(k);
    reply["trouble"] = k.runner->error().value_or("");
    reply["refused_by_cluster"] = word(k.runner->refused_invitation());
    reply["cluster"] = state.name;
    reply["uuid"] = wire::hex(state.uuid);
    reply["generation"] = state.generation;
    reply["level"] = state.level;
    reply["notify"] = ordered_json::object();
    for (const NotifyTarget& target : state.notify_targets)
        reply["notify"][target.name] = target.settings;
    reply["coordinator"] =
        coordinator == nullptr ? ordered_json(nullptr) : ordered_json(coordinator->name);
    reply["term"] = agreement.ledger().term().value;
    reply["index"] = state.index;
    reply["committed"] = agreement.ledger().committed().value;
    reply["hash"] = hex(state.hash);
    reply["quorate"] = has_quorum(count.reached, count.all);
    reply["voters"] = count.all;
    reply["voters_reached"] = count.reached;
    const auto ahead = agreement.seconds_ahead();
    reply["clock_ahead_s"] = ahead ? ordered_json(*ahead) : ordered_json(nullptr);
    reply["armed"] = state.armed == Armed::yes;
    reply["space"] = agreement.is_suspended() ? "low" : "enough";
    reply["members"] = members(k);
    reply["paths"] = paths(state);
    reply["timing"] = timing(state.timing);
    reply["keys"] = keys(state);
    reply["key_waits_for"] = key_waits_for(k);
    reply["tombstones"] = tombstones(state);
    reply["links"] = links(k);
    reply["last"] = agreement.ledger().log().last().value;
    reply["recoveries"] = recoveries(state);
    reply["recovery"] = recovery(k);
    return dump(reply);
}

/// Members without a vote can delay a change too.
std::string why_members_lag(const LedgerContext& k) {
    std::string text;
    for (const AgreedMember& member : k.runner->agreement().state().members) {
        if (const auto disk = k.runner->disk_of(member.id).state; disk != wire::StateDisk::ok)
            text += fmt::format("; the state disk of {} is {}", member.name, wire::word(disk));
        else if (member.votes == Vote::no && !reached(k, member))
            text += fmt::format("; {} is not reached", member.name);
        else if (k.runner->agreement().is_slow_to_load_keys(member.id))
            text += fmt::format("; the bus of {} has not loaded the new key", member.name);
    }
    return text;
}

std::string blocker(const LedgerContext& k, agreement::Blocker holdup) {
    const Votes count = votes(k);
    const std::string silent =
        count.missing.empty() ? "" : ": " + list(count.missing) + " not reached";
    switch (holdup) {
        case agreement::Blocker::none:
            return fmt::format(
                "a majority of the voters to make it durable ({} of {} reached, {} "
                "needed{})",
                count.reached, count.all, votes_needed(std::max(count.all, 1)), silent);
        case agreement::Blocker::no_coordinator:
            for (const AgreedMember& member : k.runner->agreement().state().members) {
                const wire::StateDisk disk = k.runner->disk_of(member.id).state;
                if (member.votes == Vote::yes && disk != wire::StateDisk::ok)
                    return fmt::format(
                        "a coordinator: the state disk of {} is {}, so it does not vote{}",
                        member.name, wire::word(disk), silent);
            }
            return fmt::format("a coordinator: {} of {} voters reached, {} needed{}", count.reached,
                               count.all, votes_needed(std::max(count.all, 1)), silent);
        case agreement::Blocker::node_behind: return "this node to catch up with the ledger";
        case agreement::Blocker::no_answer: {
            const AgreedMember* leader =
                k.runner->agreement().state().member(k.runner->agreement().coordinator());
            return fmt::format("an answer from the coordinator {}",
                               leader == nullptr ? "" : leader->name);
        }
        case agreement::Blocker::change_pending:
            return "the previous membership change to commit" + silent;
        case agreement::Blocker::not_caught_up:
            return "a member that must catch up with the ledger before it votes" + silent;
        case agreement::Blocker::coordinator_new:
            return "the new coordinator's first entry" + silent;
        case agreement::Blocker::busy: return "the coordinator, which is busy or has a slow disk";
        case agreement::Blocker::members_behind:
            return "members that have not applied the last change yet" + silent +
                   why_members_lag(k);
        case agreement::Blocker::majority_away:
            return "a majority of the remaining voters, without which the cluster would lose "
                   "quorum" +
                   silent + ": start or remove those first";
        case agreement::Blocker::no_space:
            return "free space on this node's disk, or fix it: see `inquest status`";
        case agreement::Blocker::outdated: return "the upgrade of this node";
    }
    return "";
}

std::string handling_reply(const LedgerContext& k, RequestId request) {
    const auto handling = k.runner->agreement().request_status(request);
    if (!handling) return dump({{"stage", "unknown"}});
    ordered_json reply = {{"stage", word(handling->stage)},
                          {"holdup", agreement::word(handling->blocker)},
                          {"outcome", word(handling->outcome)},
                          {"index", handling->index},
                          {"handed", handling->was_sent}};
    if (handling->stage == agreement::RequestStatus::Stage::waiting ||
        handling->stage == agreement::RequestStatus::Stage::expired)
        reply["blocker"] = blocker(k, handling->blocker);
    return dump(reply);
}

std::string token_reply(const LedgerContext& k, const std::string& node, const wire::Secret& secret,
                        std::int64_t expires_seconds) {
    const ClusterState& state = k.runner->agreement().state();
    const AgreedMember* member = state.member(node);
    if (member == nullptr)
        return error_reply("no token", "there is no node " + node, "invite it first");
    if (wire::digest(secret) != member->invitation)
        return error_reply("no token", "the secret is not that of " + node + "'s invitation",
                           "invite it again");
    wire::JoinToken token{.member = member->id,
                          .secret = secret,
                          .expires_seconds = expires_seconds,
                          .cluster = wire::without_secrets(state)};
    token.cluster.vms = {};
    return dump({{"token", wire::encode(token)}});
}

std::string state_text_reply(const LedgerContext& k) {
    const ClusterState& state = k.runner->agreement().state();
    const wire::LedgerBackup settings{
        .node = k.name, .term = 0, .made = "", .state = public_settings(state)};
    return dump({{"cluster_toml", config::render(state)}, {"settings", wire::encode(settings)}});
}

Reply backup_reply(const LedgerContext& k, const std::string& made) {
    const agreement::Agreement& agreement = k.runner->agreement();
    wire::LedgerBackup backup{.node = k.name,
                              .term = agreement.ledger().term().value,
                              .made = made,
                              .state = wire::without_secrets(agreement.state())};
    if (!backup.state.founded())
        return error_reply("there is no backup", "this node has not joined yet",
                           "create it on a node that has joined");
    return LongReply(
        [copy = std::move(backup), coordinated = agreement.coordinator() != no_member_id] {
            return dump({{"backup", wire::encode(copy)},
                         {"summary", wire::summary(copy)},
                         {"coordinated", coordinated}});
        });
}

std::string no_ledger_reply(const LedgerContext& k) {
    switch (k.mode) {
        case LedgerStart::Mode::files_only:
            return error_reply(
                "this node has no ledger", "its members are those of cluster.toml",
                "create a cluster with `inquest init`, or join one with `inquest join`");
        case LedgerStart::Mode::ledger_lost:
            return error_reply("this node has lost its ledger", k.word, "");
        case LedgerStart::Mode::removed:
            return error_reply("this node was removed from its cluster", k.word,
                               "run `inquest reset-node` to clear its state");
        case LedgerStart::Mode::ledger: break;
    }
    return error_reply("the ledger is not ready yet", "inquestd is starting", "ask again");
}

}  // namespace inquest::daemon
