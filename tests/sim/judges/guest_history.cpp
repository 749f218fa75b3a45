#include "tests/sim/judges/guest_history.hpp"

#include "tests/sim/world/guard_line.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// The manual promises a read every 2 s, so no host need notice a shorter break of an outage.
constexpr Duration unnoticed_break = 4s;
/// A migration that breaks off can cost the guest its life. The owner has reported that by then.
constexpr Duration lost_migration_reported = 2min;
/// A guest that still executes this long after a migration has survived it.
constexpr Duration migration_settled = 10s;
/// The owner has ended a failed guest, or given up a start, and has reported that by then.
constexpr Duration failure_reported = 2min;
/// The manual's 5 s, less the time between two heartbeats.
constexpr Duration shortest_network_outage = 4s;
constexpr Duration longest_retransmission = 2min;
/// A guard that works with the quorum has withdrawn its marks and notes by then.
constexpr Duration doubts_end_after = 10s;
/// The definitions are libvirt's in every world, and so is this default.
constexpr Duration default_time_to_stop = 1min;

/// `word`: of a storage, as in a timeline; empty: any.
bool has_image_on(const Host& host, const VmUuid& vm, const std::string& word) {
    const Hypervisor::Domain* domain =
        host.guard() == nullptr ? nullptr : host.guard()->hypervisor().active_domain(vm);
    if (domain == nullptr || word.empty()) return domain != nullptr;
    const auto* storage = std::ranges::find(shared_storages, word, &SharedStorage::word);
    return std::ranges::count(domain->images, std::string(storage->name), storage_of) > 0;
}

bool reaches_a_peer(const World& world, std::size_t host, PathId path) {
    for (std::size_t peer = 0; peer < world.size(); ++peer) {
        if (peer != host && world.network().carries_migration(host, peer, path)) return true;
    }
    return false;
}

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
        record.shutdown_timeout = vm.settings.shutdown_timeout;
        if (std::exchange(record.has_stopped_with_cluster, vm.stops_with_cluster) &&
            !vm.stops_with_cluster && vm.target_role == TargetRole::running)
            forget_failures(record);
        if (std::exchange(record.epoch, vm.epoch) != vm.epoch) {
            record.known.owner_changed = world.now();
            if (vm.owner) record.known.owners.add(world.now());
        }
        if (record.definition == vm.settings.definition) continue;
        record.definition = vm.settings.definition;
        record.images = images_of(record.definition.text());
    }
}

void GuestHistory::sampled(const World& world) {
    read_ledger(world);
    if (vms_.empty()) return;
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (truth_.is_in_quorum(host)) shut_down_.erase(host);
        if (world.host(host).shutdown() != Host::Shutdown::none) shut_down_.insert(host);
    }
    for (auto& [uuid, record] : vms_) {
        follow_guest(world, uuid, record);
        for (std::size_t host = 0; host < world.size(); ++host) {
            if (world.host(host).guard() != nullptr) follow(world, uuid, host, record);
        }
        follow_watch(world, uuid, record);
        if (meets_fault(world, uuid)) record.met_fault = world.now();
        const auto host = record.known.service.host;
        if (record.open_move && host && host == world.place(record.open_move->to)) {
            record.known.moves_done[record.move_ordered] = record.open_move->cause;
            record.open_move.reset();
        }
    }
    for (std::size_t host = 0; host < world.size(); ++host) follow_network(world, host);
}

void GuestHistory::follow_guest(const World& world, const VmUuid& vm, Record& record) const {
    OfVm& known = record.known;
    known.time_to_stop = record.shutdown_timeout;
    if (known.time_to_stop == 0s) known.time_to_stop = known.startup.down_seconds * 1s;
    if (known.time_to_stop == 0s) known.time_to_stop = default_time_to_stop;
    known.service = service_of(world, vm);
    if (!known.service.host) return;
    known.executed = world.now();
    const std::pair before(known.home, known.booted);
    if (!known.home || !shut_down_.contains(*known.home)) known.home = known.service.host;
    if (const auto* domain = hypervisor_at(world, *known.service.host).active_domain(vm))
        known.booted = domain->guest.booted;
    if (before != std::pair(known.home, known.booted)) known.former_home = before.first;
}

