#include "heartbeat/daemon/control/explain_reply.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/reported_verdict.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <vector>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

/// Whether a member that a device has switched off comes back by itself.
std::optional<std::string> power_on_claim(const ClusterState& state, const AgreedMember& member,
                                          std::int64_t wall_seconds) {
    if (may_be_powered_on(member)) {
        const PowerOn& step = *member.power_on;
        if (step.stage == PowerOn::Stage::failed) return "its power-on has failed: " + step.why;
        return step.stage == PowerOn::Stage::done ? "it has been powered on, and has not booted yet"
                                                  : "it is being powered on";
    }
    if (!was_switched_off(member)) return std::nullopt;
    const std::string_view why = why_stays_off(state, member, wall_seconds);
    if (why.empty()) return "it is powered on again once all fence orders have ended";
    return fmt::format("it stays off, because {}; `inquest fence on {}` powers it on", why,
                       member.name);
}

/// The progress of fencing the member, and what blocks it.
std::vector<Explanation> fencing_of(const std::string& name, const ReplyContext& k) {
    std::vector<Explanation> all;
    if (!k.membership.follows_ledger()) return all;
    const agreement::Agreement& agreement = k.membership.runner()->agreement();
    const ClusterState& state = agreement.state();
    const AgreedMember* member = state.member(std::string_view(name));
    if (member == nullptr) return all;
    if (auto fence = explain_fence(state, *member)) all.push_back(std::move(*fence));
    if (auto power = power_on_claim(state, *member, k.clocks.realtime / std::chrono::seconds(1)))
        all.push_back({.claim = std::move(*power)});
    if (member->pending_fence && !member->condemnation)
        all.push_back(
            {.claim = "it takes no VMs, because it booted while a fence order was open, "
                      "and the device may still act",
             .rule = fmt::format("the coordinator waits {} for that order to expire; a new "
                                 "coordinator begins the wait again",
                                 format_duration(order_lifetime(*member->pending_fence)))});
    if (auto spared = explain_maintenance(state, *member)) all.push_back(std::move(*spared));
    if (std::string why = why_self_is_void(*member); !why.empty())
        all.push_back({.claim = std::move(why)});
    const auto& stands = member->condemnation;
    if (stands && stands->receipt == Receipt::none && agreement.is_in_boot_grace(*stands))
        all.push_back({.claim = fmt::format(
                           "this node has just booted, and {} may be booting too: it runs no "
                           "fence device for that older condemnation during boot_grace, {}",
                           name, format_duration(state.timing.boot_grace))});
    return all;
}

/// The last events of a hung peer; nothing if none were read, or the peer is alive again.
std::optional<Explanation> final_log_of(const std::string& name, const ReplyContext& k) {
    const auto found = k.final_log.find(name);
    const auto position = k.node.roster().index_of(name);
    if (found == k.final_log.end() || !position) return std::nullopt;
    const Verdict verdict = k.node.verdict(*position);
    if (verdict == Verdict::alive || verdict == Verdict::degraded) return std::nullopt;
    Explanation report;
    report.claim = "its last report, read from its memory over RDMA";
    report.instant = found->second.read;
    report.age = k.clocks.now - found->second.read;
    for (const std::string& line : found->second.lines) {
        Explanation leaf;
        leaf.claim = line;
        report.because.push_back(std::move(leaf));
    }
    return report;
}

/// Puts the storage fault before the explanation of the heartbeats.
Explanation with_storage(Explanation heard, const std::string& name, const std::string& trouble) {
    Explanation reported;
    reported.claim =
        fmt::format("{} is degraded: it is running, but its VMs have storage errors.", name);
    reported.rule =
        "QEMU pauses a guest whose disk does not answer; inquest-guardd resumes it when the disk "
        "recovers. Only `--on-storage-loss recover` moves the VM, or fences a node whose storage "
        "hangs";
    reported.because.push_back({.claim = trouble,
                                .instant = std::nullopt,
                                .age = std::nullopt,
                                .rule = "",
                                .would_have_changed_it = {},
                                .because = {}});
    reported.because.push_back(std::move(heard));
    return reported;
}

