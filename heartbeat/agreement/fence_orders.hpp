// Issues this node's fence orders. An order is one request to inquest-fenced to run a device. An
// attempt in the state names the member that runs each device, so a change of coordinator neither
// loses nor repeats an order.
//
// A stale state may hold an attempt whose target has long since recovered. So an order is issued
// only while the state is confirmed as current, and the caller commits a NoChange while
// needs_barrier().
//
// An order is cancelled when its node is heard again. The device may have got it already, so its
// failure is reported only at its timeout. Until then the node is neither acquitted nor given a VM.
// If it falls silent again, the order is repeated.
#pragma once

#include "heartbeat/agreement/step.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace inquest::agreement {

class FenceOrders {
 public:
    explicit FenceOrders(const Replica& replica);

    /// Emits a FenceRequest for each new order, and DropFence for each that no longer stands.
    void issue(Step& step);
    void take(const FenceResult& result);
    /// A device's result that the state does not show yet. The caller submits it as a request.
    std::optional<FenceResultRecorded> unrecorded_result(const Replica& replica) const;
    Instant next_deadline(const Replica& replica) const;
    /// The next wake is due at once.
    bool has_new_orders() const { return has_new_orders_; }

    /// An entry that was submitted at that instant is applied, so the state was current then.
    void confirm(const Replica& replica, Instant submitted);
    /// This coordinator has just appended a FenceBegun. Its commit will confirm the state.
    void on_attempt_proposed(const Replica& replica);
    void on_applied(const Replica& replica, const ledger::Entry& entry, const ClusterEntry& read);
    /// The leader's last message shows that this follower has every commit.
    void on_up_to_date(const Replica& replica);
    void find_own_boot(const Replica& replica);

    bool has_recent_read_barrier(const Replica& replica, Instant now) const;
    bool needs_barrier(const Replica& replica) const;
    /// After a power cut of the whole site the condemned node may be booting too. So a node that
    /// has just booted leaves older condemnations alone for boot_grace.
    bool is_in_boot_grace(const Replica& replica, const Condemnation& condemnation) const;

 private:
    struct OwnAttempt {
        ledger::Index index;
        ledger::Term term;
        Instant proposed_at{};
    };

    struct Issued {
        enum class Stage : std::uint8_t { runs, cancelled, to_repeat };

        std::optional<FenceResult> result{};
        Stage stage = Stage::runs;
        Instant ends{};
        bool has_missed_node = false;  ///< at some time since the order was given
        bool is_repeated = false;
    };

    void review(Step& step, const FenceRequest& order);
    bool is_unissued(const FenceRequestId& id) const;
    std::map<FenceRequestId, FenceRequest> due_orders(const Replica& replica) const;
    bool has_unissued(const Replica& replica) const;
    bool waits_for_boot_report(const Replica& replica, const FenceRequest& order) const;

    std::map<FenceRequestId, Issued> issued_;
    bool has_new_orders_ = false;
    std::optional<Instant> confirmed_at_;  ///< the state has every commit before this instant
    OwnAttempt own_attempt_;
    /// The state has known this boot since that index; 0: since before this daemon's start.
    std::optional<std::uint64_t> own_boot_index_;
};

}  // namespace inquest::agreement
