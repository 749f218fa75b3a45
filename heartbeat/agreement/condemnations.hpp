// Turns the core's proposals into entries: acquittals first, then expired watchdogs, then new
// condemnations, and last the fence attempts.
//
// The core repeats its proposals at each wake, so nothing is queued: a proposal that cannot be
// appended now is dropped. The caller reports every applied entry and snapshot.
#pragma once

#include "heartbeat/agreement/fence_attempts.hpp"
#include "heartbeat/agreement/grant_ages.hpp"
#include "heartbeat/agreement/log_tail.hpp"
#include "heartbeat/agreement/vm_ownership.hpp"

#include <map>

namespace inquest::agreement {

class Condemnations {
 public:
    /// Lives for one step of a coordinator that has committed an entry of its own term.
    struct Context {
        FenceAttempts::Context fencing;
        FenceAttempts& attempts;
        LogTail& tail;
        const VmOwnership& vms;
        const Followers& followers;
        const GrantAges& grant_ages;
    };

    explicit Condemnations(Instant start) : older_boots_known_(start) {}

    void propose(const Context& context) const;

    void on_boot_applied(MemberId member, Instant now) { boots_known_[member] = now; }
    void on_panic(const AgreedMember& member, Instant now) {
        panics_[member.id] = {member.incarnation, now};
    }
    void on_snapshot(Instant now);
    void forget_removed(const ClusterState& state);

 private:
    struct Panic {
        Incarnation incarnation;
        Instant announced{};
    };

    void propose_in_order(const Context& context) const;
    bool has_panicked(const Replica& replica, const AgreedMember& member, Duration silence) const;
    bool is_boot_old_enough(const Replica& replica, MemberId member) const;
    bool has_evidence(const Context& context, const AgreedMember& member,
                      const CondemnProposal& proposal, Cause cause) const;
    void condemn(const Context& context, const CondemnProposal& proposal, Cause cause) const;

    std::map<MemberId, Instant> boots_known_;  ///< when this node learnt of each newest boot
    Instant older_boots_known_;                ///< the same for all other members
    std::map<MemberId, Panic> panics_;         ///< the newest message of each member
};

}  // namespace inquest::agreement
