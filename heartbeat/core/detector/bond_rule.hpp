// Decides when an active-backup bond must change legs (docs/reference/paths.md). Pure: the daemon
// and the simulator both run it.
//
// The kernel sees only a leg's carrier. The heartbeats on each leg show whether it carries frames,
// and the peers' views add the sending direction. So the rule needs one living peer, and no quorum.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/bond_reading.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace inquest {

enum class BondFault : std::uint8_t {
    none,
    dead_leg,   ///< the active leg carries nothing, and a spare leg is proven
    small_mtu,  ///< the active leg loses full-size frames, and a spare leg carries them
    lossy_leg,  ///< the active leg keeps losing frames, and a spare leg does not
    no_trunk,   ///< IP fails over a leg whose own heartbeats pass
};

struct LegOrder {
    std::string leg;     ///< the caller makes it the active leg
    std::string reason;  ///< for the event
};

/// The rule for one bond.
class BondRule {
 public:
    /// Call it about once per beat interval, or more often.
    std::optional<LegOrder> step(const BondReading& bond, const Timing& timing, Instant now);

    /// As of the last step, also where the rule may change nothing.
    BondFault fault() const { return fault_; }
    /// The fault in words: "eth0 carries no traffic".
    std::string complaint() const;
    /// The leg that may cure the fault; empty: none.
    const std::string& spare() const { return spare_; }
    /// The last change did not help, and the fault is still there.
    bool has_tried_in_vain() const { return uncured_ != BondFault::none; }
    /// True for one step when a dead leg that the bond has left works again. If its queue was
    /// stuck, it has just sent old frames, from which the switches learn the wrong port.
    bool has_dead_leg_returned() const { return has_dead_leg_returned_; }

 private:
    struct Proof {
        Instant since{};
        Instant last{};
    };
    struct Trial {
        std::string from;
        std::string to;
        BondFault fault = BondFault::none;
        Instant since{};
    };
    /// The loss that the active leg and IP have in common, since it last fell clearly.
    struct LossSpell {
        double peak = 0;
        Duration length{};
    };

    void forget_undone_change(const BondReading& bond);
    void watch_dead_leg(const BondReading& bond);
    void watch_loss(const BondReading& bond, const Timing& timing, Instant now);
    void prove_legs(const BondReading& bond, const Timing& timing, Instant now);
    bool is_proven(const BondReading::Leg& leg, Instant now) const;
    const BondReading::Leg* best_spare(const BondReading& bond, Instant now) const;
    void diagnose(const BondReading& bond, const Timing& timing, Instant now);
    LegOrder begin_trial(const BondReading& bond, Instant now);
    std::optional<LegOrder> judge_trial(const BondReading& bond, const Timing& timing, Instant now);
    std::optional<LegOrder> judge_loss_trial(const BondReading& bond, const Timing& timing,
                                             Instant now);
    LegOrder undo(const Trial& trial);
    void rest(Instant now);

    std::map<std::string, Proof> proofs_;  ///< by leg
    std::string active_;
    std::string dead_leg_;  ///< failed while it was active, and has not worked since
    bool has_dead_leg_returned_ = false;
    LossSpell loss_;
    Instant loss_watched_at_{};
    BondFault suspected_ = BondFault::none;
    Instant suspected_since_{};
    BondFault fault_ = BondFault::none;
    std::string spare_;
    std::optional<Trial> trial_;
    /// Follows the trial of a change from a lossy leg. It is long, so it delays no other cure.
    std::optional<Trial> loss_trial_;
    std::string chosen_;  ///< by the last change, until the bond leaves that leg
    BondFault uncured_ = BondFault::none;
    int changes_ = 0;  ///< since the bond was last calm
    Duration rest_{};
    Instant rests_until_{};
};

}  // namespace inquest
