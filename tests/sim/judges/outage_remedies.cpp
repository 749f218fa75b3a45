// The causes and the bound for a VM whose owner lives, and lacks its disks or its uplink.
#include "heartbeat/core/cluster/vm_options.hpp"
#include "tests/sim/judges/host_facts.hpp"
#include "tests/sim/judges/outage_causes.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

// The times of docs/reference/service.md.
constexpr Duration failed_move_waits = 30s;
constexpr Duration reconnection_waits = 2min;
constexpr Duration write_counts_take = 30s;
constexpr Duration uplink_waits = 5s;
constexpr Duration bond_waits = 15s;
constexpr Duration restart_for_uplink_waits = 30s;
constexpr Duration power_button_waits = 60s;
// The time of docs/reference/storage.md.
constexpr Duration second_watch_check_waits = 10s;

/// One look at an image's watchers cannot tell a blocklisted client from one that is about to renew
/// its watch. A container shows no I/O error, so its mapping looks sound until it would have
/// reconnected.
Duration remapping_time(const Hypervisor& hypervisor, const VmUuid& vm, const Period& outage,
                        Moment since) {
    const Hypervisor::Domain* domain = hypervisor.active_domain(vm);
    if (domain == nullptr || !domain->is_blocklisted) return {};
    if (!hypervisor.is_container(vm)) return second_watch_check_waits;
    const Moment reconnected = outage.end + std::min(outage.end - outage.begin, reconnection_waits);
    return std::max(since, reconnected + second_watch_check_waits) - since;
}

}  // namespace

// ---- Where a VM could go ------------------------------------------------------------------------

bool OutageCauses::has_refuge(const GuardedVm& vm, std::size_t owner) const {
    const bool needs_uplink = guests_.of(vm.uuid).at[owner].disks == Disks::answer;
    for (std::size_t host = 0; host < world_.size(); ++host) {
        if (host != owner && fits(vm, host) && !is_reserved(vm, host) &&
            (!needs_uplink || has_uplink(world_, host)))
            return true;
    }
    return false;
}

/// Does a QEMU on another host, which has the disks of `vm`, complete writes to that storage?
bool OutageCauses::shows_writes(const GuardedVm& writer, const std::string& storage,
                                const GuardedVm& vm, std::size_t owner) const {
    const Service& service = guests_.of(writer.uuid).service;
    if (service.lack != Lack::nothing || service.host == owner) return false;
    const std::size_t host = service.host.value();
    return truth_.last_ready(host) == world_.now() &&
           guests_.of(vm.uuid).at[host].disks == Disks::answer &&
           hypervisor_at(world_, host).cut().empty() &&
           std::ranges::any_of(hypervisor_at(world_, host).count_writes(writer.uuid, world_.now()),
                               [&](const auto& disk) { return storage_of(disk.first) == storage; });
}

/// Nothing: no request of the guest waits for the storage alone, or one of its storages has no
/// writer elsewhere. QEMU does not say which disk of a controller holds a request.
std::optional<Moment> OutageCauses::writes_pass_since(const GuardedVm& vm,
                                                      std::size_t owner) const {
    const Hypervisor& hypervisor = hypervisor_at(world_, owner);
    if (!hypervisor.executes(vm.uuid) || hypervisor.busy_queues(vm.uuid, world_.now()).empty() ||
        hypervisor.active_domain(vm.uuid)->guest.backup.has(world_.now()) ||
        is_locked_by_person(world_, vm.uuid))
        return std::nullopt;
    Moment last{};
    for (const std::string& image : hypervisor.active_domain(vm.uuid)->images) {
        Moment first = end_of_time;
        for (const GuardedVm& writer : state_.vms.list) {
            const GuestHistory::OfVm& known = guests_.of(writer.uuid);
            if (shows_writes(writer, storage_of(image), vm, owner))
                first = std::min(first, std::max(known.owner_changed, known.booted));
        }
        if (first == end_of_time) return std::nullopt;
        last = std::max(last, first);
    }
    return last;
}

bool OutageCauses::can_leave_live(const GuardedVm& vm, std::size_t owner) const {
    for (std::size_t host = 0; host < world_.size(); ++host) {
        if (host != owner && fits(vm, host) && has_uplink(world_, host) &&
            can_migrate(world_, vm.uuid, owner, host))
            return true;
    }
    return false;
}

