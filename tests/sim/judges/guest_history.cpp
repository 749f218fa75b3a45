#include "tests/sim/judges/guest_history.hpp"

#include "tests/sim/world/vms.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// The manual promises a read every 2 s, so no host need notice a shorter break of an outage.
constexpr Duration unnoticed_break = 4s;
/// A migration that breaks off can cost the guest its life. The owner has reported that by then.
constexpr Duration lost_migration_reported = 2min;

void extend(Period& period, Moment now, Duration longest_break) {
    if (period.end == Moment{} || now > period.end + longest_break) period.begin = now;
    period.end = now + sample_interval;
}

}  // namespace

void GuestHistory::read_ledger(const World& world) {
    const ClusterState& state = truth_.state().founded() ? truth_.state() : world.founded();
    if (!vms_.empty() && state.index == state_read_) return;
    state_read_ = state.index;
    for (const GuardedVm& vm : state.vms.list) {
        Record& record = vms_[vm.uuid];
        record.known.at.resize(world.size());
        record.known.asked = service_options(vm.settings);
        if (std::exchange(record.epoch, vm.epoch) != vm.epoch)
            record.known.owner_changed = world.now();
        if (record.definition == vm.settings.definition) continue;
        record.definition = vm.settings.definition;
        record.images = images_of(record.definition.text());
    }
}

void GuestHistory::sampled(const World& world) {
    read_ledger(world);
    for (auto& [uuid, record] : vms_) {
        record.known.service = service_of(world, uuid);
        for (std::size_t host = 0; host < world.size(); ++host) {
            if (world.host(host).guard() != nullptr) follow(world, uuid, host, record);
        }
    }
}

void GuestHistory::follow(const World& world, const VmUuid& vm, std::size_t host, Record& record) {
    const Moment now = world.now();
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    const Hypervisor::Domain* domain = hypervisor.active_domain(vm);
    AtHost& here = record.known.at[host];
    if (domain != nullptr || hypervisor.has_late_writes(vm)) here.had_process = now;
    if (domain != nullptr && hypervisor.is_migrating(vm)) record.known.migrated = now;
    here.disks = disks_at(world, host, domain != nullptr ? domain->images : record.images);
    if (here.disks != Disks::answer) extend(here.outage, now, unnoticed_break);
    if (here.disks >= Disks::fail) extend(here.unreadable, now, Duration::zero());
}

void GuestHistory::planned(const World& world, const Event& event) {
    read_ledger(world);
    constexpr Verb repairs[] = {Verb::heal,       Verb::switch_on,    Verb::plug,
                                Verb::port_fault, Verb::switch_fault, Verb::trunk_fault,
                                Verb::active_leg};
    if (std::ranges::count(repairs, event.verb) > 0) network_repaired_ = world.now();
    if (event.verb != Verb::guest_panic) return;
    for (const std::size_t vm : event.vms) {
        if (!world.executing(vm_uuid(vm)).empty()) ++vms_.at(vm_uuid(vm)).unreported_panics;
    }
}

void GuestHistory::happened(const World& world, const Event& event) {
    if (event.verb != Verb::stuck_read) return;
    for (auto& [uuid, record] : vms_) {
        for (const std::size_t host : event.nodes) record.known.at[host].read_stuck = world.now();
    }
}

void GuestHistory::agreed(const World& world, std::size_t, const agreement::Action& action) {
    read_ledger(world);
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_) return;
    entry_seen_ = applied->index;
    if (applied->outcome != EntryRefusal::none) return;
    if (const auto* failed = std::get_if<VmFailed>(&applied->entry.body))
        take_report(world, *failed);
    const auto* wanted = std::get_if<VmTargetSet>(&applied->entry.body);
    if (wanted == nullptr || wanted->target_role != TargetRole::running) return;
    Record& record = vms_.at(wanted->uuid);
    record.crashes.clear();
    record.known.has_crashed_too_often = false;
    record.known.restarts = 0;
}

/// A report of a crash counts only if a fault stands behind it. Below level 4 the manual lets a
/// health check use the same restarts.
void GuestHistory::take_report(const World& world, const VmFailed& failed) {
    using What = VmFailure::What;
    Record& record = vms_.at(failed.uuid);
    OfVm& known = record.known;
    ++known.restarts;
    const bool has_migrated =
        known.migrated != Moment{} && world.now() - known.migrated < lost_migration_reported;
    const bool is_crash =
        failed.what == What::crashed && (record.unreported_panics > 0 || has_migrated);
    if (is_crash || failed.what == What::start_failed || truth_.state().level < 4)
        record.crashes.push_back(world.now());
    if (!is_crash) return;
    if (record.unreported_panics > 0) --record.unreported_panics;
    const RestartLimit& limit = truth_.state().vms.vm(failed.uuid)->settings.restarts;
    std::erase_if(record.crashes,
                  [&](Moment when) { return world.now() - when > limit.window * 11 / 10; });
    known.has_crashed_too_often = record.crashes.size() > limit.most;
}

bool GuestHistory::may_have_begun(const World& world, const VmUuid& vm, std::size_t owner) const {
    const Moment last =
        std::max(of(vm).at[owner].had_process, hypervisor_at(world, owner).start_ordered(vm));
    return last + sample_interval >= of(vm).owner_changed;
}

}  // namespace inquest::sim
