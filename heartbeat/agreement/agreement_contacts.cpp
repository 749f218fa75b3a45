// The agreement follows the heartbeats: a member that is cut off from them does not coordinate,
// and fence devices are asked about a member that is missed.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"

namespace inquest::agreement {
namespace {

/// Where no member hears heartbeats, one of them must still coordinate, or `inquest disarm` and
/// `inquest config push` could not repair the cluster. So a leader steps down only this often.
constexpr Duration steps_down_every = std::chrono::seconds(10);

/// After so many election timeouts without a leader, a lost one is better than none.
constexpr int elections_awaited = 6;

}  // namespace

void Agreement::on(const Contacts& contacts, Instant now, Actions& out) {
    if (contacts.heard != contacts_.heard) last_resort_ = nobody;
    contacts_ = contacts;
    if (!frozen()) heed_contacts(now, out);
}

/// Could the other voters go on without this leader?
bool Agreement::is_dispensable() const {
    const ledger::Voters& voters = ledger_.membership().now.voters;
    const auto others = std::count_if(voters.begin(), voters.end(), [&](MemberId voter) {
        return voter != settings_.ledger.self && answers(voter);
    });
    return static_cast<std::size_t>(others) >= ledger::majority(voters.size());
}

void Agreement::heed_contacts(Instant now, Actions& out) {
    if (coordinates() && !contacts_.may_lead && now >= steps_down_at_ && is_dispensable()) {
        steps_down_at_ = after(now, steps_down_every);
        step_ledger(now, ledger::StepDown{}, out);
    }
    for (PowerSeen& seen : witness_.unrecorded(state_, contacts_, now)) {
        const ClusterEntry entry{.asked_by = settings_.ledger.self,
                                 .wall_seconds = wall_seconds(now),
                                 .body = std::move(seen)};
        if (coordinates())
            record_power(entry, now, out);
        else if (coordinator() != nobody)
            out.emplace_back(SendMessage{coordinator(), Channel::request, encode(Request(entry))});
    }
    for (PowerQuery& query : witness_.due(state_, contacts_, now))
        out.emplace_back(std::move(query));
}

/// Many members report the same answer at once, and repeat it until their state shows it. The log
/// gets one entry, and the reporter no reply.
void Agreement::record_power(const ClusterEntry& entry, Instant now, Actions& out) {
    if (!coordinates() || !has_applied_own_term()) return;
    std::erase_if(power_entries_, [&](const auto& one) { return one.second <= state_.index; });
    const auto& seen = std::get<PowerSeen>(entry.body);
    const std::pair key{seen.member, seen.device.name};
    if (power_entries_.contains(key) || check(state_, entry) != EntryRefusal::none) return;
    if (propose(entry, now, out) == Holdup::none) power_entries_[key] = ledger_.log().last().value;
}

/// No coordinator condemns itself. So the ledger of a node that may have to be condemned wakes
/// late: any other voter campaigns first.
bool Agreement::yields() const {
    return is_on_another_machine() || (!contacts_.may_lead && coordinator() == nobody);
}

/// A lost member is neither followed nor elected, unless the others cannot elect a leader without
/// it. Its answers always count.
bool Agreement::ignores(const ledger::Message& message) {
    if (!ledger::is_request(message) || !ledger::contains(contacts_.lost, message.from))
        return false;
    const Duration patience = elections_awaited * settings_.ledger.election_max;
    if (coordinator() == nobody && now_ >= after(coordinator_since_, patience))
        last_resort_ = message.from;
    return message.from != last_resort_;
}

/// Every member hears of it: the missed node may have been the coordinator.
void Agreement::on(const PowerResult& result, Instant now, Actions& out) {
    const std::optional<SeenOff> seen = witness_.take(result, state_, contacts_);
    if (frozen()) return;
    heed_contacts(now, out);
    if (!seen) return;
    witness_.take(*seen, state_, now);
    for (const MemberId member : contacts_.heard) {
        if (member != settings_.ledger.self)
            out.emplace_back(SendMessage{member, Channel::request, encode(Request(*seen))});
    }
}

}  // namespace inquest::agreement
