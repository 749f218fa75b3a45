#include "heartbeat/guests/needed_members.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <map>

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

/// Returns `no_member_id` for a host outside the cluster.
MemberId member_of_voter(const ClusterState& state, const wire::Quorum::Voter& voter) {
    for (const std::string& name : voter.names) {
        for (const AgreedMember& member : state.members) {
            if (short_host_name(name) == short_host_name(member.name) ||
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
           (host != hosts.end() && (!host->is_heard() || host->resources.evacuates));
}

std::vector<MemberId> needed_by(const ClusterState& state, const placement::Hosts& hosts,
                                const wire::Quorum& quorum) {
    std::map<MemberId, int> staying;
    int total = 0;
    for (const wire::Quorum::Voter& voter : quorum.voters) {
        const MemberId id = member_of_voter(state, voter);
        const int votes = counts_as_gone(state, hosts, id) ? 0 : voter.votes;
        staying[id] += votes;
        total += votes;
    }
    std::vector<MemberId> needed;
    for (const auto& [id, votes] : staying) {
        if (id != no_member_id && total - votes < quorum.needed) needed.push_back(id);
    }
    return needed;
}

}  // namespace

placement::Findings needed_members(const ClusterState& state, const placement::Hosts& hosts,
                                   const std::vector<wire::Quorum>& quorums) {
    if (state.level < 4) return {};
    std::map<MemberId, std::string> reasons;
    for (const wire::Quorum& quorum : quorums) {
        if (!quorum.error.empty())
            reasons.try_emplace(no_member_id, "it is unknown whether " + quorum.name +
                                                  " can spare a node (" + quorum.error + ")");
        for (const MemberId id : needed_by(state, hosts, quorum))
            reasons.try_emplace(id, quorum.name + " cannot spare " + state.member(id)->name);
    }
    placement::Findings findings;
    for (const auto& [id, reason] : reasons)
        findings.push_back({placement::Finding::Kind::needs_member,
                            wire::sanitize(reason, placement::finding_text_bytes_max), id.value});
    return findings;
}

}  // namespace inquest::guests
