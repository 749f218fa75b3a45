// The guests inside a hypervisor's domains: their faults, and their answers to health checks.
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/pve_node.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

/// From a start until the guest's agent and its service answer.
constexpr Duration guest_boot_time = std::chrono::seconds(4);
constexpr Duration flush_retry = std::chrono::milliseconds(500);
/// A press after such a pause belongs to another shutdown.
constexpr Duration button_forgotten_after = std::chrono::seconds(60);

void prolong(Period& period, Moment now, Duration length) {
    period = {period.has(now) ? period.begin : now, std::max(period.end, now + length)};
}

}  // namespace

void Hypervisor::befall_guest(const VmUuid& uuid, const Event& event, Moment now) {
    using Listed = vmguard::ListedVm;
    Domain& domain = domains_.at(uuid);
    GuestSystem& guest = domain.guest;
    // A container has neither a QEMU nor a kernel of its own.
    if (is_container(uuid) && (event.verb == Verb::qemu_hang || event.verb == Verb::guest_panic))
        return;
    if (pve_ && event.verb == Verb::backup &&
        !pve_->guest(uuid, now).begin_locking("backup", event.length).empty())
        return;
    if (event.verb == Verb::guest_hang) guest.hung_since = guest.hung_since.value_or(now);
    if (event.verb == Verb::guest_overload) prolong(guest.overload, now, event.length);
    if (event.verb == Verb::backup) prolong(guest.backup, now, event.length);
    if (event.verb == Verb::qemu_hang) prolong(domain.qemu_hang, now, event.length);
    // A pause is a command to QEMU's monitor, which a QEMU that stands still does not serve.
    if (event.verb == Verb::virsh_suspend && !domain.qemu_hang.has(now)) {
        domain.seen.run_state = Listed::RunState::paused;
        guest.resumes_at = now + event.length;
    }
    // libvirt keeps the domain, as with <on_crash>preserve</on_crash>.
    // A guest executes nothing while its QEMU stands still, so it cannot panic.
    if (event.verb == Verb::guest_panic && !domain.qemu_hang.has(now)) {
        domain.seen.run_state = Listed::RunState::crashed;
        domain.seen.fault = Listed::Fault::panic;
    }
}

bool Hypervisor::can_flush(const Domain& domain, Moment now) const {
    return executes(domain.seen.uuid) && !disks_stall(domain.images, now) &&
           !all_lie_on(cut_, domain.images) && !domain.guest.hung_since &&
           !domain.qemu_hang.has(now);
}

bool Hypervisor::press_button(Domain& domain, Moment ordered, Moment now) const {
    if (domain.guest.halts_at != end_of_time) return false;
    if (!domain.button_pressed || ordered - domain.button_last_pressed > button_forgotten_after)
        domain.button_pressed = ordered;
    domain.button_last_pressed = ordered;
    if (!can_flush(domain, now)) return false;
    const auto takes = shutdown_takes_.find(domain.seen.uuid);
    domain.guest.halts_at = takes == shutdown_takes_.end() ? now : now + takes->second;
    return true;
}

/// A guest flushes its disks before it switches itself off.
void Hypervisor::halt_if_done(Domain& domain, Moment now) const {
    if (now < domain.guest.halts_at) return;
    domain.guest.halts_at = now + flush_retry;
    if (!can_flush(domain, now)) return;
    end(domain);
    domain.seen.end = vmguard::ListedVm::End::shut_down;
}

const Hypervisor::Domain* Hypervisor::active_domain(const VmUuid& uuid) const {
    const auto found = domains_.find(uuid);
    return found != domains_.end() && is_active(found->second.seen.run_state) ? &found->second
                                                                              : nullptr;
}

bool Hypervisor::is_qemu_silent(const VmUuid& uuid, Moment now) const {
    if (!executes(uuid)) return false;
    const Period& hang = domains_.at(uuid).qemu_hang;
    return hang.has(now) && now - hang.begin >= vmguard::qemu_silence_timeout;
}

bool Hypervisor::service_fails(const VmUuid& uuid, Moment now) const {
    const auto found = service_fails_until_.find(uuid);
    return found != service_fails_until_.end() && now < found->second;
}

