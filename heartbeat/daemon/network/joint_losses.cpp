#include "heartbeat/daemon/network/joint_losses.hpp"

#include <algorithm>
#include <utility>

namespace inquest::daemon {
namespace {

/// Losses of everybody that nobody has come back from yet.
constexpr std::size_t doubts_max = 8;

/// Twice may be chance.
constexpr std::uint32_t together_min = 3;

}  // namespace

void JointLosses::heard(MemberId peer, PathId path, Instant now) {
    tick(now);
    Paths& paths = heard_[peer];
    if (paths.none()) {
        // At the end of the window this peer would look as if it had been heard throughout.
        if (loss_ && loss_->peers.contains(peer)) judge(*std::exchange(loss_, std::nullopt));
        for (Doubt& doubt : doubts_) {
            const auto away = doubt.away.find(peer);
            if (away == doubt.away.end()) continue;
            doubt.returned.push_back(away->second);
            doubt.away.erase(away);
            if (doubt.returned.size() == 2) count(doubt.returned);
        }
        std::erase_if(doubts_, [](const Doubt& doubt) {
            return doubt.returned.size() >= 2 || doubt.returned.size() + doubt.away.size() < 2;
        });
    }
    paths.set(path.value);
}

void JointLosses::lost(MemberId peer, PathId path, Instant now) {
    tick(now);
    Paths& paths = heard_[peer];
    if (!paths.test(path.value)) return;
    const bool is_repeated = loss_ && loss_->peers.contains(peer) && loss_->peers[peer][path.value];
    if (is_repeated) judge(*std::exchange(loss_, std::nullopt));
    paths.reset(path.value);
    loss(now).peers[peer].set(path.value);
}

void JointLosses::unseen(MemberId peer, PathId path, Instant now) {
    tick(now);
    heard_[peer].reset(path.value);
}

void JointLosses::broke(PathId path, Instant now) {
    tick(now);
    loss(now).here.set(path.value);
}

void JointLosses::started_over(MemberId peer, Instant now) {
    tick(now);
    if (loss_) loss_->peers.erase(peer);
    // The end of an empty window would cut the next loss in two.
    if (loss_ && loss_->peers.empty() && loss_->here.none()) loss_.reset();
    for (Doubt& doubt : doubts_) doubt.away.erase(peer);
}

void JointLosses::tick(Instant now) {
    if (!loss_ || now - loss_->began < window) return;
    judge(*std::exchange(loss_, std::nullopt));
}

JointLosses::Loss& JointLosses::loss(Instant now) {
    if (!loss_) loss_ = Loss{.began = now, .here = {}, .peers = {}};
    return *loss_;
}

void JointLosses::judge(const Loss& loss) {
    std::vector<Paths> witnesses;
    Doubt doubt;
    for (const auto& [peer, paths] : loss.peers) {
        if (heard_[peer].any())
            witnesses.push_back(paths | loss.here);
        else
            doubt.away[peer] = paths | loss.here;
    }
    // One peer that is gone altogether is a matter of its own: what broke here counts by itself.
    const bool is_of_all = witnesses.empty() && doubt.away.size() >= 2;
    if (!is_of_all) {
        if (loss.here.any()) witnesses.push_back(loss.here);
        return count(witnesses);
    }
    if (doubts_.size() == doubts_max) doubts_.pop_front();
    doubts_.push_back(std::move(doubt));
}

/// Once for each loss, however many have seen it.
void JointLosses::count(const std::vector<Paths>& witnesses) {
    for (std::size_t one = 0; one < paths_max; ++one) {
        for (std::size_t other = one + 1; other < paths_max; ++other) {
            const auto some = [&](auto holds) {
                return std::any_of(witnesses.begin(), witnesses.end(), [&](const Paths& lost) {
                    return holds(lost.test(one), lost.test(other));
                });
            };
            Tally& tally = tally_[one][other];
            tally.together += some([](bool a, bool b) { return a && b; }) ? 1 : 0;
            tally.times += some([](bool a, bool b) { return a || b; }) ? 1 : 0;
        }
    }
}

std::vector<JointLosses::Pair> JointLosses::meaningful() const {
    std::vector<Pair> found;
    for (std::size_t one = 0; one < paths_max; ++one) {
        for (std::size_t other = one + 1; other < paths_max; ++other) {
            const Tally& tally = tally_[one][other];
            if (tally.together < together_min || tally.together * 2 < tally.times) continue;
            found.push_back({PathId(static_cast<std::uint8_t>(one)),
                             PathId(static_cast<std::uint8_t>(other)), tally.together,
                             tally.times});
        }
    }
    return found;
}

}  // namespace inquest::daemon
