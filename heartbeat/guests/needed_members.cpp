#include "heartbeat/guests/needed_members.hpp"

#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/placement/going_down.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

namespace inquest::guests {
namespace {

/// Host names may differ in their case and in their domain.
std::string short_host_name(const std::string& name) {
    std::string label = name.substr(0, name.find('.'));
    for (char& letter : label) {
        if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    }
    return label;
}

std::set<std::string> ceph_addresses(const ClusterState& state, MemberId member) {
    std::set<std::string> all;
    for (const FenceDevice& device : state.devices) {
        if (device.agent == config::ceph_agent) all.merge(config::plug_addresses(device, member));
    }
    return all;
}

/// Returns `no_member_id` for a host that matches no member.
MemberId member_of_voter(const ClusterState& state, const wire::Quorum::Voter& voter) {
    for (const std::string& name : voter.names) {
        for (const AgreedMember& member : state.members) {
            if (short_host_name(name) == short_host_name(member.name) ||
                ceph_addresses(state, member.id).contains(name) ||
                (!name.empty() &&
                 std::ranges::count(member.addresses, name, &PathAddress::address) > 0))
                return member.id;
        }
    }
    return no_member_id;
}

bool counts_as_gone(const ClusterState& state, const placement::Hosts& hosts, MemberId id) {
    const AgreedMember* member = state.member(id);
    if (member == nullptr) return false;
    const auto host = std::ranges::find(hosts, id, &placement::Host::member);
    return member->maintenance == Maintenance::on || member->condemnation ||
           (host != hosts.end() &&
            (!host->is_heard() || host->resources.evacuates || host->is_leaving));
}

/// Ceph needs half a minute to miss a host that has died. One that it still counts much later runs
/// without its inquestd.
bool is_missed_soon(const ClusterState& state, const placement::Host& host) {
    constexpr Duration missed_within = std::chrono::minutes(2);
    if (host.is_leaving) return host.age < placement::departure_time_max;
    return !host.is_heard() && state.member(host.member)->condemnation && host.age < missed_within;
}

std::vector<MemberId> needed_by(const ClusterState& state, const placement::Hosts& hosts,
                                const wire::Quorum& quorum) {
    std::map<MemberId, int> staying;
    int present = 0;
    int total = 0;
    for (const wire::Quorum::Voter& voter : quorum.voters) {
        const MemberId id = member_of_voter(state, voter);
        const int votes = counts_as_gone(state, hosts, id) ? 0 : voter.votes;
        staying[id] += votes;
        present += voter.votes;
        total += votes;
    }
    // A quorum that is lost already spares no host, even one that runs no part of it.
    if (present < quorum.needed) {
        for (const AgreedMember& member : state.members) staying.try_emplace(member.id, 0);
    }
    std::vector<MemberId> needed;
    for (const auto& [id, votes] : staying) {
        if (id != no_member_id && total - votes < quorum.needed) needed.push_back(id);
    }
    return needed;
}

/// Ceph may know a member by another name and address. So each member that matches no voter, and
/// whose addresses no fence_ceph device lists, may be one of the voters that match no member.
std::vector<MemberId> possibly_needed_by(const ClusterState& state, const placement::Hosts& hosts,
                                         const wire::Quorum& quorum) {
    // Corosync names its nodes as Inquest does.
    if (quorum.name == "corosync") return {};
    std::map<MemberId, int> matched;
    std::multiset<int, std::greater<>> strangers;
    int total = 0;
    for (const wire::Quorum::Voter& voter : quorum.voters) {
        const MemberId id = member_of_voter(state, voter);
        matched[id] += voter.votes;
        if (id == no_member_id) strangers.insert(voter.votes);
        if (!counts_as_gone(state, hosts, id)) total += voter.votes;
    }
    if (strangers.empty()) return {};
    std::vector<MemberId> suspects;
    for (const AgreedMember& member : state.members) {
        const bool is_off =
            member.condemnation && member.condemnation->receipt == Receipt::power_off;
        const bool is_matched = matched.contains(member.id);
        if (is_off || (!is_matched && !ceph_addresses(state, member.id).empty())) continue;
        suspects.push_back(member.id);
        if (!is_matched && counts_as_gone(state, hosts, member.id) && !strangers.empty())
            total -= strangers.extract(strangers.begin()).value();
    }
    const int largest = strangers.empty() ? 0 : *strangers.begin();
    std::erase_if(suspects, [&](MemberId id) {
        const int votes = matched.contains(id) ? matched.at(id) : largest;
        return total - (counts_as_gone(state, hosts, id) ? 0 : votes) >= quorum.needed;
    });
    return suspects;
}

}  // namespace

placement::Findings needed_members(const ClusterState& state, const placement::Hosts& hosts,
                                   const std::vector<wire::Quorum>& quorums) {
    std::map<MemberId, std::string> reasons;
    for (const wire::Quorum& quorum : quorums) {
        if (!quorum.error.empty())
            reasons.try_emplace(no_member_id, "it is unknown whether " + quorum.name +
                                                  " can spare a node (" + quorum.error + ")");
        for (const MemberId id : needed_by(state, hosts, quorum))
            reasons.try_emplace(id, quorum.name + " cannot spare " + state.member(id)->name);
        for (const MemberId id : possibly_needed_by(state, hosts, quorum))
            reasons.try_emplace(
                id, quorum.name + " cannot spare a host that may be " + state.member(id)->name);
    }
    placement::Findings findings;
    for (const auto& [id, reason] : reasons)
        findings.push_back({placement::Finding::Kind::needs_member,
                            wire::sanitize(reason, placement::finding_text_bytes_max), id.value});
    return findings;
}

bool ends_with(const ClusterState& state, const placement::Hosts& hosts, const wire::Quorum& quorum,
               MemberId self) {
    int own = 0;
    int leaving = 0;
    int staying = 0;
    for (const wire::Quorum::Voter& voter : quorum.voters) {
        const MemberId id = member_of_voter(state, voter);
        const auto host = std::ranges::find(hosts, id, &placement::Host::member);
        const bool leaves = host != hosts.end() && is_missed_soon(state, *host);
        (id == self ? own : leaves ? leaving : staying) += voter.votes;
    }
    return own > 0 && staying < quorum.needed && own + leaving + staying >= quorum.needed;
}

}  // namespace inquest::guests
