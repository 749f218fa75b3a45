#include "tests/sim/world/pve_driver.hpp"

#include "tests/sim/world/vms.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/proxmox/rules/handover.hpp"
#include "vmguard/proxmox/rules/locks.hpp"
#include "vmguard/proxmox/rules/starts.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

PveDriver::PveDriver(PveGuest& guest) : guest_(guest), host_(guest.host()) {
    proxmox::revoke_permit(guest_, guest_.text(proxmox::Flag::permit));
    if (guest_.has(proxmox::Flag::departure)) move_ = Move{.stage = Move::Stage::settles};
}

void PveDriver::take(const vmguard::ActionRequest& order) {
    if (order.action == vmguard::VmAction::start) {
        start_ = Start{order};
    } else if (order.action == vmguard::VmAction::abort_move) {
        abort_ = true;
        if (move_) move_->is_aborted = true;
    } else if (move_) {
        move_->is_ordered = true;
        fail(*move_, FailedMove::Cause::cancelled, "its last move is not cleared up");
    } else {
        const proxmox::Duty duty = guest_.duty();
        move_ = Move{.since = host_.now,
                     .is_ordered = true,
                     .desired = duty.vm == nullptr ? wire::DesiredVm{} : *duty.vm};
    }
}

void PveDriver::step(std::vector<vmguard::ActionResult>& results) {
    if (const auto result = start_ ? step_start(*start_) : std::nullopt) {
        results.push_back(*result);
        start_.reset();
    }
    if (move_) step_move(*move_);
    if (move_ && move_->stage == Move::Stage::ends && !guest_.awaits_mark()) {
        proxmox::clear_departure(guest_);
        if (move_->is_ordered)
            results.push_back({vmguard::VmAction::move, guest_.uuid(), move_->error});
        move_.reset();
    }
    if (abort_ && (guest_.stop_copying() || !guest_.has_qemu()) && !move_) {
        results.push_back({vmguard::VmAction::abort_move, guest_.uuid()});
        abort_ = false;
    }
}

// ---- As vmguard/proxmox/start.cpp ---------------------------------------------------------------

std::optional<vmguard::ActionResult> PveDriver::step_start(Start& start) {
    vmguard::ActionResult result{start.order.action, start.order.uuid};
    if (!start.has_permit) {
        result.error = begin_start(start);
        return result.error ? std::optional(result) : std::nullopt;
    }
    if (guest_.is_starting()) return std::nullopt;
    guest_.clear(proxmox::Flag::permit);
    result.defined = start.order.definition;
    result.started_by = start.started_by;
    if (const std::string& output = guest_.start().error; !output.empty())
        result.error = {proxmox::start_error_kind(output), output};
    return result;
}

/// No error and no permit: pmxcfs holds its write.
std::optional<vmguard::ActionError> PveDriver::begin_start(Start& start) {
    using vmguard::ActionError;
    const proxmox::GuestFile file = guest_.last_file();
    // `qm start` reads the guest's file, whatever the ledger has.
    vmguard::ActionRequest filed = start.order;
    if (const std::string& own = host_.files->at(guest_.uuid()).definition; !own.empty())
        filed.definition = own;
    if (auto error = host_.hypervisor.check_disks(filed)) return error;
    const auto task = file.is_here ? guest_.waiting_task() : std::nullopt;
    if (auto error = proxmox::prepare_start(guest_, vm_name(guest_.uuid()), file, task))
        return error;
    if (guest_.process() != nullptr)
        return ActionError{ActionError::Kind::unanswered, "a process of it is still there"};
    if (proxmox::may_migration_linger(guest_)) guest_.kill_migration();
    if (!task) {
        if (proxmox::way_to_start({.is_quorate = file.is_quorate}) == proxmox::StartWay::none)
            return ActionError{ActionError::Kind::unanswered, "corosync has no quorum"};
        if ((!file.is_here || is_locked(file)) && host_.writing() == PveWrite::waits)
            return std::nullopt;
        if (!file.is_here) guest_.fetch_file(filed.definition);
        if (is_locked(file)) guest_.unlock();
        if (const std::string output = guest_.begin_start({}); !output.empty())
            return ActionError{proxmox::start_error_kind(output), output};
    }
    guest_.start().definition = filed.definition;
    start.started_by = task ? task->text : "";
    start.has_permit = true;
    return proxmox::give_permit(guest_);
}