void GuestHistory::follow_watch(const World& world, const VmUuid& vm, Record& record) const {
    const Moment now = world.now();
    const GuardedVm* agreed = truth_.state().vms.vm(vm);
    const auto owner = agreed == nullptr ? std::nullopt : owner_of(world, truth_.state(), *agreed);
    if (!owner || world.host(*owner).guard() == nullptr) {
        record.unwatched = now;
        return;
    }
    const Host& host = world.host(*owner);
    const Hypervisor::Domain* domain = hypervisor_at(world, *owner).active_domain(vm);
    const bool is_in_doubt =
        (host.runs() && (!host.guard()->runs() || !host.guard_line()->presence())) ||
        (domain != nullptr && (!domain->mirror.empty() || domain->images != record.images));
    if (is_in_doubt) record.known.are_disks_certain = false;
    if (is_in_doubt || truth_.last_ready(*owner) != now || !host.executes(vm, now) ||
        record.known.at[*owner].disks != Disks::answer)
        record.unwatched = now;
    if (now - record.unwatched >= doubts_end_after) record.known.are_disks_certain = true;
}

bool GuestHistory::has_lower_order(const VmUuid& vm, const VmUuid& other) const {
    return of(vm).startup.order < of(other).startup.order && of(vm).asked.after.empty() &&
           of(other).asked.after.empty();
}

void GuestHistory::follow_network(const World& world, std::size_t host) {
    HostNetwork& known = networks_[host];
    for (const PathId path : world.cluster().members[host].paths) {
        if (!is_ip(world.cluster().paths[path.value].kind)) continue;
        if (!reaches_a_peer(world, host, path)) {
            known.lost_since.try_emplace(path.value, world.now());
        } else if (const auto lost = known.lost_since.extract(path.value)) {
            const Duration late = std::min(world.now() - lost.mapped(), longest_retransmission);
            if (late >= shortest_network_outage)
                known.reconnected = std::max(known.reconnected, world.now() + late);
        }
    }
}

/// Has the guest failed, or would a start on its owner fail now?
bool GuestHistory::meets_fault(const World& world, const VmUuid& vm) const {
    const Lack lack = of(vm).service.lack;
    if (lack != Lack::execution) return lack != Lack::nothing && lack != Lack::boot;
    const GuardedVm* agreed = truth_.state().vms.vm(vm);
    const auto owner = agreed == nullptr ? std::nullopt : owner_of(world, truth_.state(), *agreed);
    if (!owner || world.host(*owner).guard() == nullptr) return false;
    const Hypervisor& hypervisor = hypervisor_at(world, *owner);
    return of(vm).at[*owner].disks != Disks::answer || !takes_orders(world, *owner) ||
           !hypervisor.can_take(vm, images(vm)) || !hypervisor.cut().empty() ||
           is_locked_by_person(world, vm) || world.has_stale_watch(vm);
}

void GuestHistory::follow(const World& world, const VmUuid& vm, std::size_t host, Record& record) {
    const Moment now = world.now();
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    const Hypervisor::Domain* domain = hypervisor.active_domain(vm);
    AtHost& here = record.known.at[host];
    if (domain != nullptr || hypervisor.has_late_writes(vm)) here.had_process = now;
    if (domain != nullptr && world.host(host).guard()->runs())
        here.has_block_job = !domain->mirror.empty();
    if (domain != nullptr && hypervisor.is_migrating(vm)) {
        if (now - std::exchange(record.known.migrated, now) > sample_interval) {
            record.known.migration_began = now;
            record.known.migrations.add(now);
        }
    }
    if (domain != nullptr && hypervisor.executes(vm) &&
        domain->guest.booted < record.known.migration_began)
        record.migrant_executed = now;
    here.disks = disks_at(world, host, domain != nullptr ? domain->images : record.images);
    if (here.disks != Disks::answer) extend(here.outage, now, unnoticed_break);
    if (here.disks >= Disks::fail) extend(here.unreadable, now, Duration::zero());
}

