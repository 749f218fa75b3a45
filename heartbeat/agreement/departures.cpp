#include "heartbeat/agreement/departures.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/ledger/membership.hpp"
#include "heartbeat/placement/going_down.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace inquest::agreement {
namespace {

using placement::QuorumOutlook;

/// When a network returns, its members are heard one after the other within this time.
constexpr Duration members_return_within = std::chrono::seconds(5);

/// True for the findings that outlast the guard. Without it nothing postpones a reboot.
bool tells_of_shutdown(const placement::Finding& finding) {
    if (finding.kind == placement::Finding::Kind::shuts_down)
        return finding.number != placement::shutdown_is_postponed;
    return finding.kind == placement::Finding::Kind::ends_quorum ||
           finding.kind == placement::Finding::Kind::ends_storage;
}

/// Null for a member that has not reported, such as a witness.
const placement::Host* host_of(const placement::Hosts& hosts, MemberId member) {
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    return host == hosts.end() ? nullptr : &*host;
}

bool is_leaving(const placement::Host* host) { return host != nullptr && host->is_leaving; }

/// A postponed reboot keeps its vote. Of two such hosts the one with the lower id goes first.
bool outstays_this_node(const Replica& replica, const placement::Hosts& hosts,
                        const AgreedMember& member) {
    const placement::Host* host = host_of(hosts, member.id);
    const bool reports = host != nullptr && host->is_heard();
    // No report crosses a cut, but the ledger may.
    if (!is_leaving(host))
        return reports || member.departure != Departure::announced ||
               (ledger::contains(replica.reachability.running, member.id) &&
                !ledger::contains(replica.reachability.heard_by_any, member.id));
    const placement::Host* own = host_of(hosts, replica.self());
    return reports && says_of_shutdown(*host, placement::shutdown_is_postponed) &&
           (own == nullptr || !is_rebooting(*own) || replica.self() < member.id);
}

/// `first`, and those of `all` to which a chain without a cut leads from it.
std::vector<MemberId> reached_from(MemberId first, std::vector<MemberId> all, const auto& is_cut) {
    std::erase(all, first);
    all.insert(all.begin(), first);
    auto end = std::next(all.begin());
    for (auto from = all.begin(); from != end; ++from)
        end = std::partition(end, all.end(), [&](MemberId to) { return !is_cut(*from, to); });
    all.erase(end, all.end());
    return all;
}

std::vector<MemberId> running_members(const Replica& replica) {
    return {replica.reachability.running.begin(), replica.reachability.running.end()};
}

std::vector<MemberId> with_self(const Replica& replica, std::vector<MemberId> members) {
    members.push_back(replica.self());
    return members;
}

bool runs_guests(const ClusterState& state, MemberId member) {
    return std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
        return is_owned(state, vm) && vm.owner->member == member &&
               vm.target_role == TargetRole::running;
    });
}

/// True if no other host can take a guest now, and one reboots, starts or may only stall.
bool is_refuge_awaited(const Replica& replica, const placement::Hosts& hosts,
                       const std::vector<MemberId>& staying) {
    bool is_awaited = false;
    for (const placement::Host& host : hosts) {
        const AgreedMember* member = replica.state.member(host.member);
        if (member == nullptr || member->id == replica.self() || member->role == Role::witness ||
            member->condemnation || member->maintenance == Maintenance::on)
            continue;
        const bool runs = ledger::contains(replica.reachability.running, host.member);
        if (host.is_leaving)
            is_awaited |= is_rebooting(host) && std::ranges::count(staying, host.member) == 0;
        else if (runs && host.is_heard() && host.resources.ready)
            return false;
        else if (runs)
            is_awaited |= host.since_ready < placement::boot_time_max;
        else
            is_awaited |=
                host.age < replica.state.timing.condemn_after + placement::restart_silence_max;
    }
    return is_awaited;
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
    const Reachability& reach = replica.reachability;
    for (const MemberId member : reach.running) last_heard_[member] = replica.now;
    // A cut does not end because its relay has gone.
    std::erase_if(cut_since_, [&](const auto& cut) {
        return ledger::contains(reach.running, cut.first.first) &&
               ledger::contains(reach.running, cut.first.second) &&
               std::ranges::count(reach.cuts, cut.first) == 0;
    });
    for (const auto& cut : reach.cuts) cut_since_.try_emplace(cut, replica.now);
    if (votes_of(replica, replica.self(), running_members(replica), {}) <
        lease_quorum(replica.state.votes()))
        isolated_at_ = replica.now;
    const AgreedMember* self = replica.state.member(replica.self());
    if (!has_restarted_ && replica.is_caught_up() && self != nullptr && replica.settings.boot)
        has_restarted_ = self->incarnation == replica.settings.boot->incarnation;
}

