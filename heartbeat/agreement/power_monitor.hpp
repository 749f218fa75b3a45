// Queries fence devices for the power state: a lost node that has no power is condemned at once.
//
// A device's "off" counts only if it reported "on" while the same boot was heard. This rules out a
// device that is wired to another machine, or that always reports "off". The evidence replaces
// condemn_after and the limit on fencing storms. The proof is still the receipt of an ordinary
// `off`. The ledger keeps the "on", so it outlasts a restart of every daemon.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/core/node/proposal.hpp"

#include <map>
#include <optional>
#include <vector>

namespace inquest::agreement {

class PowerMonitor {
 public:
    /// Between two questions about a missed node.
    static constexpr Duration asked_every = std::chrono::seconds(1);
    /// The same for a member that stands in, and about a node that is condemned.
    static constexpr Duration asked_seldom = std::chrono::seconds(5);
    /// Between two questions about a heard node, until its device has said "on". The pause doubles
    /// from asked_every up to this.
    static constexpr Duration retried_every = std::chrono::seconds(60);
    /// An "off" excuses a node from the fence rate limit for this long.
    static constexpr Duration answer_lasts = std::chrono::seconds(15);

    /// A device counts as silent when a question about a missed node is this old.
    static constexpr Duration answer_expected_within = std::chrono::seconds(3);

    /// Limits the burst when many nodes boot at once.
    static constexpr std::size_t reports_max = 8;

    explicit PowerMonitor(MemberId self) : self_(self) {}

    /// The questions that this node has to ask now.
    std::vector<PowerQuery> due(const ClusterState& state, const Reachability& reachability,
                                Instant now);
    Instant next_deadline() const { return next_; }

    /// The answers that the ledger lacks, each once in asked_every: for the coordinator.
    std::vector<PowerReported> unrecorded(const ClusterState& state,
                                          const Reachability& reachability, Instant now);

    /// Returns the report for all members, if the answer is evidence.
    std::optional<PowerOffReport> take(const PowerResult& result, const ClusterState& state,
                                       const Reachability& reachability);
    void take(const PowerOffReport& seen, const ClusterState& state, Instant now);

    /// A level whose power devices have all reported "off" since then; if possible, a usable one.
    std::optional<std::size_t> fence_level_reporting_off(const ClusterState& state,
                                                         const AgreedMember& member,
                                                         Instant since) const;

    /// True if all power devices of the level have told this node "on" since it missed the member.
    bool has_found_on(const ClusterState& state, const AgreedMember& member,
                      const FenceLevel& level) const;

    /// The member's devices that this node has asked in vain ever since it missed the member,
    /// and whose answer was overdue at that instant already.
    std::vector<std::string> silent_devices(const AgreedMember& member, Instant at) const;

 private:
    struct Notes {
        FenceDevice device;
        Incarnation incarnation;
        /// Its last answer while the node was heard, for as long as the ledger says otherwise.
        std::optional<bool> answered_on{};
        std::optional<Instant> report_due{};  ///< of answered_on
        bool awaited = false;
        std::optional<Instant> asked{};
        std::optional<Instant> reported_off{};
        std::optional<Instant> missed_since{};
        /// The first question since the node was last heard, and whether any has been answered.
        std::optional<Instant> first_asked{};
        bool has_answered = false;
        bool is_on_while_missed = false;  ///< by its last answer
        Duration retry_pause = asked_every;
    };

    static bool reported_on(const Notes& notes, const AgreedMember& member);
    Notes& notes_of(const AgreedMember& member, const FenceDevice& device);
    Instant next_question(const Notes& notes, const AgreedMember& target,
                          const Reachability& reachability) const;

    MemberId self_;
    std::map<std::pair<MemberId, std::string>, Notes> notes_;
    Instant next_ = never;
};

}  // namespace inquest::agreement
