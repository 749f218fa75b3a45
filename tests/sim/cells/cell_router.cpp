#include "tests/sim/cells/cell_router.hpp"

#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "tests/sim/cells/cell_faults.hpp"

#include <algorithm>
#include <numeric>

namespace inquest::sim {

CellRouter::CellRouter(const CellLayout& layout, std::size_t self, Instant now)
    : layout_(&layout), self_(self) {
    confirmed_.fill(now);
}

bool CellRouter::is_unconfirmed(Instant now) const {
    int votes = 0;
    for (std::size_t voter = 0; voter < voters_max; ++voter)
        votes += voter == self_ || now - confirmed_[voter] < cell_timing.path_limit ? 1 : 0;
    return !has_quorum(votes, static_cast<int>(voters_max));
}

void CellRouter::note_confirmation(const Beat& beat, Instant now) {
    const std::size_t sender = CellLayout::host_of(beat.sender);
    if (!CellLayout::votes(sender) || beat.via != no_member_id) return;
    const auto hears_us = [&](const PeerRow& row) {
        return row.peer == CellLayout::id_of(self_) && testimony(row.cells) == Testimony::hears;
    };
    if (std::any_of(beat.row.begin(), beat.row.end(), hears_us)) confirmed_[sender] = now;
}

bool CellRouter::take(const CellBeat& sent, std::size_t from, Instant now) {
    note_confirmation(sent.beat, now);
    const bool is_member = layout_->has(sent.cell, self_);
    if (sent.is_urgent && !(is_member && layout_->has(sent.cell, from)))
        detours_[sent.cell][from] = now;
    if (is_member && !detours_.contains(sent.cell)) return false;
    const auto [known, is_first] = newest_.try_emplace({sent.cell, sent.beat.sender});
    if (!is_first && sent.beat.sequence <= known->second) return false;
    known->second = sent.beat.sequence;
    return true;
}

std::vector<std::size_t> CellRouter::receivers(const CellBeat& sent, Instant now) const {
    const bool is_own = sent.beat.sender == CellLayout::id_of(self_);
    std::vector<std::size_t> hosts;
    // Within a cell the deciding code relays by itself.
    const bool is_foreign = !layout_->has(sent.cell, self_);
    // A voter reaches every host in that host's own cell.
    if ((is_own || is_foreign) && !CellLayout::votes(self_) && is_unconfirmed(now)) {
        hosts.resize(layout_->hosts());
        std::iota(hosts.begin(), hosts.end(), 0);
        return hosts;
    }
    if (is_own || (is_foreign && sent.is_urgent)) hosts = layout_->members(sent.cell);
    if (is_foreign && sent.is_urgent) hosts.resize(voters_max);
    const auto detours = detours_.find(sent.cell);
    if (detours == detours_.end()) return hosts;
    for (const auto& [host, when] : detours->second) {
        if (now - when < cell_timing.path_limit) hosts.push_back(host);
    }
    return hosts;
}

}  // namespace inquest::sim
