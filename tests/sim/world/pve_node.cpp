#include "tests/sim/world/pve_node.hpp"

#include "vmguard/proxmox/rules/handover.hpp"
#include "vmguard/proxmox/rules/starts.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

constexpr Duration pve_step = std::chrono::milliseconds(100);

}  // namespace

PveNode::PveNode(PveHost host) : host_(std::move(host)) {
    for (const auto& [uuid, file] : files()) guests_.try_emplace(uuid, host_, uuid);
}

void PveNode::wake(Moment now) {
    host_.now = now;
    host_.booted = std::min(host_.booted, now);
    due_ = std::min(due_, now + pve_step);
}

PveGuest& PveNode::guest(const VmUuid& uuid, Moment now) {
    wake(now);
    return guests_.at(uuid);
}

void PveNode::guard_starts(Moment now) {
    wake(now);
    host_.has_guard = true;
    for (auto& [uuid, one] : guests_) drivers_.try_emplace(uuid, one);
}

void PveNode::guard_ends() {
    host_.has_guard = false;
    host_.desired.reset();
    drivers_.clear();
}

void PveNode::hear(const wire::DesiredState& desired) {
    host_.desired = std::make_shared<const wire::DesiredState>(desired);
}

bool PveNode::take(const vmguard::ActionRequest& order, Moment now) {
    using vmguard::VmAction;
    if (order.action != VmAction::start && order.action != VmAction::move &&
        order.action != VmAction::abort_move)
        return false;
    wake(now);
    drivers_.at(order.uuid).take(order);
    return true;
}

std::optional<Error> PveNode::prepare(const vmguard::ActionRequest& order, Moment now) {
    PveGuest& one = guest(order.uuid, now);
    if (order.action == vmguard::VmAction::destroy) one.clear(proxmox::Flag::permit);
    if (order.action == vmguard::VmAction::pause) one.set(proxmox::Flag::interruption);
    if (order.action != vmguard::VmAction::resume) return std::nullopt;
    if (one.status().empty()) return Error{"its QEMU does not answer"};
    std::optional<Error> refusal = proxmox::refusal_to_resume(one, one.status());
    if (!refusal) proxmox::note_resume(one);
    return refusal;
}

void PveNode::note_dead_locks(Moment now) {
    host_.now = now;
    for (auto& [uuid, driver] : drivers_) driver.note_dead_lock();
}

void PveNode::list(vmguard::Listing& listing, Moment now) {
    host_.now = now;
    for (auto& [uuid, driver] : drivers_) {
        if (auto vm = driver.list()) listing.vms.push_back(std::move(*vm));
        driver.sweep();
    }
    listing.start_blocker =
        start_blocker_of(proxmox::way_to_start({.is_quorate = host_.writing() != PveWrite::fails}));
}

void PveNode::work(Moment now, const Hypervisor::Peers& peers,
                   std::vector<vmguard::ActionResult>& results) {
    if (now < due_) return;
    host_.now = now;
    due_ = end_of_time;
    for (auto& [uuid, one] : guests_) one.step(peers);
    for (auto& [uuid, driver] : drivers_) driver.step(results);
    const auto is_busy = [](const auto& one) { return one.second.is_busy(); };
    if (std::ranges::any_of(guests_, is_busy) || std::ranges::any_of(drivers_, is_busy)) wake(now);
}

/// The first task or guard of the next boot tells when that boot began.
void PveNode::power_off() {
    guard_ends();
    for (auto& [uuid, one] : guests_) one.power_off();
    host_.is_shutting_down = false;
    host_.booted = due_ = end_of_time;
}

}  // namespace inquest::sim
