#include "heartbeat/agreement/departures.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/ledger/membership.hpp"
#include "heartbeat/placement/going_down.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

namespace inquest::agreement {
namespace {

bool tells_of_shutdown(const placement::Finding& finding) {
    return finding.kind == placement::Finding::Kind::shuts_down ||
           finding.kind == placement::Finding::Kind::ends_quorum ||
           finding.kind == placement::Finding::Kind::ends_storage;
}

/// True for a partitioned host, whose reports go on after it has ceased to count as heard. The
/// margin keeps out a dead one, whose last report may arrive after its last heartbeat.
bool has_reported_since(const Replica& replica, const placement::Host& host, Instant last_heard) {
    return host.is_heard() &&
           replica.now - last_heard > host.age + 2 * replica.settings.report_interval;
}

/// Null for a member that has not reported, such as a witness.
const placement::Host* host_of(const placement::Hosts& hosts, MemberId member) {
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    return host == hosts.end() ? nullptr : &*host;
}

bool is_leaving(const placement::Host* host) { return host != nullptr && host->is_leaving; }

/// When a network returns, its members are heard one after the other within this time.
constexpr Duration members_return_within = std::chrono::seconds(5);

/// True if this node hears nobody, or if too few voters for a lease are heard in its partition.
bool is_in_minority(const Replica& replica) {
    const Reachability& reach = replica.reachability;
    const auto is_heard_voter = [&](const AgreedMember& member) {
        return member.votes == Vote::yes && (ledger::contains(reach.heard, member.id) ||
                                             ledger::contains(reach.heard_by_any, member.id));
    };
    return (reach.heard.size() <= 1 && reach.direct.empty()) ||
           std::cmp_less(std::ranges::count_if(replica.state.members, is_heard_voter),
                         lease_quorum(replica.state.votes()));
}

/// A leaving host in a minority renews no lease, and cannot tell a dead voter from one that it is
/// cut off from. So it announces no end, which would reach the others when they have recovered.
/// It withdraws none either.
bool withholds_end(const placement::Host* own, Duration since_isolated) {
    return is_leaving(own) && since_isolated < members_return_within &&
           finding_of(*own, placement::Finding::Kind::ends_quorum) == nullptr;
}

/// Adds the members that only other members hear, if a member that everybody hears stays to relay
/// their grants. Their reports do not arrive, so they may be shutting down too.
void add_members_behind_cut(const Replica& replica, const placement::Hosts& hosts,
                            FixedVector<MemberId, members_max>& reached) {
    const Reachability& reach = replica.reachability;
    const auto is_relay = [&](MemberId member) {
        return member != replica.self() && !is_leaving(host_of(hosts, member));
    };
    if (std::ranges::none_of(reach.heard, is_relay)) return;
    for (const MemberId member : reach.heard_by_any) {
        const placement::Host* host = host_of(hosts, member);
        if (!ledger::contains(reach.heard, member) && !ledger::contains(reach.direct, member) &&
            (host == nullptr || !host->is_heard()))
            reached.push_back(member);
    }
}

void drop_end_of_quorum(placement::Host& host) {
    placement::Findings rest = *host.findings;
    std::erase_if(rest, [](const placement::Finding& finding) {
        return finding.kind == placement::Finding::Kind::ends_quorum;
    });
    host.findings = std::make_shared<const placement::Findings>(std::move(rest));
}

}  // namespace

void Departures::keep_announcement(placement::HypervisorStatus& own, Instant now) {
    if (own == placement::HypervisorStatus{}) {
        own.findings = announced_;
        return;
    }
    announced_.clear();
    std::ranges::copy_if(own.findings, std::back_inserter(announced_), tells_of_shutdown);
    announced_at_ = now;
}

void Departures::expire_announcement(placement::HypervisorStatus& own, Instant now) const {
    if (now >= after(announced_at_, placement::departure_time_max))
        std::erase_if(own.findings, tells_of_shutdown);
}

void Departures::update_from(const Replica& replica) {
    for (const MemberId member : replica.reachability.heard) last_heard_[member] = replica.now;
    if (is_in_minority(replica)) isolated_at_ = replica.now;
}

/// A new daemon counts from its own start.
Instant Departures::last_heard(const Replica& replica, MemberId member) const {
    if (ledger::contains(replica.reachability.heard, member)) return replica.now;
    const auto found = last_heard_.find(member);
    return found == last_heard_.end() ? replica.started : found->second;
}

Departures::Voters Departures::count_voters(const Replica& replica, const placement::Hosts& hosts,
                                            const Members& reached) const {
    const bool doubts_all = withholds_end(host_of(hosts, replica.self()),
                                          replica.now - isolated_at_.value_or(replica.started));
    Voters voters;
    for (const AgreedMember& member : replica.state.members) {
        const placement::Host* host = host_of(hosts, member.id);
        if (member.votes == Vote::no || is_leaving(host)) continue;
        const Instant since = last_heard(replica, member.id);
        const Duration silence = replica.now - since;
        // After a stall or a cut, the first report may arrive while the voter is still missed.
        const bool may_be_waking =
            doubts_all || (silence < placement::restart_silence_max &&
                           ledger::contains(replica.reachability.missed, member.id));
        if (member.id == replica.self() || ledger::contains(reached, member.id))
            ++voters.staying;
        else if (ledger::contains(replica.reachability.heard, member.id) ||
                 (!may_be_waking && host != nullptr && has_reported_since(replica, *host, since)))
            ++voters.partitioned;
        else if (silence < placement::restart_silence_max || doubts_all)
            voters.restarting.push_back(silence);
    }
    return voters;
}

/// A host that stays needs the grants for its own lease, and their relay must stay too.
Departures::Voters Departures::voters_for_staying_host(const Replica& replica,
                                                       const placement::Hosts& hosts) const {
    const Members& direct = replica.reachability.direct;
    const auto is_relay = [&](const AgreedMember& member) {
        return ledger::contains(direct, member.id) && !is_leaving(host_of(hosts, member.id));
    };
    Members reached = direct;
    add_members_behind_cut(replica, hosts, reached);
    Voters voters = count_voters(replica, hosts, reached);
    if (std::ranges::any_of(replica.state.members, is_relay)) voters.staying += voters.partitioned;
    return voters;
}

/// A host that leaves cannot tell who misses a partitioned voter, and counts them only in pairs:
/// the two ends of a cut renew their leases with a third voter. A single one is missed by a voter
/// that seems sound.
///
/// It relies on voters behind a cut only while it can move guests away. Then it announces the end,
/// and the hosts that stay decide: they also see whether those voters go.
Departures::Voters Departures::voters_for_leaving_host(const Replica& replica,
                                                       const placement::Hosts& hosts) const {
    Members reached = replica.reachability.heard;
    const bool stays = !is_leaving(host_of(hosts, replica.self()));
    if (stays || (replica.coordinator() != no_member_id && owns_any(replica.state, replica.self())))
        add_members_behind_cut(replica, hosts, reached);
    Voters voters = count_voters(replica, hosts, reached);
    if (voters.staying > 0 && voters.partitioned >= 2) voters.staying += voters.partitioned;
    return voters;
}

placement::QuorumOutlook Departures::outlook(const Replica& replica, const placement::Hosts& hosts,
                                             Duration within) const {
    const placement::Host* own = host_of(hosts, replica.self());
    const Voters voters = own != nullptr && !own->is_leaving
                              ? voters_for_staying_host(replica, hosts)
                              : voters_for_leaving_host(replica, hosts);
    // The guests need only the lease quorum, which is two of four votes.
    const auto needed = static_cast<int>(lease_quorum(replica.state.votes()));
    if (voters.staying >= needed) return placement::QuorumOutlook::kept;
    const auto restarting = std::ranges::count_if(
        voters.restarting, [&](Duration silence) { return silence < within; });
    return voters.staying + restarting >= needed ? placement::QuorumOutlook::doubtful
                                                 : placement::QuorumOutlook::ends;
}

void Departures::complete(const Replica& replica, placement::Hosts& hosts) const {
    for (placement::Host& host : hosts) {
        // A host that has booted again is heard long after its last report.
        host.is_leaving = finding_of(host, placement::Finding::Kind::shuts_down) != nullptr &&
                          host.age - (replica.now - last_heard(replica, host.member)) <=
                              placement::report_age_max;
    }
    forget_returned_witnesses(replica.state, hosts);
    if (std::ranges::none_of(hosts, &placement::Host::is_leaving)) return;
    const placement::QuorumOutlook quorum = outlook(replica, hosts, Duration::max());
    for (placement::Host& host : hosts) {
        host.quorum = quorum;
        // A host that has gone withdraws nothing. Voters that were heard since its last report
        // outdate its announcement, also while they stall or restart their daemons.
        if (quorum == placement::QuorumOutlook::doubtful && host.is_leaving &&
            host.member != replica.self() && outlook(replica, hosts, host.age) == quorum)
            drop_end_of_quorum(host);
    }
}

}  // namespace inquest::agreement