// ---- As vmguard/proxmox/lister.cpp and upkeep.cpp -----------------------------------------------

std::optional<vmguard::ListedVm> PveDriver::list() {
    using End = vmguard::ListedVm::End;
    const proxmox::GuestFile file = guest_.last_file();
    vmguard::ListedVm vm{.uuid = guest_.uuid(), .name = vm_name(guest_.uuid()), .marked = true};
    const auto& domains = host_.hypervisor.domains();
    if (const auto known = domains.find(vm.uuid); known != domains.end()) {
        if (file.is_here || guest_.process() != nullptr) vm.defined = known->second.seen.defined;
        if (known->second.seen.end == End::shut_down) vm.end = End::shut_down;
    }
    if (file.is_container)
        list_container(file, vm);
    else
        list_vm(file, vm);
    // The simulator's definitions show a block job only here.
    if (!vm.live.empty() && guest_.process() != nullptr) vm.live = guest_.process()->seen.live;
    if (vm.run_state == vmguard::ListedVm::RunState::off && vm.defined.empty()) return std::nullopt;
    return vm;
}

void PveDriver::list_vm(const proxmox::GuestFile& file, vmguard::ListedVm& vm) {
    proxmox::VmSight sight{file, host_.name, guest_.file().mark, guest_.now()};
    if (const Hypervisor::Domain* qemu = guest_.process()) {
        sight.qemu = {qemu->seen.pid, guest_.is_incoming(), guest_.is_incoming()};
        if (std::exchange(known_pid_, qemu->seen.pid) != qemu->seen.pid)
            known_vm_.meet_qemu(guest_.now());
        known_vm_.hear(guest_.status(), guest_.now());
        known_vm_.errors.names = qemu->seen.storage;
    } else {
        known_vm_.end = vm.end;
    }
    proxmox::add_vm_state(guest_, sight, known_vm_, vm);
}

void PveDriver::list_container(const proxmox::GuestFile& file, vmguard::ListedVm& vm) {
    proxmox::ContainerSight sight{file, proxmox::is_orphan_starting(guest_)};
    if (const Hypervisor::Domain* container = guest_.process()) {
        sight.monitor = container->seen.pid;
        sight.has_processes = !container->opens_disks_until;
        sight.is_frozen =
            sight.has_processes && container->seen.run_state == vmguard::ListedVm::RunState::paused;
    }
    if (!proxmox::is_container_listed(guest_, sight)) return;
    if (sight.runs())
        proxmox::add_container_state(guest_, sight, known_container_, vm);
    else
        proxmox::add_container_end(guest_, vm.end, vm);
}

void PveDriver::note_dead_lock() {
    const proxmox::GuestFile file = guest_.last_file();
    auto note = proxmox::find_dead_lock(guest_, file, pve_seconds(host_.booted));
    if (!note) note = proxmox::find_unowned_lock(guest_, file);
    if (note && host_.writing() == PveWrite::passes) guest_.note_dead_lock(*note);
}

void PveDriver::sweep() {
    const proxmox::GuestFile file = guest_.last_file();
    const bool is_pending = proxmox::needs_repair(guest_, file);
    needs_repair_since_ = is_pending ? std::min(needs_repair_since_, host_.now) : end_of_time;
    if (is_pending && host_.now - needs_repair_since_ >= proxmox::repair_delay(file))
        guest_.unlock();
}

}  // namespace inquest::sim