bool OutageCauses::has_room_for_guests_of(std::size_t host) const {
    std::map<std::size_t, std::size_t> places;
    std::size_t needed = 0;
    for (const GuardedVm& vm : state_.vms.list) {
        if (vm.target_role != TargetRole::running || owner_of(world_, state_, vm) != host ||
            !guests_.may_have_begun(world_, vm.uuid, host))
            continue;
        ++needed;
        for (std::size_t other = 0; other < world_.size(); ++other) {
            if (other != host && fits(vm, other))
                places[other] = hypervisor_at(world_, other).memory_free_mib() / vm_mib;
        }
    }
    for (const auto& [other, count] : places) needed -= std::min(needed, count);
    return needed == 0;
}

/// A person who sets maintenance mode has announced that the node may go at any moment.
bool OutageCauses::can_be_spared(std::size_t host) const {
    Nodes staying;
    std::size_t votes = 0;
    for (std::size_t other = 0; other < world_.size(); ++other) {
        const AgreedMember* member = state_.member(world_.host(other).self());
        if (other == host || member == nullptr || !truth_.is_in_quorum(other) ||
            member->condemnation || truth_.is_in_maintenance(*member) ||
            world_.host(other).shutdown() != Host::Shutdown::none)
            continue;
        staying.push_back(other);
        if (member->votes == Vote::yes) ++votes;
    }
    return 2 * votes > state_.votes() && platform_survives_on(world_, staying);
}

bool OutageCauses::has_moved_thrice(const GuardedVm& vm, MoveCause cause) const {
    if (cause == MoveCause::storage) return false;
    return std::ranges::count_if(guests_.of(vm.uuid).moves_done, [&](const auto& move) {
               return move.second == cause && world_.now() - move.first < 66min;
           }) >= 3;
}

bool OutageCauses::is_migrating_in_time(const GuardedVm& vm, std::size_t host) const {
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    return guest.migrated == world_.now() && guest.at[host].had_process == world_.now() &&
           guest.migration_began == guest.migrations.last_granted &&
           world_.now() - guest.migration_began < migration_timeout(vm.settings) * 11 / 10;
}

/// A guest with its disks must leave live. One without them must be able to start elsewhere.
bool OutageCauses::would_die_with(const GuardedVm& vm, std::size_t host) const {
    const GuestHistory::AtHost& here = guests_.of(vm.uuid).at[host];
    if (here.had_process != world_.now()) return false;
    if (here.disks >= Disks::fail ||
        (here.disks == Disks::hold_writes && writes_pass_since(vm, host)))
        return vm.owner && cause_of_staying(vm, host, MoveCause::storage);
    return here.disks != Disks::answer || !can_leave_live(vm, host) ||
           has_moved_thrice(vm, MoveCause::evacuation);
}

std::ptrdiff_t OutageCauses::hosts_lately_off_for_storage() const {
    return std::ranges::count_if(state_.members, [&](const AgreedMember& member) {
        const auto host = world_.place(member.id);
        return host && member.condemnation && member.condemnation->cause == Cause::lost_storage &&
               world_.now() - truth_.last_powered(*host) <= state_.storm.window;
    });
}

// ---- Causes -------------------------------------------------------------------------------------

std::optional<Downtime> OutageCauses::cause_of_staying(const GuardedVm& vm, std::size_t owner,
                                                       MoveCause cause) const {
    if (!has_refuge(vm, owner)) return Downtime::no_node_fits;
    const bool is_allowed = cause == MoveCause::storage
                                ? on_storage_loss(state_, vm) == OnStorageLoss::recover
                                : on_network_loss(state_, vm) != OnNetworkLoss::report;
    if (!is_allowed || state_.member(vm.owner->member)->keeps_vms) return Downtime::not_asked;
    if (state_.armed == Armed::no) return Downtime::disarmed;
    if (has_moved_thrice(vm, cause)) return Downtime::move_limit;
    return std::nullopt;
}

std::optional<Downtime> OutageCauses::cause_without_disks(const GuardedVm& vm,
                                                          std::size_t owner) const {
    if (const auto stays = cause_of_staying(vm, owner, MoveCause::storage)) return stays;
    if (guests_.of(vm.uuid).at[owner].disks == Disks::fail) return std::nullopt;
    return cause_without_fence(vm, owner);
}

/// A write that hangs may land at any time, so only a fence frees the VM. That fence must cost
/// neither the cluster nor another guest anything.
std::optional<Downtime> OutageCauses::cause_without_fence(const GuardedVm& vm,
                                                          std::size_t owner) const {
    if (const auto waits = cause_of_proof(vm, owner)) return waits;
    if (!state_.member(vm.owner->member)->condemnation &&
        fences_lately(0) + hosts_lately_off_for_storage() >= state_.storm.limit)
        return Downtime::persons_turn;
    if (!can_be_spared(owner) || !has_room_for_guests_of(owner)) return Downtime::host_needed;
    for (const GuardedVm& other : state_.vms.list) {
        if (other.uuid == vm.uuid) continue;
        if (guests_.of(other.uuid).at[owner].disks < Disks::fail &&
            is_migrating_in_time(other, owner))
            return Downtime::migration;
        if (would_die_with(other, owner)) return Downtime::host_needed;
    }
    return std::nullopt;
}

