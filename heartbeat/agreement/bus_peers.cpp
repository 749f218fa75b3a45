#include "heartbeat/agreement/bus_peers.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

using namespace std::chrono_literals;

/// A removal notice is sent only once, so the removed node may have to request it again.
constexpr Duration linger = 10s;

bool contains(const std::vector<MemberId>& members, MemberId member) {
    return std::find(members.begin(), members.end(), member) != members.end();
}

/// At most the size of a cluster, since any holder of the key could invent ids.
constexpr std::size_t passing_max = members_max;

}  // namespace

void BusPeers::update_from(std::vector<MemberId> members, Instant now) {
    for (const MemberId member : members_) {
        if (!contains(members, member)) passing_.push_back({member, now + linger});
    }
    std::erase_if(passing_, [&](const Passing& who) { return contains(members, who.member); });
    members_ = std::move(members);
}

/// An id that was given before is a member's, or that of one who was removed. While somebody leads,
/// the log comes from there, and the newcomer with it.
bool BusPeers::meet(MemberId stranger, const Agreement& agreement, Instant now) {
    if (stranger <= agreement.state().newest_id || contains(members_, stranger)) return false;
    const auto met = std::find_if(passing_.begin(), passing_.end(),
                                  [&](const Passing& who) { return who.member == stranger; });
    if (met != passing_.end()) {
        met->until = std::max(met->until, now + linger);
        return true;
    }
    if (agreement.coordinator() != no_member_id || passing_.size() >= passing_max) return false;
    passing_.push_back({stranger, now + linger});
    return true;
}

bool BusPeers::expire(const ledger::Ledger& ledger, Instant now) {
    for (Passing& who : passing_) {
        if (ledger.takes_part(who.member)) who.until = now + linger;
    }
    return std::erase_if(passing_, [&](const Passing& who) { return now >= who.until; }) > 0;
}

bool BusPeers::has(MemberId member) const {
    return contains(members_, member) ||
           std::any_of(passing_.begin(), passing_.end(),
                       [&](const Passing& who) { return who.member == member; });
}

}  // namespace inquest::agreement
