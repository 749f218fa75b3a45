// The judge of leases, from what truly happened: a node holds one only while so many voters that
// the others are no majority have been handed beats of it lately; and a condemned one none any more
// when as much time has passed since the decision as a lease can last.
#pragma once

#include "heartbeat/core/settings/grant.hpp"
#include "tests/sim/judges/outcome.hpp"
#include "tests/sim/world/watcher.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::sim {

class LeaseOracle : public Watcher {
 public:
    explicit LeaseOracle(std::size_t hosts) : hosts_(hosts) {}

    void heard(const World& world, std::size_t host, const BeatHeard& beat,
               Moment arrived) override;
    void woke(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

    /// The first break of the rules `lease-is-granted`, `condemned-has-no-lease` and
    /// `boots-have-time`, if any.
    const std::vector<Violation>& violations() const { return violations_; }

 private:
    /// The newest beat of a speaker that a host's core was handed. It left before it arrived.
    struct Receipt {
        MemberId host;  ///< as whom it was handed it
        MemberId speaker;
        Incarnation incarnation;
        Session session;
        std::uint32_t boot_tag;
        Moment arrived;
        std::uint32_t run;  ///< of the daemon that was handed it
    };
    /// Whose grants a node counted, until when.
    struct Among {
        VoterSet voters;
        Moment until;
    };
    /// The last time that a speaker named these voters.
    struct Named {
        MemberId speaker;
        VoterSet voters;
        Moment when;
    };
    struct Known {
        std::uint32_t run = 0;
        std::vector<Receipt> receipts;
        std::vector<Among> among;  ///< the last one is of now
        std::vector<Named> named;  ///< by the beats that it was handed
        Incarnation boot;
        Moment booted{};  ///< when that was first seen at work
        std::uint32_t boot_tag = 0;
        Instant lease_ends{};      ///< by its own clock, as of its last wake
        Instant inherited_ends{};  ///< the same of the previous daemon of this boot
    };

    /// A condemnation that stands, from when the first member has applied it.
    struct Condemned {
        MemberId member;
        Incarnation incarnation;
        Moment since;
    };

    void judge_condemned(const World& world, std::size_t host);
    void judge_haste(const World& world, const inquest::Condemned& said, const ClusterState& state);
    const Receipt* receipt(std::size_t host, MemberId speaker) const;
    bool has_grounds(const World& world, std::size_t host, const VoterSet& voters,
                     Moment since) const;

    std::vector<Known> hosts_;
    std::vector<Condemned> condemned_;
    std::uint64_t told_of_ = 0;  ///< the newest entry that changed those
    std::vector<Violation> violations_;
};

}  // namespace inquest::sim