/// A new daemon counts from its own start.
Duration Departures::silence_of(const Replica& replica, MemberId member) const {
    if (member == replica.self() || ledger::contains(replica.reachability.running, member))
        return {};
    const auto found = last_heard_.find(member);
    return replica.now - (found == last_heard_.end() ? replica.started : found->second);
}

std::size_t Departures::votes_of(const Replica& replica, MemberId member, Members members,
                                 Duration grace) const {
    if (silence_of(replica, member) > grace) return 0;
    std::erase_if(members, [&](MemberId one) { return silence_of(replica, one) > grace; });
    const auto misses = [&](MemberId listener, MemberId sender) {
        const auto cut = cut_since_.find({listener, sender});
        return cut != cut_since_.end() && replica.now - cut->second >= grace;
    };
    const auto is_missed = [&](MemberId sender, MemberId listener) {
        return misses(listener, sender);
    };
    const Members both_ways =
        reached_from(member, reached_from(member, std::move(members), misses), is_missed);
    return static_cast<std::size_t>(std::ranges::count_if(both_ways, [&](MemberId one) {
        const AgreedMember* agreed = replica.state.member(one);
        return agreed != nullptr && agreed->votes == Vote::yes;
    }));
}

std::size_t Departures::most_votes(const Replica& replica, const Members& members,
                                   Duration grace) const {
    std::size_t most = 0;
    for (const MemberId member : members) {
        if (replica.state.member(member)->votes == Vote::yes)
            most = std::max(most, votes_of(replica, member, members, grace));
    }
    return most;
}

/// The guests need only the lease quorum, which is two of four votes.
QuorumOutlook Departures::outlook(const Replica& replica, std::optional<MemberId> member,
                                  const Members& staying, Duration grace) const {
    const auto suffices = [&](Duration overlooked) {
        return (member ? votes_of(replica, *member, staying, overlooked)
                       : most_votes(replica, staying, overlooked)) >=
               lease_quorum(replica.state.votes());
    };
    if (suffices({})) return QuorumOutlook::kept;
    return suffices(grace) ? QuorumOutlook::doubtful : QuorumOutlook::ends;
}

QuorumOutlook Departures::worst_outlook(const Replica& replica, const Members& staying,
                                        Duration grace) const {
    QuorumOutlook worst = outlook(replica, std::nullopt, staying, grace);
    if (replica.reachability.cuts.empty()) return worst;
    const Members running = running_members(replica);
    for (const MemberId member : staying) {
        // An owner that gets no grants now loses nothing by the shutdown.
        if (runs_guests(replica.state, member) &&
            outlook(replica, member, running, {}) == QuorumOutlook::kept)
            worst = std::max(worst, outlook(replica, member, staying, grace));
    }
    return worst;
}

std::size_t Departures::returning_votes(const Replica& replica, const placement::Hosts& hosts,
                                        const Members& staying) const {
    const auto returns = [&](const AgreedMember& member) {
        if (member.votes == Vote::no || member.id == replica.self() ||
            std::ranges::count(staying, member.id) > 0)
            return false;
        const placement::Host* host = host_of(hosts, member.id);
        if (is_leaving(host)) return is_rebooting(*host);
        // A cut or a restart of this daemon has hidden whether that shutdown is a reboot.
        const Duration silence = silence_of(replica, member.id);
        if (silence == Duration::zero()) return member.id < replica.self();
        return silence < placement::boot_time_max &&
               (has_restarted_.value_or(false) || last_heard_.contains(member.id));
    };
    return static_cast<std::size_t>(std::ranges::count_if(replica.state.members, returns));
}

/// A voter that has fallen silent may have been reset, and be booting. True if the leases hang on
/// this node until it is back.
bool Departures::awaits_silent_voter(const Replica& replica, const placement::Hosts& hosts,
                                     Members staying) const {
    // Another reboot may wait for the same voter.
    for (const placement::Host& host : hosts) {
        if (host.member != replica.self() && host.is_heard() && host.is_leaving &&
            says_of_shutdown(host, placement::shutdown_is_postponed) &&
            replica.state.member(host.member) != nullptr &&
            std::ranges::count(staying, host.member) == 0)
            staying.push_back(host.member);
    }
    const auto may_boot = [&](MemberId member) {
        const Duration silence = silence_of(replica, member);
        return replica.state.member(member)->votes == Vote::yes && last_heard_.contains(member) &&
               silence > Duration::zero() && silence < placement::boot_time_max;
    };
    return std::ranges::any_of(staying, may_boot) &&
           worst_outlook(replica, with_self(replica, staying), {}) == QuorumOutlook::kept &&
           worst_outlook(replica, staying, placement::boot_time_max) == QuorumOutlook::doubtful;
}