void GuestHistory::planned(const World& world, const Event& event) {
    read_ledger(world);
    if (!is_fault(event.verb)) return;
    for (auto& [uuid, record] : vms_)
        record.known.migrations.count = record.known.owners.count = record.known.orders.count = 0;
    if (event.verb != Verb::guest_panic) return;
    for (const std::size_t vm : event.vms) {
        const VmUuid uuid = vm_uuid(vm);
        const auto can_panic = [&](std::size_t host) {
            const Hypervisor::Domain* domain = hypervisor_at(world, host).active_domain(uuid);
            return domain != nullptr && !domain->qemu_hang.has(world.now());
        };
        if (std::ranges::any_of(world.executing(uuid), can_panic))
            ++vms_.at(uuid).unreported_panics;
    }
}

void GuestHistory::happened(const World& world, const Event& event) {
    if (event.verb == Verb::qm_startup) {
        for (const std::size_t vm : event.vms)
            vms_.at(vm_uuid(vm)).known.startup = startup_of(event).value();
    }
    // The host may fail before the next sample.
    for (auto& [uuid, record] : vms_) {
        const auto has_it = [&, &vm = uuid](std::size_t host) {
            return world.host(host).executes(vm, world.now());
        };
        const bool is_changed = (event.verb == Verb::snapshot || event.verb == Verb::pivot) &&
                                std::ranges::count(event.vms, uuid, vm_uuid) > 0;
        if (is_changed ||
            (event.verb == Verb::guard_crash && std::ranges::any_of(event.nodes, has_it))) {
            record.known.are_disks_certain = false;
            record.unwatched = world.now();
        }
    }
    if (event.verb != Verb::stuck_read) return;
    for (auto& [uuid, record] : vms_) {
        for (const std::size_t host : event.nodes) {
            const bool is_hit = has_image_on(world.host(host), uuid, event.word);
            record.known.at[host].stuck_read = {world.now(),
                                                is_hit ? world.now() + event.length : Moment{}};
        }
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
    if (const auto* ordered = std::get_if<VmMoveOrdered>(&applied->entry.body)) {
        Record& moved = vms_.at(ordered->uuid);
        moved.open_move = ordered->move;
        moved.move_ordered = world.now();
        moved.known.orders.add(world.now());
    }
    const auto* wanted = std::get_if<VmTargetSet>(&applied->entry.body);
    if (wanted == nullptr || wanted->target_role != TargetRole::running) return;
    forget_failures(vms_.at(wanted->uuid));
}

void GuestHistory::forget_failures(Record& record) {
    record.crashes.clear();
    record.known.has_crashed_too_often = false;
    record.known.restarts = 0;
}

/// A report of a failure counts only if a fault stands behind it.
void GuestHistory::take_report(const World& world, const VmFailed& failed) {
    using What = VmFailure::What;
    Record& record = vms_.at(failed.uuid);
    OfVm& known = record.known;
    const bool has_migrated = known.migrated != Moment{} &&
                              world.now() - known.migrated < lost_migration_reported &&
                              record.migrant_executed < known.migrated + migration_settled;
    const bool is_crash =
        failed.what == What::crashed && (record.unreported_panics > 0 || has_migrated);
    const Moment fault = std::exchange(record.met_fault, {});
    if (is_crash || (fault != Moment{} && world.now() - fault < failure_reported)) ++known.restarts;
    if (is_crash || failed.what == What::start_failed) record.crashes.push_back(world.now());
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
