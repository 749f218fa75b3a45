#include "tests/sim/cells/cell_network.hpp"

#include "heartbeat/core/settings/quorum.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

CellNetwork::CellNetwork(std::size_t hosts, CellFaults faults)
    : hosts_(hosts), faults_(std::move(faults)) {
    advance(Duration::zero());
}

void CellNetwork::advance(Duration now) {
    if (now < changes_at_) return;
    changes_at_ = Duration::max();
    stands_still_.assign(hosts_, false);
    cut_.assign(hosts_ * hosts_, 0);
    for (const CellFault& fault : faults_) {
        if (now >= fault.ends) continue;
        changes_at_ = std::min(changes_at_, now < fault.begins ? fault.begins : fault.ends);
        if (now < fault.begins) continue;
        const auto paths = static_cast<std::uint8_t>(fault.path ? 1U << *fault.path : 0xffU);
        for (const std::size_t host : fault.hosts) {
            if (fault.to.empty()) stands_still_[host] = true;
            for (const std::size_t to : fault.to) cut_[host * hosts_ + to] |= paths;
        }
    }
    elect();
}

bool CellNetwork::reaches(std::size_t from, std::size_t to) const {
    for (std::size_t path = 0; path < CellLayout::paths; ++path) {
        if (passes(from, to, path)) return true;
    }
    return false;
}

void CellNetwork::elect() {
    for (std::size_t voter = 0; voter < voters_max; ++voter) {
        int votes = 1;
        for (std::size_t other = 0; other < voters_max; ++other)
            votes += other != voter && reaches(voter, other) && reaches(other, voter) ? 1 : 0;
        if (!has_quorum(votes, static_cast<int>(voters_max))) continue;
        coordinator_ = voter;
        return;
    }
    coordinator_.reset();
}

}  // namespace inquest::sim