/// A guest whose storage stalls blocks on its next disk request.
bool Hypervisor::is_responsive(const Domain& domain, Moment now) const {
    return executes(domain.seen.uuid) && !domain.qemu_hang.has(now) && !domain.guest.hung_since &&
           !domain.guest.overload.has(now) && !disks_stall(domain.images, now);
}

/// The service needs its uplink, and file systems that are not frozen.
ServiceAnswer Hypervisor::ask_service(const VmUuid& uuid, Moment now) const {
    const Domain* domain = active_domain(uuid);
    if (domain == nullptr || !is_responsive(*domain, now)) return ServiceAnswer::none;
    const bool refuses = now < domain->guest.booted + guest_boot_time || service_fails(uuid, now) ||
                         domain->guest.backup.has(now) || uplink_outage_.has(now);
    return refuses ? ServiceAnswer::refuses : ServiceAnswer::accepts;
}

vmguard::GuestState Hypervisor::inspect(const VmUuid& uuid, Moment now) const {
    using Agent = vmguard::GuestState::Agent;
    const Domain* domain = active_domain(uuid);
    if (domain == nullptr) return {.error = Error{"domain is not running"}};
    if (proxmox_lock(uuid)) return {.is_busy = true};
    const GuestSystem& guest = domain->guest;
    const bool answers = is_responsive(*domain, now) && now >= guest.booted + guest_boot_time;
    if (domain->qemu_hang.has(now) || is_migrating(uuid) || (guest.backup.has(now) && !answers))
        return {.is_busy = true};
    // The counters rise while the guest works, so the last moment of its work stands for them.
    Moment worked = guest.hung_since.value_or(now);
    for (const std::string& path : domain->images) {
        const std::string name = storage_of(path);
        if (storage_stalls(name, now) || storage_fails(name, now))
            worked = std::min(worked, storage_.stalled_since(name));
    }
    if (guest.is_paused_by_hand()) worked = guest.booted;
    return {.agent = !answers                ? Agent::silent
                     : guest.backup.has(now) ? Agent::frozen
                                             : Agent::answers,
            .activity = static_cast<std::uint64_t>(worked.time_since_epoch().count()),
            .awaits_disk = executes(uuid) && !guest.hung_since && disks_stall(domain->images, now)};
}

/// A guest stops all its work when one disk stalls.
domain::WriteCounts Hypervisor::count_writes(const VmUuid& uuid, Moment now) const {
    const std::optional<std::uint64_t> activity = inspect(uuid, now).activity;
    if (!activity || hangs(now) || is_container(uuid)) return {};
    domain::WriteCounts counts;
    for (const std::string& path : domains_.at(uuid).images) {
        // The return of another storage must not raise the count of a disk that still stalls.
        const auto since = storage_.stalled_since(storage_of(path)).time_since_epoch().count();
        const std::uint64_t count =
            has_disks({path}, now) ? *activity : static_cast<std::uint64_t>(since);
        if (reaches(path)) counts[path] = {count, count};
    }
    return counts;
}

/// All disks share one queue, whose count stands still from the beginning of a stall. Linux
/// does not tell for which storage a container waits.
domain::BusyQueues Hypervisor::busy_queues(const VmUuid& uuid, Moment now) const {
    const Domain* domain = active_domain(uuid);
    if (domain == nullptr || hangs(now) || domain->qemu_hang.has(now) || domain->guest.hung_since ||
        is_container(uuid) || !disks_stall(domain->images, now))
        return {};
    Moment stalled = now;
    for (const std::string& path : domain->images) {
        if (storage_stalls(storage_of(path), now))
            stalled = std::min(stalled, storage_.stalled_since(storage_of(path)));
    }
    return {{"scsi", static_cast<std::uint64_t>(stalled.time_since_epoch().count())}};
}

void Hypervisor::note_pass(const VmUuid& uuid, Moment now) {
    CheckRecord& checks = domains_.at(uuid).checks;
    ++checks.passes;
    checks.last_pass = now;
}

bool Hypervisor::take_screenshot(const VmUuid& uuid, Moment now) {
    if (active_domain(uuid) == nullptr) return false;
    Domain& domain = domains_.at(uuid);
    domain.checks.last_screenshot = now;
    return !hangs(now) && !domain.qemu_hang.has(now);
}

}  // namespace inquest::sim
