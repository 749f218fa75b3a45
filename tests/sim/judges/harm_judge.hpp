// The judge `no-harm`: Inquest ends or pauses a guest, and resets or switches off a host, only for
// a reason of the closed list (HarmReason).
//
// The reason must have been true when the order was given. A lease counts as ended only if the
// wires and the voters could not have kept it, whatever the daemon or the guard believes.
#pragma once

#include "tests/sim/judges/circumstances.hpp"
#include "tests/sim/judges/departures.hpp"
#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/health_judge.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>

namespace inquest::sim {

class HarmJudge : public Watcher {
 public:
    /// All must outlive it.
    HarmJudge(const Circumstances& circumstances, const GuestHistory& history,
              const Departures& departures, const SteadyHosts& steady, HealthJudge& health,
              Findings& findings)
        : truth_(circumstances),
          history_(history),
          departures_(departures),
          steady_(steady),
          health_(health),
          findings_(findings) {}

    void sampled(const World& world) override;
    void applied(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;
    void harmed(const World& world, std::size_t host, const Harm& harm) override;
    void resetting(const World& world, std::size_t host) override;
    void fencing(const World& world, const FenceWork& work) override;

 private:
    /// The last moments at which these were true.
    struct OfHost {
        Moment executed{};            ///< it was neither off, hung nor paused
        Moment had_vm{};              ///< it owned one, or ran one
        Moment lease_enforced{};      ///< its lease may have been over, and was in force
        Period unrenewed{};           ///< the last gap between the renewals of its lease
        Moment seemed_in_touch{};     ///< it reached the coordinator, or the others could not tell
        Moment stayed{};              ///< it was not shutting down
        bool has_lost_guard = false;  ///< and no new guard has heard from a daemon
    };
    struct OfGuest {
        Moment stop_wanted{};
        Moment restart_allowed{};         ///< by its move, towards a living and fit target
        MoveCause move_cause{};           ///< of that move
        bool is_to_stop = false;          ///< by the last current ledger that its guard can know
        bool is_blocklisted = false;      ///< Ceph has shut its process out for good
        bool lacks_confirmation = false;  ///< its source has not marked the copy as complete
        bool is_sent_astray = false;  ///< it migrated in while the host had long been out of touch
        /// Each host that could take it live during this shutdown, and since when its own host can
        /// know that. A host that cannot take it at present has end_of_time.
        std::map<std::size_t, Moment> refuges;
    };
    struct Order {
        HarmReason reason = HarmReason::no_reason;
        std::string fault;
    };

    void watch_arrivals(const World& world, std::size_t host);
    void watch_shutdown(const World& world, std::size_t host);
    Duration able_to_hand_over_for(const World& world, std::size_t host) const;
    bool goes_down_with_cluster(const World& world, std::size_t host, const Harm& harm) const;
    bool had_refuge(std::size_t host, const Harm& harm);
    bool condemnation_explains(const World& world, std::size_t host, const Harm& harm) const;
    bool may_be_about_to_lose(const World& world, std::size_t host, const Harm& harm) const;
    HarmReason reason_for(const World& world, std::size_t host, const Harm& harm);
    Order judge_order(const World& world, std::size_t by,
                      const agreement::FenceRequest& order) const;
    void book(const World& world, HarmReason reason, const std::string& fault);

    const Circumstances& truth_;
    const GuestHistory& history_;
    const Departures& departures_;
    const SteadyHosts& steady_;
    HealthJudge& health_;
    Findings& findings_;
    std::optional<std::size_t> coordinator_;  ///< at the last sample
    std::map<std::size_t, OfHost> hosts_;
    std::map<std::pair<std::size_t, VmUuid>, OfGuest> guests_;
    std::map<agreement::FenceRequestId, Order> orders_;
};

}  // namespace inquest::sim