/// A reboot waits for the voters that would keep the leases or the ledger's majority, and for a
/// host that could take its guests.
bool Departures::postpones_reboot(const Replica& replica, const placement::Hosts& hosts,
                                  const Members& staying) const {
    const ClusterState& state = replica.state;
    const auto has_guests = [&](const AgreedMember& one) { return runs_guests(state, one.id); };
    if (says_of_shutdown(*host_of(hosts, replica.self()), placement::shutdown_is_hurried) ||
        std::ranges::none_of(state.members, has_guests))
        return false;
    if (awaits_silent_voter(replica, hosts, staying)) return true;
    const std::size_t returning = returning_votes(replica, hosts, staying);
    const std::size_t then =
        most_votes(replica, staying, placement::restart_silence_max) + returning;
    if (then < lease_quorum(state.votes())) return false;
    if (runs_guests(state, replica.self()) && is_refuge_awaited(replica, hosts, staying))
        return true;
    const auto is_majority = [&](std::size_t votes) {
        return has_quorum(static_cast<int>(votes), static_cast<int>(state.votes()));
    };
    return returning > 0 && (worst_outlook(replica, staying, {}) != QuorumOutlook::kept ||
                             (is_majority(then) && !is_majority(most_votes(replica, staying, {}))));
}

QuorumOutlook Departures::own_outlook(const Replica& replica, const placement::Hosts& hosts,
                                      const Members& staying) const {
    const placement::Host& own = *host_of(hosts, replica.self());
    if (is_rebooting(own) && postpones_reboot(replica, hosts, staying))
        return QuorumOutlook::doubtful;
    // A member without a vote matters only as a relay.
    if (replica.state.member(own.member)->votes == Vote::no &&
        worst_outlook(replica, with_self(replica, staying), {}) != QuorumOutlook::kept)
        return QuorumOutlook::kept;
    // A node in a minority cannot tell a dead voter from one that it is cut off from. It announces
    // no end, which would reach the others when they have recovered, and withdraws none.
    const bool doubts_all =
        replica.now - isolated_at_.value_or(replica.started) < members_return_within &&
        finding_of(own, placement::Finding::Kind::ends_quorum) == nullptr;
    return worst_outlook(replica, staying,
                         doubts_all ? Duration::max() : placement::restart_silence_max);
}

void Departures::complete(const Replica& replica, placement::Hosts& hosts) const {
    for (placement::Host& host : hosts) {
        // A host that has booted again is heard long after its last report.
        host.is_leaving = finding_of(host, placement::Finding::Kind::shuts_down) != nullptr &&
                          host.age - silence_of(replica, host.member) <= placement::report_age_max;
    }
    forget_returned_witnesses(replica.state, hosts);
    if (std::ranges::none_of(hosts, &placement::Host::is_leaving)) return;
    Members staying;
    for (const AgreedMember& member : replica.state.members) {
        if (outstays_this_node(replica, hosts, member)) staying.push_back(member.id);
    }
    const Duration grace = placement::restart_silence_max;
    const QuorumOutlook best = outlook(replica, std::nullopt, staying, grace);
    for (placement::Host& host : hosts) {
        if (!host.is_leaving) {
            const bool runs = silence_of(replica, host.member) == Duration::zero();
            host.quorum = runs ? outlook(replica, host.member, staying, grace) : best;
            // No VM goes to a host that loses its lease while others keep theirs.
            if ((!runs || host.quorum == QuorumOutlook::ends) && best == QuorumOutlook::kept)
                host.resources.ready = false;
        } else if (host.member == replica.self() && replica.state.member(host.member) != nullptr) {
            host.quorum = own_outlook(replica, hosts, staying);
        } else {
            // A host that has gone withdraws nothing. Voters that were heard since its last report
            // outdate its announcement, whatever becomes of them.
            host.quorum = worst_outlook(replica, staying, host.age);
        }
    }
}

}  // namespace inquest::agreement
