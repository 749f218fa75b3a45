#include "heartbeat/core/node/reach.hpp"

#include "heartbeat/core/node/lease.hpp"

namespace inquest {

void VoterReachability::restart(const VoterSet& voters, Instant now) {
    voters_ = voters;
    worked_.fill({now, now});
}

void VoterReachability::note(std::size_t voter, Directions working, Instant now) {
    if (working.to_voter) worked_[voter].to_voter = now;
    if (working.to_peer) worked_[voter].to_peer = now;
}

Instant VoterReachability::last() const {
    Instant newest{};
    for (std::size_t i = 0; i < voters_.size(); ++i) {
        std::size_t as_recent = 0;
        for (std::size_t other = 0; other < voters_.size(); ++other)
            as_recent += worked_[other].both() >= worked_[i].both() ? 1 : 0;
        if (as_recent >= lease_quorum(voters_.size())) newest = std::max(newest, worked_[i].both());
    }
    return newest;
}

VoterSet VoterReachability::missing() const {
    const Instant since = last();
    VoterSet all;
    for (std::size_t i = 0; i < voters_.size(); ++i) {
        if (worked_[i].both() <= since) all.push_back(voters_[i]);
    }
    return all;
}

}  // namespace inquest
