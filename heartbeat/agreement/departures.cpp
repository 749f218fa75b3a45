#include "heartbeat/agreement/departures.hpp"

#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/ledger/membership.hpp"
#include "heartbeat/placement/going_down.hpp"

#include <algorithm>
#include <iterator>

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

bool is_leaving(const placement::Hosts& hosts, MemberId member) {
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    return host != hosts.end() && host->is_leaving;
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
    for (const MemberId member : replica.reachability.direct) last_direct_[member] = replica.now;
}

/// A new daemon counts from its own start.
Instant Departures::last_heard(const Replica& replica, MemberId member) const {
    if (ledger::contains(replica.reachability.heard, member)) return replica.now;
    const auto found = last_heard_.find(member);
    return found == last_heard_.end() ? replica.started : found->second;
}

Departures::Contacts Departures::recent_contacts(const Replica& replica, bool stays) const {
    const auto is_recent = [&](const std::map<MemberId, Instant>& times, MemberId member) {
        const auto found = times.find(member);
        return found != times.end() &&
               replica.now < after(found->second, placement::restart_silence_max);
    };
    // A new daemon announces nothing yet, but has no reason to doubt the announcement of another.
    const bool is_new =
        !stays && replica.now < after(replica.started, placement::restart_silence_max);
    Contacts contacts;
    for (const AgreedMember& member : replica.state.members) {
        if (is_new || is_recent(last_heard_, member.id)) contacts.heard.push_back(member.id);
        if (is_recent(last_direct_, member.id)) contacts.direct.push_back(member.id);
    }
    return contacts;
}

Departures::Voters Departures::count_voters(const Replica& replica, const placement::Hosts& hosts,
                                            const Members& reached, const Members& heard) const {
    Voters voters;
    for (const AgreedMember& member : replica.state.members) {
        if (member.votes == Vote::no || is_leaving(hosts, member.id)) continue;
        const auto host = std::ranges::find(hosts, member.id, &placement::Host::member);
        if (member.id == replica.self() || ledger::contains(reached, member.id))
            ++voters.reached;
        else if (ledger::contains(heard, member.id) ||
                 (host != hosts.end() &&
                  has_reported_since(replica, *host, last_heard(replica, member.id))))
            ++voters.partitioned;
    }
    return voters;
}

/// A host that stays needs the grants for its own lease, and their relay must stay too.
int Departures::votes_for_staying_host(const Replica& replica, const placement::Hosts& hosts,
                                       const Contacts& contacts) const {
    const auto is_relay = [&](const AgreedMember& member) {
        return ledger::contains(contacts.direct, member.id) && !is_leaving(hosts, member.id);
    };
    const Voters voters = count_voters(replica, hosts, contacts.direct, contacts.heard);
    const bool has_relay = std::ranges::any_of(replica.state.members, is_relay);
    return voters.reached + (has_relay ? voters.partitioned : 0);
}

/// A host that leaves cannot tell who misses a partitioned voter, and counts them only in pairs:
/// the two ends of a cut renew their leases with a third voter. A single one is missed by a voter
/// that seems sound.
int Departures::votes_for_leaving_host(const Replica& replica, const placement::Hosts& hosts,
                                       const Contacts& contacts) const {
    const Voters voters = count_voters(replica, hosts, contacts.heard, contacts.heard);
    const bool has_pair = voters.reached > 0 && voters.partitioned >= 2;
    return voters.reached + (has_pair ? voters.partitioned : 0);
}

placement::QuorumOutlook Departures::outlook(const Replica& replica,
                                             const placement::Hosts& hosts) const {
    const auto own = std::ranges::find(hosts, replica.self(), &placement::Host::member);
    const bool stays = own != hosts.end() && !own->is_leaving;
    // The guests need only the lease quorum, which is two of four votes.
    const auto suffice = [&](const Contacts& contacts) {
        return (stays ? votes_for_staying_host(replica, hosts, contacts)
                      : votes_for_leaving_host(replica, hosts, contacts)) >=
               static_cast<int>(lease_quorum(replica.state.votes()));
    };
    if (suffice({replica.reachability.heard, replica.reachability.direct}))
        return placement::QuorumOutlook::kept;
    return suffice(recent_contacts(replica, stays)) ? placement::QuorumOutlook::doubtful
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
    const placement::QuorumOutlook quorum = outlook(replica, hosts);
    for (placement::Host& host : hosts) host.quorum = quorum;
}

}  // namespace inquest::agreement
