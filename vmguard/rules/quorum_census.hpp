// Decides when the guard counts the votes of corosync and Ceph, and how long a count holds. Pure.
//
// A fence for lost storage needs them, and that fence needs a node that reads the lost disks.
// So the guard counts while it reports such a disk as readable, and while its machine powers off.
#pragma once

#include "heartbeat/wire/local/guard_status.hpp"

#include <chrono>
#include <utility>
#include <vector>

namespace inquest::vmguard {

class QuorumCensus {
 public:
    bool is_due(const wire::GuardStatus& status, Instant now) const {
        return is_needed(status) && now >= due_;
    }
    /// No other count is due until take() has the result of this one.
    void begin(Instant now) {
        due_ = never;
        began_ = now;
    }
    void take(std::vector<wire::Quorum> quorums, Instant now) {
        quorums_ = std::move(quorums);
        expires_ = after(began_, lifetime);
        due_ = after(now, pause);
    }

    /// Sets GuardStatus::quorums. Without a recent count it reports the votes as unknown.
    void complete(wire::GuardStatus& status, Instant now) const {
        if (!is_needed(status)) return;
        status.is_counting = now >= expires_;
        if (now < expires_)
            status.quorums = quorums_;
        else
            status.quorums.push_back({.name = "corosync or Ceph", .error = "no answer yet"});
    }

 private:
    static bool is_needed(const wire::GuardStatus& status) {
        return !status.readable.empty() || status.powers_off;
    }

    static constexpr Duration pause = std::chrono::seconds(3);
    /// It outlasts two counts that wait for a silent Ceph.
    static constexpr Duration lifetime = std::chrono::seconds(15);

    std::vector<wire::Quorum> quorums_;
    Instant due_{};
    Instant began_{};
    Instant expires_{};
};

}  // namespace inquest::vmguard
