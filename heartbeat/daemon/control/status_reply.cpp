#include "heartbeat/daemon/control/status_reply.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/fence_replies.hpp"
#include "heartbeat/daemon/control/history_replies.hpp"
#include "heartbeat/daemon/control/link_replies.hpp"
#include "heartbeat/daemon/control/matrix_replies.hpp"
#include "heartbeat/daemon/control/paths_reply.hpp"
#include "heartbeat/daemon/control/reported_verdict.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {
namespace {

/// False without a ledger.
bool in_maintenance(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return false;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    return member != nullptr && member->maintenance == Maintenance::on;
}

std::vector<std::string> names_of(const VoterSet& voters, const ReplyContext& k) {
    std::vector<std::string> names;
    for (const MemberId voter : voters) {
        const auto position = k.node.roster().index_of(voter);
        names.push_back(position ? k.node.roster().name(*position)
                                 : fmt::format("member-{}", voter.value));
    }
    return names;
}

/// True until each fence level has failed once. The later rounds promise nothing.
bool is_fencing(const ClusterState& state, const AgreedMember& member) {
    const Condemnation& stands = *member.condemnation;
    const bool is_allowed = !stands.requested_by.empty() ||
                            (state.armed == Armed::yes && !is_exempt_from_fencing(state, member));
    if (stands.receipt != Receipt::none || stands.hold != Hold::none || !is_allowed ||
        !is_receipt_needed(state, member))
        return false;
    const auto usable = std::ranges::count_if(member.fence.levels, [&](const FenceLevel& level) {
        return has_device(level) && !is_contradicted(member, level) &&
               std::ranges::count(level, FenceMethod::Kind::operator_confirmed,
                                  &FenceMethod::kind) == 0;
    });
    return stands.attempts < usable || (stands.attempts == usable && awaits_device(stands));
}

std::string stays_off(const AgreedMember& member, const ReplyContext& k) {
    if (!was_switched_off(member)) return "";
    if (may_be_powered_on(member))
        return member.power_on->stage == PowerOn::Stage::failed
                   ? "its power-on has failed: " + member.power_on->why
                   : "";
    return std::string(why_stays_off(k.membership.runner()->agreement().state(), member,
                                     k.clocks.realtime / std::chrono::seconds(1)));
}

/// The member's committed condemnation; nothing if it has none.
std::optional<api::CondemnedState> condemned(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return std::nullopt;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    if (member == nullptr || !member->condemnation) return std::nullopt;
    const Condemnation& stands = *member->condemnation;
    const std::chrono::seconds since_1970(stands.wall_seconds);
    const bool is_by_person = !stands.requested_by.empty() && stands.cause != Cause::lost_storage;
    return api::CondemnedState{
        .entry = stands.index,
        .incarnation = stands.incarnation.value,
        .time = wall_phrase(Wall(since_1970)),
        .cause = api::Word<api::CondemnedFor>(is_by_person ? word(api::CondemnedFor::person)
                                                           : word(stands.cause)),
        .silence = stands.silence,
        .witnesses = names_of(stands.testifiers, k),
        .attempts = stands.attempts,
        .held = stands.hold != Hold::none,
        .fencing = fence_headline(k.membership.runner()->agreement().state(), *member),
        .receipt = stands.receipt == Receipt::none ? api::Word<Receipt>() : stands.receipt,
        .person = stands.user,
        .wished_by = stands.requested_by,
        .switched_by = switched_by(k.membership.runner()->agreement().state(), *member),
        .is_fencing = is_fencing(k.membership.runner()->agreement().state(), *member),
        .stays_off = stays_off(*member, k)};
}

/// True while a fence order against the member's last boot may still act.
bool has_pending_fence(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return false;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    return member != nullptr && member->pending_fence.has_value();
}

/// The newest request to power the member on; nothing if there has been none.
std::optional<api::PowerOnState> power_on_of(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return std::nullopt;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    if (member == nullptr || !member->power_on) return std::nullopt;
    const PowerOn& step = *member->power_on;
    return api::PowerOnState{
        .entry = step.index, .stage = step.stage, .person = step.user, .why = step.why};
}

/// What the member has committed about itself; nothing: it enforces nothing.
std::optional<api::Terms> self_fencing_of(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return std::nullopt;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    if (member == nullptr || !member->self_fencing) return std::nullopt;
    const SelfFencing& self_fencing = *member->self_fencing;
    return api::Terms{.watchdog = self_fencing.watchdog.kind,
                      .trusted = self_fencing.watchdog.trusted == Trusted::yes,
                      .reset_within = self_fencing.watchdog.reset_within,
                      .lease = self_fencing.lease};
}

/// When its lease and its watchdog have run out for certain, in whole seconds, a little late.
std::optional<std::string> safe_at(std::optional<Duration> left, const ReplyContext& k) {
    if (!left) return std::nullopt;
    const Wall exact = wall_of(k.clocks.now + *left, k.clocks);
    return wall_phrase(std::chrono::ceil<std::chrono::seconds>(exact));
}

/// Empty: not known.
std::string version_of(MemberId id, const ReplyContext& k) {
    const AgreementRunner* runner = k.membership.runner();
    return runner == nullptr ? "" : runner->version_of(id, k.clocks.now);
}

bool is_invited_in_vain(MemberId id, const ReplyContext& k) {
    if (!k.membership.follows_ledger()) return false;
    const AgreedMember* member = k.membership.runner()->agreement().state().member(id);
    const auto now = wall_of(k.clocks.now, k.clocks).time_since_epoch();
    return member != nullptr && has_expired_invitation(*member, now / std::chrono::seconds(1));
}

api::Peer peer(const PeerReport& report, const ReplyContext& k) {
    std::vector<api::PeerPath> paths;
    for (const PathReport& path : report.paths) paths.push_back(path_of_peer(path, k));
    const auto position = k.node.roster().index_of(report.name);
    const MemberConfig& member = k.config.cluster.members[position.value_or(0)];
    const ReportedVerdict reported = reported_verdict(report.verdict, report.reason, member.id, k);
    return {
        .name = report.name,
        .role = member.role,
        .version = version_of(member.id, k),
        .standing = member.joined ? api::Standing::joined : api::Standing::invited,
        .maintenance = in_maintenance(member.id, k),
        .terms = self_fencing_of(member.id, k),
        .condemned = condemned(member.id, k),
        .pending_fence = has_pending_fence(member.id, k),
        .power_on = power_on_of(member.id, k),
        .self_fence_left = report.self_fence_left,
        .safe_at = safe_at(report.self_fence_left, k),
        .votes = report.votes,
        .verdict = reported.verdict,
        .since = wall_time(report.since, k.clocks),
        .reason = is_invited_in_vain(member.id, k) ? expired_invitation_reason : reported.reason,
        .incarnation = report.incarnation.value,
        .session = report.session.value,
        .state_disk = disk_of(member.id, k).state,
        .relayed = report.relayed,
        .config_differs = report.config_differs,
        .margin = report.margin,
        .paths = std::move(paths),
        .has_duplicate = report.has_duplicate};
}

std::optional<std::string> cannot_testify(const NodeReport& report) {
    if (!report.stalls.cannot_testify) return std::nullopt;
    return fmt::format("woke late {} times, at worst by {}", report.stalls.count,
                       format_duration(report.stalls.longest));
}

/// The ledger's leader as this node knows it.
std::optional<std::string> coordinator(const ReplyContext& k) {
    if (!k.membership.follows_ledger() || k.membership.removed()) return std::nullopt;
    const agreement::Agreement& agreement = k.membership.runner()->agreement();
    const AgreedMember* member = agreement.state().member(agreement.coordinator());
    return member == nullptr ? std::nullopt : std::optional(member->name);
}

bool armed(const ReplyContext& k) {
    return k.membership.follows_ledger() &&
           k.membership.runner()->agreement().state().armed == Armed::yes;
}

/// The latest quorum recovery; nothing if there has been none.
std::optional<api::QuorumRecovery> recovered(const ReplyContext& k) {
    if (!k.membership.follows_ledger() || k.membership.removed()) return std::nullopt;
    const ClusterState& state = k.membership.runner()->agreement().state();
    if (state.recoveries.empty()) return std::nullopt;
    const Recovery& last = state.recoveries.back();
    const AgreedMember* survivor = state.member(last.survivor);
    std::vector<std::string> left_out;
    for (const Tombstone& gone : state.tombstones) {
        if (gone.index == last.index && state.member(gone.name) == nullptr)
            left_out.push_back(gone.name);
    }
    const std::chrono::seconds since_1970(last.wall_seconds);
    const auto wait = wait_after_recovery(state);
    return api::QuorumRecovery{.generation = last.generation,
                               .time = wall_phrase(Wall(since_1970)),
                               .survivor = survivor == nullptr ? "" : survivor->name,
                               .person = last.user,
                               .left_out = std::move(left_out),
                               .wait = wait ? with_clock_allowance(*wait) : wait};
}

std::string membership_error(const ReplyContext& k) {
    if (auto why = k.membership.exclusion()) return *why;
    return k.membership.follows_ledger() ? k.membership.runner()->error().value_or("") : "";
}

api::LeaseState lease(const LeaseReport& report) {
    std::vector<api::LeaseGrant> grants;
    for (const GrantReport& grant : report.grants)
        grants.push_back({.voter = grant.voter, .age = grant.age});
    return {.length = report.length,
            .needed = report.grants.empty() ? 0 : lease_quorum(report.grants.size()),
            .grants = std::move(grants)};
}

api::WatchdogState watchdog(const WatchdogReport& report, const ReplyContext& k) {
    const auto feed_error = k.watchdog.feed_failure();
    return {.open = report.open,
            .device = k.watchdog.device(),
            .fed = report.fed && !feed_error,
            .starved_for = report.starved_for,
            .reset_within = report.open ? std::optional(report.reset_within) : std::nullopt,
            .trouble = k.watchdog.error().value_or(""),
            .feed_error = feed_error.value_or(""),
            .enforces_lease = k.watchdog.lease_file().is_enforced(),
            .holder_error = k.watchdog.holder_error().value_or("")};
}

/// Without the lists that grow with the square of the members, or with the VMs.
api::Status brief_status(const NodeReport& report, const ReplyContext& k) {
    std::vector<api::Peer> peers;
    for (const PeerReport& entry : report.peers) peers.push_back(peer(entry, k));
    return {.time = wall_time(k.clocks.now, k.clocks),
            .version = INQUEST_VERSION,
            .level = k.membership.follows_ledger()
                         ? k.membership.runner()->agreement().state().level
                         : 0,
            .cluster = k.config.cluster.name,
            .node = report.name,
            .incarnation = report.incarnation.value,
            .session = report.session.value,
            .quorate = report.quorate,
            .votes_together = report.partition_votes,
            .votes_needed = votes_needed(report.voters),
            .voters = report.voters,
            .coordinator = coordinator(k),
            .armed = armed(k),
            .maintenance = in_maintenance(k.node.roster().id(k.node.roster().self()), k),
            .condemned = condemned(k.node.roster().id(k.node.roster().self()), k),
            .pending_fence = has_pending_fence(k.node.roster().id(k.node.roster().self()), k),
            .ledger = k.membership.follows_ledger(),
            .removed = k.membership.removed(),
            .recovered = recovered(k),
            .trouble = membership_error(k),
            .state_disk = disk_of(k.node.roster().id(k.node.roster().self()), k).state,
            .isolated = report.isolated,
            .cannot_testify = cannot_testify(report),
            .lease_remaining = report.lease.remaining,
            .lease = lease(report.lease),
            .guests = report.watchdog.guests,
            .watchdog = watchdog(report.watchdog, k),
            .terms = self_fencing_of(k.node.roster().id(k.node.roster().self()), k),
            .peers = std::move(peers),
            .flapping = flapping(k.history, k.clocks),
            .shared_paths = shared_paths(k),
            .path_warnings = path_warnings(k.path_health, k.clocks),
            .fence = fence_seen_here(k),
            .fenceable = fenceable(k),
            .contradicted = contradicted_devices(k),
            .removed_machines = removed_machines(k),
            .fence_warnings = fence_warnings(k),
            .token_holds_key = k.membership.follows_ledger() &&
                               token_holds_key(k.membership.runner()->agreement().state()),
            .key_waits = k.membership.follows_ledger() &&
                         k.membership.runner()->agreement().state().key_waiting != KeyNumber{}};
}

}  // namespace

std::function<api::Status()> status_of(const ReplyContext& k) {
    NodeReport report = k.node.report(k.clocks.now);
    api::Status brief = brief_status(report, k);
    const AgreementRunner* runner = k.membership.runner();
    return [head = std::move(brief), seen = std::move(report), cluster = k.config.cluster,
            known = vm_snapshot(k),
            power = runner == nullptr ? fencing::PowerHistory() : runner->power_history(),
            reported = runner == nullptr ? std::vector<fencing::FenceView::RemoteProbe>()
                                         : runner->fence_view().remote_probes()] {
        api::Status status = head;
        add_fence_of_others(status.fence, reported, power, known.state, known.clocks);
        status.matrix = matrix_of_status(seen, cluster);
        status.vms = vms_of_status(known);
        return status;
    };
}

LongReply status_reply(const ReplyContext& k) {
    return [status = status_of(k)] { return api::to_json(status()); };
}

}  // namespace inquest::daemon