std::optional<Downtime> OutageCauses::cause_without_uplink(const GuardedVm& vm,
                                                           std::size_t owner) const {
    if (const auto stays = cause_of_staying(vm, owner, MoveCause::network)) return stays;
    const Hypervisor& hypervisor = hypervisor_at(world_, owner);
    for (const auto& [uuid, domain] : hypervisor.domains()) {
        if (domain.is_unguarded) continue;
        if (is_migrating_in_time(*state_.vms.vm(uuid), owner)) return Downtime::migration;
        if (uuid == vm.uuid &&
            (is_locked_by_person(world_, uuid) || domain.guest.backup.has(world_.now()) ||
             domain.qemu_hang.has(world_.now())))
            return Downtime::guest_fault;
    }
    if (can_leave_live(vm, owner) || on_network_loss(state_, vm) == OnNetworkLoss::recover)
        return std::nullopt;
    return Downtime::not_asked;
}

// ---- The bound ----------------------------------------------------------------------------------

/// Hosts reconnect at different times after an outage of the storage or of the network. A host
/// with a stuck read has not shown that it reads the storage.
Duration OutageCauses::reconnection_time(const GuardedVm& vm, std::size_t owner,
                                         Moment since) const {
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    Moment until = since;
    for (std::size_t host = 0; host < world_.size(); ++host) {
        if (host != owner && guest.at[host].stuck_read.begin != Moment{})
            until = std::max(
                until, guest.at[host].stuck_read.begin + recovery_policy(state_).storage_timeout);
        const Period& outage = guest.at[host].outage;
        if (host != owner && !outage.has(world_.now()))
            until = std::max(until,
                             outage.end + std::min(outage.end - outage.begin, reconnection_waits));
    }
    const bool needs_fence =
        guest.at[owner].disks == Disks::hang || guest.at[owner].disks == Disks::hold_writes;
    if (needs_fence && guests_.reconnected(owner) != Moment{})
        until = std::max(until, guests_.reconnected(owner) + state_.timing.boot_grace);
    return until - since;
}

/// What held writes add to the timeout.
Duration OutageCauses::write_evidence_time(const GuardedVm& vm, std::size_t owner,
                                           Moment since) const {
    const GuestHistory::AtHost& here = guests_.of(vm.uuid).at[owner];
    if (here.disks != Disks::hold_writes) return {};
    const Moment began = std::max(here.outage.begin, writes_pass_since(vm, owner).value_or(since));
    return std::max(began, since) - since + write_counts_take;
}

/// A host may get a VM just before it notices its own fault. Its time then counts from there.
Duration OutageCauses::remedy_time(const GuardedVm& vm, std::size_t owner, Moment since) const {
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    const Disks disks = guest.at[owner].disks;
    if (disks == Disks::answer && guest.service.lack != Lack::uplink && takes_orders(world_, owner))
        return remapping_time(hypervisor_at(world_, owner), vm.uuid, guest.at[owner].outage, since);
    const Moment ordered = guest.orders.last_granted;
    const Moment begins = std::max({since, guest.owners.last_granted,
                                    ordered == Moment{} ? since : ordered + failed_move_waits});
    Duration time = begins - since;
    if (guest.service.lack == Lack::uplink) {
        time += uplink_waits + bond_waits;
        if (can_leave_live(vm, owner)) return time;
        return time + restart_for_uplink_waits +
               std::max(power_button_waits, vm.settings.shutdown_timeout);
    }
    time += recovery_policy(state_).storage_timeout;
    Duration waits = reconnection_time(vm, owner, since);
    const bool awaits_writes = disks == Disks::hold_writes && writes_pass_since(vm, owner);
    if (disks != Disks::hang && !awaits_writes) return time + waits;
    // The fence ends every guest of the host, so each gets the time in which its disks may return.
    for (const GuardedVm& other : state_.vms.list) {
        const GuestHistory::AtHost& here = guests_.of(other.uuid).at[owner];
        if (here.had_process == world_.now() && here.disks != Disks::answer)
            waits = std::max({waits, reconnection_time(other, owner, since),
                              here.outage.begin - since, write_evidence_time(other, owner, since)});
    }
    return time + waits + (hypervisor_at(world_, owner).has_multipath ? multipath_waits : 0s) +
           proof_time(vm, owner, since);
}

}  // namespace inquest::sim
