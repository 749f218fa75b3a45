// Finds power devices that do not switch their node, and those that are repaired
// (core/cluster/contradiction_rules.hpp).
//
// An answer may be older than a boot, and a node is heard for a moment after its power is gone. So
// "off" counts only if a whole fence level says it three times, some seconds apart, and the node is
// heard all the while.
#pragma once

#include "heartbeat/agreement/step.hpp"

#include <map>

namespace inquest::agreement {

class DeviceChecks {
 public:
    void take(const Replica& replica, const PowerResult& result);
    void take(const OwnBmc& own) { own_bmc_ = own.identity; }
    /// Asks suspect devices again, and sends the coordinator what the state lacks.
    void poll(Step& step);
    /// Proposes a member's finding. False if the entry is of another kind.
    bool record(Step& step, const ClusterEntry& entry);

 private:
    /// One device's answers, since anything about it has changed in the state.
    struct Answers {
        FenceDevice device;
        Incarnation incarnation;
        std::uint64_t contradiction = 0;
        BmcIdentity identity{};
        Power power = Power::unknown;  ///< its last answer, if the node has been heard ever since
        Instant since{};               ///< the first of these equal answers
        Instant repeated{};   ///< an answer that is a settling time younger than the one before
        Instant confirmed{};  ///< the `repeated` before that one
        Instant next_query{};
    };

    Answers& answers_of(const AgreedMember& member, const FenceDevice& device);
    static void ask_again(Step& step, const AgreedMember& member, Answers& answers);
    void check_level(Step& step, const AgreedMember& member, const FenceLevel& level);
    void check_device(Step& step, const AgreedMember& member, const FenceDevice& device);
    void check_own_node(Step& step, const AgreedMember& self);

    std::map<std::pair<MemberId, std::string>, Answers> answers_;
    std::vector<ClusterEntry::Body> findings_;  ///< of the current poll
    BmcIdentity own_bmc_{};
    std::optional<Instant> own_receipt_seen_;
    Instant next_poll_{};
    std::uint64_t proposed_ = 0;  ///< the index of this coordinator's last such entry
};

}  // namespace inquest::agreement
