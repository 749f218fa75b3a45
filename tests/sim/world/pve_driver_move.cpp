// The loop of vmguard/proxmox/move.cpp, as stages.
#include "tests/sim/world/pve_driver.hpp"
#include "vmguard/domain/restart_reason.hpp"
#include "vmguard/proxmox/rules/handover.hpp"

namespace inquest::sim {

void PveDriver::become(Move& move, Move::Stage stage) const {
    move.stage = stage;
    move.since = host_.now;
}

void PveDriver::fail(Move& move, FailedMove::Cause cause, const std::string& why) const {
    move.error = {.message = why, .cause = cause};
    become(move, move.stage == Move::Stage::takes_lock ? Move::Stage::ends : Move::Stage::settles);
}

bool PveDriver::is_wanted(const Move& move) const {
    const proxmox::Duty duty = guest_.duty();
    return duty.vm != nullptr && proxmox::is_move_requested(duty, move.desired.to_node) &&
           !move.is_aborted && !duty.vm->move.request.is_cancelled;
}

void PveDriver::step_move(Move& move) {
    switch (move.stage) {
        case Move::Stage::takes_lock:
            return move.desired.move.request.is_external ? depart(move) : take_lock(move);
        case Move::Stage::awaits_offer: return await_offer(move);
        case Move::Stage::follows: return follow(move);
        case Move::Stage::cancels: return cancel(move);
        case Move::Stage::settles: return settle(move);
        case Move::Stage::ends: break;
    }
}

void PveDriver::take_lock(Move& move) {
    using Cause = FailedMove::Cause;
    const proxmox::GuestFile file = guest_.last_file();
    if (file.is_container)
        return fail(move, Cause::needs_restart, domain::container_restart_reason);
    if (!is_wanted(move)) return fail(move, Cause::cancelled, "the migration was aborted");
    const std::string& target = move.desired.to_node;
    const auto why = proxmox::move_hindrance(file, {target, host_.is_online(target)});
    const bool is_idle = guest_.activity() != proxmox::Activity::task;
    if (!why && is_idle) return depart(move);
    if (proxmox::is_migration_stuck(guest_, file, host_.now - move.since)) guest_.kill_migration();
    if (host_.now - move.since < proxmox::hindrance_patience(file)) return;
    const bool may_restart = is_idle && proxmox::may_restart_without_quorum(guest_, file);
    fail(move, may_restart ? Cause::error : Cause::cancelled,
         why ? why->message : "another task of Proxmox VE works on it");
}

void PveDriver::depart(Move& move) {
    using proxmox::TaskRecord;
    const bool is_users = move.desired.move.request.is_external;
    if (is_users && !guest_.has_migration_task())
        return fail(move, FailedMove::Cause::cancelled, "no task of Proxmox VE migrates it");
    if (!guest_.remove_mark()) {
        if (host_.writing() == PveWrite::fails)
            fail(move, FailedMove::Cause::error, "/etc/pve is not writable");
        return;
    }
    proxmox::Departure departure{move.desired.epoch, move.desired.to_node};
    if (is_users) departure.task = {TaskRecord::Kind::by_user, "the task qmigrate of root@pam"};
    if (const auto error = proxmox::begin_departure(guest_, departure))
        return fail(move, error->cause, error->message);
    become(move, is_users ? Move::Stage::follows : Move::Stage::awaits_offer);
}

void PveDriver::await_offer(Move& move) {
    const proxmox::Duty duty = guest_.duty();
    if (duty.vm == nullptr || !is_wanted(move))
        return fail(move, FailedMove::Cause::cancelled, "the migration was aborted");
    if (duty.vm->sharing != wire::Sharing::shared) {
        if (host_.now - move.since >= proxmox::offer_takes_max)
            fail(move, FailedMove::Cause::cancelled, "the cluster has not agreed on its hand-over");
        return;
    }
    const wire::MigrationPaths paths = wire::allowed_paths(duty.vm->move.paths);
    if (paths.empty()) return fail(move, FailedMove::Cause::needs_restart, wire::no_migration_path);
    const std::string error =
        guest_.begin_migration({.target = duty.vm->to_node, .address = paths.front().address});
    if (!error.empty()) return fail(move, FailedMove::Cause::error, error);
    become(move, Move::Stage::follows);
}

void PveDriver::follow(Move& move) {
    const PveMigration& task = guest_.migration();
    if (proxmox::has_file_left(guest_)) {
        if (guest_.has_qemu() && guest_.has_migration_task() &&
            host_.now - task.since < proxmox::switchover_takes_max)
            return;
        if (proxmox::complete_departure(guest_)) return become(move, Move::Stage::ends);
    }
    const proxmox::Duty duty = guest_.duty();
    if (duty.vm == nullptr || !is_wanted(move)) return become(move, Move::Stage::cancels);
    if (!guest_.has_migration_task()) return fail(move, FailedMove::Cause::error, task.error);
    if (!guest_.has_qemu())
        return fail(move, FailedMove::Cause::error, "its QEMU has ended during the migration");
    // The guard needs two looks to see that no memory passes.
    if (!move.desired.move.request.is_external &&
        host_.now - task.reached >= 2 * proxmox::broken_path_passes)
        fail(move, FailedMove::Cause::error, "the path has failed during the migration");
}

void PveDriver::cancel(Move& move) {
    if (host_.now - move.since < proxmox::qm_cleans_up &&
        proxmox::may_await_cleanup(guest_.duty(), move.desired.to_node) && guest_.stop_copying() &&
        guest_.status() != "postmigrate" && guest_.has_migration_task())
        return;
    fail(move, FailedMove::Cause::cancelled, "the migration was aborted");
}

void PveDriver::settle(Move& move) {
    if (!proxmox::has_file_left(guest_)) guest_.kill_migration();
    const proxmox::Settlement settlement = proxmox::settle_migration(guest_);
    if (settlement == proxmox::Settlement::moved) move.error.reset();
    if (settlement != proxmox::Settlement::open) become(move, Move::Stage::ends);
}

}  // namespace inquest::sim
