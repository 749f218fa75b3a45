// The threads of vmguard/proxmox for one guest: the loops around the real rules of that back end.
// They end with the guard.
#pragma once

#include "tests/sim/world/pve_guest.hpp"
#include "vmguard/proxmox/rules/container_states.hpp"
#include "vmguard/proxmox/rules/vm_states.hpp"

#include <optional>
#include <vector>

namespace inquest::sim {

class PveDriver {
 public:
    /// Clears up after the last guard.
    explicit PveDriver(PveGuest& guest);

    /// A start, a move or its abort.
    void take(const vmguard::ActionRequest& order);
    bool is_busy() const { return start_ || move_ || abort_; }
    void step(std::vector<vmguard::ActionResult>& results);

    /// Nothing: the listing leaves the guest out.
    std::optional<vmguard::ListedVm> list();
    void note_dead_lock();
    void sweep();

 private:
    struct Start {
        vmguard::ActionRequest order;
        bool has_permit = false;
        std::string started_by{};
    };
    struct Move {
        enum class Stage : std::uint8_t {
            takes_lock,
            awaits_offer,
            follows,
            cancels,
            settles,
            ends
        };

        Stage stage = Stage::takes_lock;
        Moment since{};           ///< in this stage
        bool is_ordered = false;  ///< false: the last guard has left it
        wire::DesiredVm desired{};
        bool is_aborted = false;
        std::optional<vmguard::ActionError> error{};
    };

    std::optional<vmguard::ActionResult> step_start(Start& start);
    std::optional<vmguard::ActionError> begin_start(Start& start);

    void step_move(Move& move);
    bool is_wanted(const Move& move) const;
    void take_lock(Move& move);
    void depart(Move& move);
    void await_offer(Move& move);
    void follow(Move& move);
    void cancel(Move& move);
    void settle(Move& move);
    void become(Move& move, Move::Stage stage) const;
    void fail(Move& move, FailedMove::Cause cause, const std::string& why) const;

    void list_vm(const proxmox::GuestFile& file, vmguard::ListedVm& vm);
    void list_container(const proxmox::GuestFile& file, vmguard::ListedVm& vm);

    PveGuest& guest_;
    const PveHost& host_;
    std::optional<Start> start_;
    std::optional<Move> move_;
    bool abort_ = false;
    int known_pid_ = 0;
    proxmox::KnownVm known_vm_;
    proxmox::KnownContainer known_container_;
    Moment needs_repair_since_ = end_of_time;
};

}  // namespace inquest::sim