Explanation with_state_disk(Explanation heard, const std::string& name, std::string trouble) {
    Explanation reported;
    reported.claim =
        fmt::format("{} is degraded: it is running, but its state disk takes no writes.", name);
    reported.rule =
        "such a node keeps its lease and its VMs, and grants leases; it neither votes nor follows "
        "the cluster's changes";
    reported.because.emplace_back().claim = std::move(trouble);
    reported.because.push_back(std::move(heard));
    return reported;
}

ordered_json tree(const Explanation& explanation, const ReplyContext& k) {
    ordered_json because = ordered_json::array();
    for (const Explanation& part : explanation.because) because.push_back(tree(part, k));
    ordered_json json{{"claim", explanation.claim},
                      {"instant", nullptr},
                      {"age_ms", ms(explanation.age)},
                      {"rule", explanation.rule}};
    if (explanation.instant) json["instant"] = wall_time(*explanation.instant, k.clocks);
    if (!explanation.would_have_changed_it.empty()) {
        json["would_have_changed_it"] = explanation.would_have_changed_it;
    }
    json["because"] = std::move(because);
    return json;
}

const Tombstone* tombstone_of(const std::string& name, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return nullptr;
    const std::vector<Tombstone>& all = k.membership.runner()->agreement().state().tombstones;
    const auto found = std::find_if(all.rbegin(), all.rend(),
                                    [&](const Tombstone& gone) { return gone.name == name; });
    return found == all.rend() ? nullptr : &*found;
}

std::string no_such_node(const std::string& name, const ReplyContext& k) {
    if (const Tombstone* gone = tombstone_of(name, k))
        return wire::to_text(wire::ErrorReply{
            {name + " is not a member",
             fmt::format("it was removed from the cluster by entry {}", gone->index),
             fmt::format("see `inquest history {}`; `inquest invite` adds it again", name)},
            wire::Exit::usage});
    std::string known;
    for (const MemberConfig& member : k.config.cluster.members) {
        known += (known.empty() ? "" : ", ") + member.name;
    }
    return wire::to_text(
        wire::ErrorReply{{fmt::format("no node `{}`", name),
                          "it is not in cluster.toml, and no VM of that name is guarded",
                          fmt::format("use one of: {}", known)},
                         wire::Exit::usage});
}

}  // namespace

std::string explain_reply(const ReplyContext& k, const std::string& node) {
    if (k.membership.removed())
        return wire::to_text(wire::ErrorReply{
            {"this node does not monitor any peers", k.membership.exclusion().value_or(""),
             "run `inquest reset-node` to clear its state"},
            wire::Exit::failed});
    const NodeReport report = k.node.report(k.clocks.now);
    const std::string& name = node == "self" ? report.name : node;
    auto explanation = k.node.explain(name, k.clocks.now);
    if (!explanation) {
        const auto guest = explained_vm(k, name);
        if (!guest) return no_such_node(node, k);
        ordered_json json{{"vm", name}, {"state", guest->state}, {"observer", report.name}};
        json.update(tree(guest->explanation, k));
        return dump(json);
    }
    if (auto words = final_log_of(name, k)) explanation->because.push_back(std::move(*words));
    for (Explanation& part : fencing_of(name, k)) explanation->because.push_back(std::move(part));
    Verdict verdict = report.isolated ? Verdict::isolated : Verdict::alive;
    for (const PeerReport& peer : report.peers) {
        if (peer.name == name) verdict = peer.verdict;
    }
    const MemberId id = k.node.roster().id(k.node.roster().index_of(name).value_or(0));
    const ReportedVerdict reported = reported_verdict(verdict, "", id, k);
    if (!reported.storage.empty()) explanation = with_storage(*explanation, name, reported.storage);
    if (const auto disk = disk_error(disk_of(id, k)); disk && reported.verdict == Verdict::degraded)
        explanation = with_state_disk(*explanation, name, *disk);
    ordered_json json{
        {"node", name}, {"verdict", word(reported.verdict)}, {"observer", report.name}};
    json.update(tree(*explanation, k));
    return dump(json);
}

}  // namespace inquest::daemon
