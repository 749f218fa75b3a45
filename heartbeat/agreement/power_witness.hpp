// Fence devices as witnesses: a node that is lost and has no power need not be waited for.
//
// A device's "off" counts only if it said "on" while the same boot was heard: a device that is
// wired to another machine, or that always says "off", testifies nothing. The evidence replaces
// condemn_after and nothing else. The proof is still the receipt of an ordinary `off`.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/core/node/proposal.hpp"

#include <map>
#include <optional>
#include <vector>

namespace inquest::agreement {

class PowerWitness {
 public:
    /// Between two questions about a missed node.
    static constexpr Duration asked_every = std::chrono::seconds(1);
    /// Between two questions about a heard node, until its device has said "on".
    static constexpr Duration retried_every = std::chrono::seconds(60);

    explicit PowerWitness(MemberId self) : self_(self) {}

    /// The questions that this node has to ask now.
    std::vector<PowerQuery> due(const ClusterState& state, const Contacts& contacts, Instant now);
    Instant next_deadline() const { return next_; }

    /// Returns the report for all members, if the answer is evidence.
    std::optional<SeenOff> take(const PowerResult& result, const ClusterState& state,
                                const Contacts& contacts);
    void take(const SeenOff& seen, const ClusterState& state, Instant now);

    /// Have all power devices of one of its levels reported "off" since that instant?
    bool is_off(const ClusterState& state, const AgreedMember& member, Instant since) const;

 private:
    struct Notes {
        FenceDevice device;
        Incarnation incarnation;
        bool said_on = false;  ///< in its last answer while the node was heard
        bool awaited = false;
        std::optional<Instant> asked{};
        std::optional<Instant> seen_off{};
    };

    Notes& notes_of(const AgreedMember& member, const FenceDevice& device);
    Instant next_question(const Notes& notes, MemberId target, const Contacts& contacts) const;

    MemberId self_;
    std::map<std::pair<MemberId, std::string>, Notes> notes_;
    Instant next_ = never;
};

}  // namespace inquest::agreement
