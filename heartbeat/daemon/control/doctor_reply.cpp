#include "heartbeat/daemon/control/doctor_reply.hpp"

#include "heartbeat/api/doctor.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/bus_findings.hpp"
#include "heartbeat/daemon/control/doctor_checks.hpp"
#include "heartbeat/daemon/control/fence_replies.hpp"
#include "heartbeat/daemon/control/health_reply.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>

namespace inquest::daemon {
namespace {

/// libknet reports at most this until it has measured a link, which can take minutes in front of a
/// black hole. The full-size probes report that.
constexpr std::size_t unmeasured_mtu_bytes = 469;

/// The advice about refused datagrams ends so long after the last one.
constexpr Duration refusal_lingers = std::chrono::seconds(15);

/// One row for each path that the bus goes over. It warns where the longest ordinary messages need
/// more than one datagram. A link that takes a detour says nothing of its path.
void check_bus(const ReplyContext& k, api::Checks& checks) {
    if (k.membership.runner() == nullptr) return;
    const auto links = k.membership.runner()->links();
    for (std::size_t i = 0; i < k.config.cluster.paths.size(); ++i) {
        std::vector<std::string> up, down, narrow;
        for (const bus::LinkState& link : links) {
            const auto position = k.node.roster().index_of(link.peer);
            if (link.path.value != i || !position || k.detours.over(link.peer, link.path)) continue;
            const std::string& peer = k.config.cluster.members[*position].name;
            const bool is_up = link.carrying == bus::Carrying::up;
            (is_up ? up : down).push_back(peer);
            if (is_up && link.mtu_bytes > unmeasured_mtu_bytes &&
                link.mtu_bytes < bus::message_bytes_max)
                narrow.push_back(fmt::format("{} ({} bytes)", peer, link.mtu_bytes));
        }
        const std::string name = "bus on " + k.config.cluster.paths[i].name;
        if (!narrow.empty())
            checks.push_back(api::Check{name, api::Check::warning,
                                        "the path MTU is too small to " + join(narrow, ", "),
                                        "set the same MTU on all NICs and switches of this path"});
        if (down.empty() && narrow.empty() && !up.empty())
            checks.push_back(api::Check{name, api::Check::ok, "connected to " + join(up, ", ")});
    }
}

/// A delayed beat from before a restart is refused too, but a lost boot file silences its node.
bool is_heard(MemberId sender, const NodeReport& report, const Roster& roster) {
    const auto place = roster.index_of(sender);
    return place && std::ranges::any_of(report.peers, [&](const PeerReport& peer) {
               return peer.name == roster.name(*place) &&
                      (peer.verdict == Verdict::alive || peer.verdict == Verdict::degraded);
           });
}

/// The refused heartbeats that need an administrator's attention.
void check_refused(const ReplyContext& k, const std::map<std::string, std::uint64_t>& refused,
                   const NodeReport& report, api::Checks& checks) {
    struct Cure {
        const char* reason;
        const char* what;
        const char* remedy;
        bool is_in_files = false;  ///< the remedy is to copy a file
    };
    constexpr Cure cures[] = {
        {"mac", "heartbeats signed with another key",
         "make keys/cluster.keys the same on all nodes", true},
        {"key", "heartbeats signed with an unknown key",
         "make keys/cluster.keys the same on all nodes", true},
        {"version", "heartbeats from another version of Inquest",
         "install one version on all nodes"},
        {"ancient", "heartbeats from a node whose boot counter went backwards",
         "its boot file was lost or restored; see `inquest explain` of the missing node"},
        {"other-boot", "heartbeats from a new boot that reuses a boot number",
         "its boot file was lost or restored; see `inquest explain` of the missing node"},
        {"unknown-member", "heartbeats from a node that is not in this node's cluster.toml",
         "make cluster.toml the same on all nodes", true},
    };
    for (const Cure& cure : cures) {
        const auto found = refused.find(cure.reason);
        const auto last = k.traffic.last_refusals().find(cure.reason);
        if (found == refused.end() || last == k.traffic.last_refusals().end() ||
            k.clocks.now - last->second.at > refusal_lingers ||
            is_heard(last->second.sender, report, k.node.roster()))
            continue;
        checks.push_back(
            api::Check{std::string("refused: ") + cure.reason, api::Check::warning,
                       fmt::format("{} ({} since startup)", cure.what, found->second),
                       // Where members agree nobody keeps files alike by hand.
                       k.membership.follows_ledger() && cure.is_in_files
                           ? "a node was removed or has not joined; check `inquest status` "
                             "there, and stop it with `inquest reset-node`"
                           : cure.remedy});
    }
}

/// Nothing without a ledger: nobody could condemn this node, and nobody grants it a lease.
void check_lease(const LeaseReport& report, api::Checks& checks) {
    if (report.remaining.value_or(Duration::zero()) <= Duration::zero()) return;
    checks.push_back(api::Check{
        "lease", api::Check::ok,
        fmt::format("survives a loss of all networks for {}", format_duration(report.length))});
}

void check_scheduling(const NodeReport& report, api::Checks& checks) {
    const auto& stalls = report.stalls;
    if (stalls.cannot_testify) return;
    checks.push_back(api::Check{
        "waking in time", api::Check::ok,
        stalls.count == 0
            ? std::string("no scheduling delay since startup")
            : fmt::format("{} scheduling delay{} since startup ({} in total, longest {})",
                          stalls.count, stalls.count == 1 ? "" : "s", format_duration(stalls.total),
                          format_duration(stalls.longest))});
}

api::Check check_supervisor(const ReplyContext& k) {
    if (!k.kept)
        return api::Check{"keeper", api::Check::warning,
                          "not running, so this node counts as lost if inquestd crashes",
                          "start inquestd without --no-keeper"};
    return api::Check{"keeper", api::Check::ok,
                      fmt::format("sends heartbeats for {} if inquestd crashes",
                                  format_duration(k.config.cluster.timing.restart_grace))};
}

void check_watchdog(const ReplyContext& k, const WatchdogReport& report, api::Checks& checks) {
    const WatchdogControl& watchdog = k.watchdog;
    if (watchdog.error()) return;
    if (!report.open) {
        checks.push_back(api::Check{
            "watchdog", api::Check::ok,
            k.config.watchdog ? "not open yet; it opens with the first lease after `inquest arm`"
                              : "not configured in node.toml, so no guarded VM runs on this node"});
        return;
    }
    if (!report.fed || watchdog.feed_failure()) return;
    const bool is_trusted = !watchdog.watchdog() || watchdog.watchdog()->trusted == Trusted::yes;
    const std::string effect =
        watchdog.lease_file().is_enforced()
            ? fmt::format("resets this machine within {} of its last lease",
                          format_duration(report.reset_within))
            : "since `inquest disarm`, the end of the lease does not reset this machine";
    const char* const remedy =
        "configure a hardware watchdog, or state why this one is reliable in `trusted_because` in "
        "node.toml; then reboot";
    checks.push_back(api::Check{"watchdog", is_trusted ? api::Check::ok : api::Check::warning,
                                fmt::format("{}: {}{}", watchdog.device(), effect,
                                            watchdog.doubt() ? "; " + *watchdog.doubt() : ""),
                                is_trusted ? "" : remedy}
                         .coded("power-cut-no-failover"));
}

/// New rules wait for members that do not know them; only the coordinator is told who that is.
void check_releases(const ReplyContext& k, api::Checks& checks) {
    const AgreementRunner* runner = k.membership.runner();
    if (runner == nullptr) return;
    std::vector<std::string> older;
    for (const MemberId member : runner->agreement().level_blockers())
        older.push_back(runner->agreement().state().member(member)->name);
    if (older.empty()) return;
    checks.push_back(api::Check{
        "releases", api::Check::warning,
        fmt::format("{} run{} an older release or {} offline, so the features of {} are disabled",
                    join(older, ", "), older.size() == 1 ? "s" : "",
                    older.size() == 1 ? "is" : "are", first_version_of(supported_level))}
                         .coded("upgrade-unfinished"));
}

/// How long it takes until a node that nobody hears has certainly reset itself.
void check_takeover(const ReplyContext& k, api::Checks& checks) {
    if (!k.membership.follows_ledger()) return;
    const ClusterState& state = k.membership.runner()->agreement().state();
    std::vector<std::string> waits;
    for (const AgreedMember& member : state.members) {
        if (state.armed == Armed::yes && member.enforcement != Enforcement::on)
            checks.push_back(api::Check{
                "failover of " + member.name, api::Check::warning,
                "it has not enforced its lease since `inquest disarm`, so only a power-off, "
                "a reboot or `inquest confirm-off` lets its VMs fail over",
                "it needs a lease and an open watchdog; see `inquest doctor` there"}
                                 .coded("lease-not-enforced", member.name));
        if (!member.self_fencing || member.enforcement != Enforcement::on) continue;
        if (const std::string why = why_self_is_void(member); !why.empty())
            checks.push_back(api::Check{"failover of " + member.name, api::Check::warning, why,
                                        "remove `self` from its levels, or follow the advice of "
                                        "`inquest doctor` on its watchdog there"}
                                 .coded("power-cut-no-failover", member.name));
        if (!can_self_fence(member)) continue;
        const Duration wait = self_fence_time(state, *member.self_fencing);
        waits.push_back(fmt::format("{} {}", member.name, format_duration(wait)));
    }
    if (waits.empty()) return;
    checks.push_back(api::Check{
        "self-fence", api::Check::ok,
        "time from a node's last heartbeat to its guaranteed reset: " + join(waits, ", ")});
}

api::Check check_events(const EventLog::Health& event_log) {
    const std::string lost =
        event_log.lost == 0 ? "" : fmt::format("; {} were lost since startup", event_log.lost);
    if (!event_log.error && event_log.damaged > 0) {
        return api::Check{"events", api::Check::warning,
                          fmt::format("damaged events in events.db are skipped ({} so far){}",
                                      event_log.damaged, lost),
                          "check the disk; the other events are unaffected"};
    }
    if (!event_log.error) {
        return api::Check{"events", event_log.lost == 0 ? api::Check::ok : api::Check::warning,
                          "written to events.db" + lost,
                          event_log.lost == 0 ? "" : "check whether the disk is full or slow"};
    }
    return api::Check{"events", api::Check::warning, event_log.error->message,
                      fmt::format("{} events are buffered in memory{}", event_log.unsaved, lost)};
}

void check_fences(const ReplyContext& k, api::Checks& checks) {
    const AgreementRunner* runner = k.membership.runner();
    if (runner == nullptr || runner->fenceability().empty()) return;
    std::size_t ready = 0;
    Duration age{};
    for (const fencing::Fenceability& one : runner->fenceability()) {
        if (const auto slow = slowness_of(one)) {
            api::Check check{"fencing", api::Check::warning, slow->what, slow->remedy};
            // A device that still fits its timeout is only advice.
            if (slow->exceeds_timeout) {
                check.code = "fence-device-slow";
                check.subject = one.device.name;
            }
            checks.push_back(check);
            continue;
        }
        ready += one.ready.value_or(false) ? 1 : 0;
        age = std::max(age, k.clocks.now - one.seen);
    }
    if (ready == runner->fenceability().size())
        checks.push_back(api::Check{
            "fencing", api::Check::ok,
            fmt::format("all {} fence devices that this node may use are ready, as checked within "
                        "the last {}",
                        ready, format_duration(std::chrono::ceil<std::chrono::seconds>(age)))});
}

}  // namespace

std::string doctor_reply(const ReplyContext& k) {
    const NodeReport report = k.node.report(k.clocks.now);
    api::Checks checks;
    for (const Privilege& privilege : k.privileges) {
        checks.push_back(api::Check{privilege.name,
                                    privilege.granted ? api::Check::ok : api::Check::warning,
                                    privilege.what, privilege.remedy});
    }
    if (k.membership.removed()) return api::to_json(api::Doctor{.checks = std::move(checks)});
    checks.push_back(check_supervisor(k));
    check_paths(k, checks);
    check_links(k, checks);
    check_detours(k, checks);
    check_bus(k, checks);
    check_scheduling(report, checks);
    check_fences(k, checks);
    check_panic_reception(k, checks);
    checks.push_back(check_events(k.event_log));
    if (k.log_dropped > 0) {
        checks.push_back(api::Check{"log", api::Check::warning,
                                    fmt::format("{} lines were dropped", k.log_dropped),
                                    "journald or the terminal is too slow"});
    }
    const std::map<std::string, std::uint64_t> refused = refused_beats(k);
    check_refused(k, refused, report, checks);
    check_lease(report.lease, checks);
    check_watchdog(k, report.watchdog, checks);
    check_takeover(k, checks);
    check_releases(k, checks);
    check_guard(k, checks);
    api::Doctor reply{.checks = std::move(checks),
                      .refused = {refused.begin(), refused.end()},
                      .beats = k.node.beats_heard()};
    if (const AgreementRunner* runner = k.membership.runner()) {
        const bus::Counters counters = runner->counters();
        if (k.clocks.now - runner->bus_refused_at() <= refusal_lingers)
            std::ranges::move(bus_findings(counters), std::back_inserter(reply.checks));
        reply.bus = bus_counters(counters);
    }
    return api::to_json(reply);
}

}  // namespace inquest::daemon
