#include "heartbeat/core/node/lease.hpp"

#include "heartbeat/core/node/grant_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

std::optional<ClockSample> later(const std::optional<ClockSample>& a,
                                 const std::optional<ClockSample>& b) {
    if (!a || !b) return a ? a : b;
    return a->now >= b->now ? a : b;
}

/// The latest instant such that a lease quorum has granted beats sent at or after it.
std::optional<ClockSample> granted_by_quorum(const FixedVector<GrantHeld, voters_max>& held,
                                             const VoterSet& voters) {
    const std::size_t needed = lease_quorum(voters.size());
    std::optional<ClockSample> latest;
    for (const GrantHeld& grant : held) {
        const auto as_new = [&](const GrantHeld& other) {
            return grant.sent && other.sent && other.sent->now >= grant.sent->now;
        };
        const auto blockers = std::count_if(held.begin(), held.end(), as_new);
        if (static_cast<std::size_t>(blockers) >= needed) latest = later(latest, grant.sent);
    }
    return latest;
}

}  // namespace

void SendTimes::sent(Sequence sequence, const ClockSample& when) {
    newest_ = sequence;
    if (kept_ > 0 && when.now - back(0).when.now < spacing_) return;
    ring_[next_] = {sequence, when};
    next_ = (next_ + 1) % capacity;
    kept_ = std::min(kept_ + 1, capacity);
}

std::optional<ClockSample> SendTimes::of(Sequence sequence) const {
    if (sequence > newest_) return std::nullopt;
    for (std::size_t steps = 0; steps < kept_; ++steps) {
        if (back(steps).first <= sequence) return back(steps).when;
    }
    return std::nullopt;
}

void Lease::update_from(const VoterSet& voters, bool grants, const ClockSample& when) {
    kept_ = later(kept_, anchor(when));
    if (voters != voters_) newest_ = {};
    voters_ = voters;
    grants_ = grants;
}

void Lease::set_length(Duration length) {
    length_ = length;
    send_times_.keep(length);
}

void Lease::end() {
    kept_.reset();
    inherited_ = {};
    newest_ = {};
    foreign_.clear();
    send_times_.forget();
}

void Lease::granted(MemberId voter, const VoterSet& voters, const Grant& grant) {
    if (grant.session != session_) return;
    if (voters != voters_) count_foreign({{voter, send_times_.of(grant.sequence)}, voters});
    const bool is_bridged =
        grants_ && bridges(self_, voters_, voters) && bridges(voter, voters_, voters);
    if (voters != voters_ && !is_bridged) return;
    const auto* const found = std::find(voters_.begin(), voters_.end(), voter);
    if (found == voters_.end()) return;
    std::optional<ClockSample>& newest = newest_[static_cast<std::size_t>(found - voters_.begin())];
    newest = later(newest, send_times_.of(grant.sequence));
}

/// A full list holds grants of earlier changes. The next beats bring the current ones again.
void Lease::count_foreign(const ForeignGrant& fresh) {
    if (!expected() || std::ranges::count(fresh.voters, fresh.grant.voter) == 0) return;
    auto* const known =
        std::find_if(foreign_.begin(), foreign_.end(),
                     [&](const ForeignGrant& one) { return one.grant.voter == fresh.grant.voter; });
    if (known != foreign_.end()) {
        *known = fresh;
    } else {
        if (foreign_.size() == foreign_.capacity()) foreign_.clear();
        foreign_.push_back(fresh);
    }
    FixedVector<GrantHeld, voters_max> held;
    for (const ForeignGrant& one : foreign_) {
        if (one.voters == fresh.voters) held.push_back(one.grant);
    }
    kept_ = later(kept_, granted_by_quorum(held, fresh.voters));
}

/// What this node grants to itself is as new as can be.
FixedVector<GrantHeld, voters_max> Lease::grants(const ClockSample& now) const {
    FixedVector<GrantHeld, voters_max> grants;
    for (std::size_t i = 0; i < voters_.size(); ++i) {
        const bool own = voters_[i] == self_ && grants_;
        grants.push_back({voters_[i], own ? std::optional(now) : newest_[i]});
    }
    return grants;
}

std::optional<ClockSample> Lease::anchor(const ClockSample& now) const {
    return voters_.empty() ? std::nullopt : granted_by_quorum(grants(now), voters_);
}

Duration LeaseEnd::remaining(const ClockSample& now) const {
    if (left <= Duration::zero() || now.now < read.now) return Duration::zero();
    return std::max(Duration::zero(), left - at_most_between(read, now));
}

Duration Lease::remaining(const ClockSample& now) const {
    const Duration shortened_by = std::max(Duration::zero(), inherited_.length - length_);
    const Duration inherited = std::max(Duration::zero(), inherited_.remaining(now) - shortened_by);
    const std::optional<ClockSample> from = later(kept_, anchor(now));
    if (!from) return inherited;
    return std::max(inherited, length_ - at_most_between(*from, now));
}

}  // namespace inquest
