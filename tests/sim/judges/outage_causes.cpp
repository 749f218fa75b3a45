#include "tests/sim/judges/outage_causes.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// An election, a guard's restart, two rounds of reports, and the start itself.
constexpr Duration starting_takes = 15s;
/// The manual grants this beyond a device's timeout, and to a node that reports on itself.
constexpr Duration answering_takes = 5s;
/// The manual's 20 s, after the time that a node needs to notice a hanging hypervisor.
constexpr Duration reservation_lasts = 20s + answering_takes;
/// The manual's wait for a destination that cannot resume a migrated guest.
constexpr Duration destination_awaited = 60s;

/// The pause after so many rounds through all levels, as the manual states it.
Duration pause_after(int rounds) {
    return rounds > 5 ? Duration(5min) : Duration(10s) * (1 << std::max(rounds - 1, 0));
}

/// The manual's time for which a start holds lower priorities back.
constexpr Duration priority_holds_back = 10s;
/// The manual's waits for a VM's last node, and for VMs of a lower order that do not start.
constexpr Duration last_node_awaited = 20s;
constexpr Duration lower_orders_awaited = 30s;

/// Has the member committed that a trusted watchdog enforces its lease?
bool has_trusted_watchdog(const AgreedMember& member) {
    return member.enforcement == Enforcement::on && member.self_fencing &&
           member.self_fencing->watchdog.trusted == Trusted::yes;
}

Images agreed_images(const GuardedVm& vm) { return images_of(vm.settings.definition.text()); }

}  // namespace

// ---- Causes -------------------------------------------------------------------------------------

std::optional<Downtime> OutageCauses::cause(const GuardedVm& vm) const {
    if (!truth_.has_quorum())
        return truth_.lacks_host_left_off(world_) ? std::nullopt
                                                  : std::optional(Downtime::no_quorum);
    // Only a person can tell which disks are whole after an interrupted block job.
    if (vm.drift.what == VmDrift::What::changing) return Downtime::persons_turn;
    // A mark or a note without a true doubt behind it excuses nothing.
    const bool is_certain = guests_.of(vm.uuid).are_disks_certain;
    if (vm.drift.what == VmDrift::What::unwatched && is_certain) return std::nullopt;
    if (vm.drift.what == VmDrift::What::unwatched &&
        truth_.last_ready(world_.place(vm.drift.member).value_or(0)) != world_.now())
        return Downtime::persons_turn;
    if (!is_certain && awaits_author_of_note(vm)) return Downtime::persons_turn;
    if (guests_.of(vm.uuid).has_crashed_too_often ||
        (guests_.of(vm.uuid).service.lack == Lack::execution &&
         is_locked_by_person(world_, vm.uuid)))
        return Downtime::persons_turn;
    const auto owner = owner_of(world_, state_, vm);
    if ((!owner || truth_.is_in_quorum(*owner)) &&
        guests_.of(vm.uuid).service.lack == Lack::execution && world_.has_stale_watch(vm.uuid))
        return Downtime::stale_watch;
    if (!owner) return cause_without_owner(vm);
    if (truth_.is_in_quorum(*owner)) return cause_at_owner(vm, *owner);
    // Enough voters grant it a lease, so none can condemn it; but it cannot follow the ledger.
    const Host& machine = world_.host(*owner);
    if (machine.is_member() && machine.awake(world_.now()) &&
        truth_.reaches_grantors(world_, *owner) &&
        machine.lease_remaining(world_.now()) > Duration::zero())
        return Downtime::persons_turn;
    if (const auto waits = cause_of_proof(vm, *owner)) return waits;
    return cause_without_owner(vm) == Downtime::no_node_fits ? std::optional(Downtime::no_node_fits)
                                                             : std::nullopt;
}

/// Only a release or a receipt takes a VM from an owner that has its lease.
std::optional<Downtime> OutageCauses::cause_at_owner(const GuardedVm& vm, std::size_t owner) const {
    const Guard& guard = *world_.host(owner).guard();
    const Hypervisor::Domain* domain = guard.hypervisor().active_domain(vm.uuid);
    if (domain != nullptr && domain->guest.is_paused_by_hand()) return Downtime::persons_turn;
    // The guard cannot tell whether a QEMU exists behind a hypervisor that does not answer.
    if (guard.hypervisor().hangs(world_.now())) return Downtime::persons_turn;
    const AgreedMember& member = *state_.member(vm.owner->member);
    if (!member.condemnation && stays_cut_off(vm, owner)) return Downtime::persons_turn;
    // A person has had it cut off while it did not enforce its lease, and no level powers it off.
    const bool is_cut_by_hand = member.condemnation && !member.condemnation->requested_by.empty() &&
                                !guard.hypervisor().cut().empty();
    if (is_cut_by_hand && member.enforcement != Enforcement::on &&
        !devices_time(vm, owner, world_.now()))
        return Downtime::no_level;
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    const Disks disks = guest.at[owner].disks;
    // A QEMU that stands still takes no order to resume.
    if (domain != nullptr && domain->is_paused_by_guard && domain->qemu_hang.has(world_.now()) &&
        disks == Disks::answer)
        return Downtime::guest_fault;
    const bool has_process = guest.at[owner].had_process == world_.now();
    if (disks == Disks::hold_writes && has_process)
        return writes_pass_since(vm, owner) ? cause_without_disks(vm, owner)
                                            : Downtime::held_writes;
    if (guests_.may_have_begun(world_, vm.uuid, owner)) {
        if (disks >= Disks::fail) return cause_without_disks(vm, owner);
        if (guest.service.lack == Lack::uplink) return cause_without_uplink(vm, owner);
        if (!takes_orders(world_, owner) && (has_process || vm.co_owner))
            return Downtime::persons_turn;
    }
    if (fits(vm, owner)) return std::nullopt;
    return cause_without_owner(vm) == Downtime::no_node_fits ? std::optional(Downtime::no_node_fits)
                                                             : std::nullopt;
}

std::optional<Downtime> OutageCauses::cause_without_owner(const GuardedVm& vm) const {
    bool has_place = false;
    for (std::size_t host = 0; host < world_.size(); ++host)
        has_place = has_place || (fits(vm, host) && !is_reserved(vm, host));
    if (!has_place)
        return vm.drift.what == VmDrift::What::none ? Downtime::no_node_fits
                                                    : Downtime::persons_turn;
    if (state_.armed == Armed::no && !truth_.was_released(vm)) return Downtime::disarmed;
    return std::nullopt;
}

std::optional<Downtime> OutageCauses::cause_of_proof(const GuardedVm& vm, std::size_t owner) const {
    if (state_.armed == Armed::no) return Downtime::disarmed;
    const AgreedMember& member = *state_.member(vm.owner->member);
    if (member.keeps_vms && !member.condemnation) return Downtime::persons_turn;
    if (own_reset_time(member)) return std::nullopt;
    if (devices_time(vm, owner, world_.now()))
        return is_rightly_held(member) ? std::optional(Downtime::persons_turn) : std::nullopt;
    const bool awaits_person = std::ranges::any_of(member.fence.levels, [&](const auto& level) {
        const LevelOutlook seen = outlook(vm, owner, level);
        return seen.can_prove && seen.needs_person;
    });
    return awaits_person ? Downtime::persons_turn : Downtime::no_level;
}

bool OutageCauses::fits(const GuardedVm& vm, std::size_t host) const {
    const Host& machine = world_.host(host);
    if (!truth_.is_in_quorum(host) || machine.guard() == nullptr) return false;
    const AgreedMember* member = state_.member(machine.self());
    const Hypervisor& hypervisor = machine.guard()->hypervisor();
    if (member == nullptr || truth_.is_in_maintenance(*member) ||
        !is_wanted_on(state_, vm, member->id))
        return false;
    if (member->condemnation && !member->condemnation->requested_by.empty() &&
        member->condemnation->attempt)
        return false;
    // A fenced node stays condemned until it boots.
    if (member->condemnation && !hypervisor.cut().empty()) return false;
    // A container would start on a full node, but only with memory that its guests are using.
    const bool is_expected_here = owner_of(world_, state_, vm) == host ||
                                  guests_.of(vm.uuid).at[host].had_process == world_.now() ||
                                  (vm.is_started_by_hand && vm.destination == member->id);
    if (hypervisor.is_container(vm.uuid) && hypervisor.memory_free_mib() == 0 && !is_expected_here)
        return false;
    return machine.shutdown() == Host::Shutdown::none && takes_orders(world_, host) &&
           guests_.of(vm.uuid).at[host].disks == Disks::answer &&
           hypervisor.can_take(vm.uuid, agreed_images(vm)) && !stays_cut_off(vm, host) &&
           (vm.drift.what == VmDrift::What::none || vm.drift.member == member->id);
}

/// A requested move reserves its memory on the destination, until the source is condemned or has
/// long been unable to begin. A VM that waits for its start keeps its memory on its owner.
bool OutageCauses::is_reserved(const GuardedVm& vm, std::size_t host) const {
    const Host& machine = world_.host(host);
    const Hypervisor& hypervisor = machine.guard()->hypervisor();
    const auto arriving = std::ranges::count_if(state_.vms.list, [&](const GuardedVm& other) {
        const auto copy = hypervisor.domains().find(other.uuid);
        const bool has_memory =
            copy != hypervisor.domains().end() && is_active(copy->second.seen.run_state);
        if (other.uuid == vm.uuid || other.target_role != TargetRole::running ||
            !is_owned(state_, other) || has_memory)
            return false;
        if (other.owner->member == machine.self()) return true;
        return other.destination == machine.self() &&
               !state_.member(other.owner->member)->condemnation &&
               world_.now() - truth_.last_ready(world_.place(other.owner->member).value()) <
                   reservation_lasts;
    });
    return arriving > 0 && hypervisor.memory_free_mib() < (arriving + 1) * vm_mib;
}

/// A SCSI reservation needs a registration after every boot, so a new boot counts as cut off.
/// That holds only the VMs that may have a disk behind the device.
bool OutageCauses::needs_unfencing(const GuardedVm& vm, std::size_t host) const {
    const Guard* guard = world_.host(host).guard();
    const bool are_disks_known = vm.drift.what == VmDrift::What::none;
    const bool has_device = std::ranges::any_of(state_.devices, [&](const FenceDevice& device) {
        const auto is_covered = [&](const std::string& image) {
            return !are_disks_known || std::ranges::count(device.covers, storage_of(image)) > 0;
        };
        return device.proves == FenceProof::storage &&
               std::ranges::any_of(guests_.images(vm.uuid), is_covered);
    });
    return guard != nullptr && has_device &&
           (!guard->hypervisor().cut().empty() || !truth_.is_unfenced(host));
}

/// A cut that the host could lift with a working device is no excuse.
bool OutageCauses::stays_cut_off(const GuardedVm& vm, std::size_t host) const {
    if (!needs_unfencing(vm, host)) return false;
    const FenceYard& yard = world_.fences();
    const Host& machine = world_.host(host);
    bool can_unfence = false;
    for (const FenceLevel& level : state_.member(machine.self())->fence.levels) {
        for (const FenceMethod& part : level) {
            const FenceDevice* device = state_.device(part.device);
            if (device == nullptr || device->proves != FenceProof::storage) continue;
            can_unfence = true;
            if (yard.fails(host, host, device->name) || yard.refuses(host, host, device->name) ||
                yard.takes(host) >= device->timeout)
                return true;
        }
    }
    // A node that has joined later has no fence plan yet.
    return !can_unfence && !machine.guard()->hypervisor().cut().empty();
}

// ---- Holds --------------------------------------------------------------------------------------

bool OutageCauses::is_missing(const AgreedMember& member) const {
    const auto host = world_.place(member.id);
    const bool is_accounted_for =
        member.condemnation && (member.condemnation->receipt != Receipt::none ||
                                !member.condemnation->requested_by.empty());
    return host && member.join_state == AgreedMember::JoinState::joined &&
           !truth_.is_in_quorum(*host) && !is_accounted_for &&
           !truth_.is_goodbye_remembered(*host) && !truth_.is_in_maintenance(member) &&
           !truth_.is_reported_off(world_, member);
}

std::ptrdiff_t OutageCauses::fences_lately(std::uint64_t but_for) const {
    return std::ranges::count_if(fences_, [&](const auto& fence) {
        return fence.first != but_for && world_.now() - fence.second <= state_.storm.window;
    });
}

/// `inquest release` ends a hold, so it is a person's turn while its reason is true.
bool OutageCauses::is_rightly_held(const AgreedMember& member) const {
    if (!member.condemnation || member.condemnation->hold_lifted) return false;
    if (truth_.is_reported_off(world_, member)) return false;
    if (fences_lately(member.condemnation->index) >= state_.storm.limit) return true;
    if (member.condemnation->hold == Hold::none) return false;
    std::size_t missing = 1;
    for (const AgreedMember& other : state_.members) {
        if (other.id == member.id || !is_missing(other)) continue;
        if (!member.fence.fate.empty() && other.fence.fate == member.fence.fate) return true;
        ++missing;
    }
    return missing > state_.storm.limit;
}

// ---- The bound ----------------------------------------------------------------------------------

OutageCauses::LevelOutlook OutageCauses::outlook(const GuardedVm& vm, std::size_t owner,
                                                 const FenceLevel& level) const {
    const AgreedMember& member = *state_.member(vm.owner->member);
    LevelOutlook seen;
    std::vector<std::string> cut;
    if (member.condemnation && !member.condemnation->fenced_storages.empty())
        cut = world_.host(owner).guard()->hypervisor().cut();
    bool switches_power = false;
    for (const FenceMethod& part : level) {
        seen.needs_person = seen.needs_person || part.kind == FenceMethod::Kind::operator_confirmed;
        if (part.kind == FenceMethod::Kind::self_fencing) {
            seen.can_prove = seen.can_prove && has_trusted_watchdog(member);
            seen.own_reset = state_.timing.lease + state_.timing.watchdog + state_.timing.margin;
        }
        const FenceDevice* device = state_.device(part.device);
        if (device == nullptr) continue;
        switches_power = switches_power || device->proves == FenceProof::power;
        cut.insert(cut.end(), device->covers.begin(), device->covers.end());
        int working = 0;
        int failing = 0;
        for (std::size_t asker = 0; asker < world_.size(); ++asker) {
            if (asker == owner) continue;
            const bool works = device_works(world_, asker, owner, *device);
            const bool is_there = truth_.is_in_quorum(asker);
            working += works && is_there ? 1 : 0;
            // A member that is heard may be chosen, although it cannot follow the ledger.
            failing += (is_there ? !works : truth_.is_heard(world_, asker)) ? 1 : 0;
        }
        seen.can_prove = seen.can_prove && working > 0;
        seen.failing_askers += failing;
        seen.attempt = std::max(seen.attempt, failing > 0 ? device->timeout + answering_takes
                                                          : world_.fences().takes(owner) + 1s);
    }
    if (!has_device(level) || switches_power) return seen;
    const bool covers = member.enforcement == Enforcement::on &&
                        vm.drift.what == VmDrift::What::none && all_lie_on(cut, agreed_images(vm));
    seen.can_prove = seen.can_prove && covers;
    seen.is_covering_cut = covers && !seen.needs_person && !has_self_fencing(level);
    return seen;
}

/// Where the owner's watchdog alone is a proof. No hold delays it.
std::optional<Duration> OutageCauses::own_reset_time(const AgreedMember& member) const {
    const auto& levels = member.fence.levels;
    const bool is_enough = levels.empty() || std::ranges::any_of(levels, [](const auto& level) {
                               return level.size() == 1 && has_self_fencing(level);
                           });
    if (!is_enough || !has_trusted_watchdog(member)) return std::nullopt;
    return state_.timing.lease + state_.timing.watchdog + state_.timing.margin;
}

/// The levels in turn, and another round for each asker that may fail before one succeeds.
std::optional<Duration> OutageCauses::devices_time(const GuardedVm& vm, std::size_t owner,
                                                   Moment since) const {
    const AgreedMember& member = *state_.member(vm.owner->member);
    std::vector<LevelOutlook> levels;
    Duration round{};
    for (const FenceLevel& level : member.fence.levels) {
        if (!has_device(level)) continue;
        levels.push_back(outlook(vm, owner, level));
        round += std::max(levels.back().attempt, levels.back().own_reset);
    }
    const int attempts = member.condemnation ? member.condemnation->attempts : 0;
    const int rounds_done = attempts / std::max(static_cast<int>(levels.size()), 1);
    // An attempt from before `since` may still run into its timeout, and be followed by a pause.
    const Duration inherited =
        longest_timeout() + answering_takes + round + pause_after(rounds_done);
    std::optional<Duration> least;
    Duration so_far = member.fence.delay;
    const bool has_failing_cut = std::ranges::any_of(
        levels, [](const auto& one) { return one.is_covering_cut && one.failing_askers > 0; });
    if (const Duration spared = cold_start_time(owner, since); has_failing_cut && spared > 0s)
        so_far += spared + round + pause_after(rounds_done + 1);
    for (const LevelOutlook& level : levels) {
        so_far += std::max(level.attempt, level.own_reset);
        if (!level.can_prove || level.needs_person) continue;
        Duration all = so_far;
        for (int i = 1; i <= level.failing_askers; ++i) all += round + pause_after(i);
        if (attempts > 0 && world_.now() - since <= sample_interval) all += inherited;
        least = std::min(least.value_or(all), all);
    }
    return least;
}

/// A cut may fail only because the storage still boots. So a host that may boot with the others
/// keeps its power for three minutes.
Duration OutageCauses::cold_start_time(std::size_t owner, Moment since) const {
    Moment until = since;
    for (std::size_t host = 0; host < world_.size(); ++host) {
        const auto back = truth_.in_quorum_since(host);
        if (back && truth_.booted(host) + answering_takes > truth_.last_in_quorum(owner))
            until = std::max(until, *back + 3min);
    }
    return until - since;
}

/// An owner that has said goodbye is condemned only when its lease must be over.
Duration OutageCauses::detection_time(std::size_t owner, Moment since) const {
    const Timing& timing = state_.timing;
    const Duration guests_end = std::min<Duration>(timing.watchdog, 10s);
    Duration time = timing.condemn_after + timing.restart_grace;
    if (truth_.has_left(owner) || truth_.is_unheard_since_goodbye(owner))
        time += timing.lease + guests_end + answering_takes;
    else if (truth_.is_heard(world_, owner))
        time += deafness_borne(timing) + guests_end + answering_takes;
    Duration grace{};
    if (const Moment returned = truth_.others_returned(owner); returned != Moment{})
        grace = std::max(grace, returned + timing.boot_grace - since);
    for (std::size_t host = 0; host < world_.size(); ++host) {
        if (!truth_.is_in_quorum(host)) continue;
        grace = std::max(grace, truth_.daemon_started(host) + timing.boot_grace - since);
        if (truth_.booted(owner) <= since)
            grace = std::max(grace, truth_.first_beat_awaited(host, owner) - since);
    }
    return time + grace;
}

/// A node that an earlier order may still hit takes no VM until that order has expired.
Duration OutageCauses::open_orders_time() const {
    const bool is_any_open = std::ranges::any_of(state_.members, [&](const AgreedMember& member) {
        const auto host = world_.place(member.id);
        const bool is_target = member.condemnation && member.condemnation->attempt;
        return host && truth_.is_in_quorum(*host) &&
               (member.pending_fence || !member.unfencings.empty() || is_target);
    });
    return is_any_open ? longest_timeout() + 2 * answering_takes : Duration::zero();
}

/// A node checks its storage access once a minute, asks its device twice, and resumes its guests.
Duration OutageCauses::unfencing_time(const GuardedVm& vm) const {
    Duration longest{};
    for (std::size_t host = 0; host < world_.size(); ++host) {
        if (!truth_.is_in_quorum(host) || !needs_unfencing(vm, host)) continue;
        const bool is_cut = !world_.host(host).guard()->hypervisor().cut().empty();
        const Duration takes = std::min(world_.fences().takes(host), longest_timeout());
        longest = std::max(longest, (is_cut ? 70s : 0s) + 3 * takes);
    }
    return longest;
}

/// A migrated guest waits for a destination whose guard or hypervisor is away. A coordinator whose
/// daemon has started meanwhile counts from that start.
Duration OutageCauses::destination_time(const GuardedVm& vm, Moment since) const {
    const auto host = vm.last_migration && vm.last_migration->epoch == vm.epoch
                          ? world_.place(vm.last_migration->member)
                          : std::nullopt;
    if (!host || !truth_.is_in_quorum(*host)) return Duration::zero();
    const Guard& guard = *world_.host(*host).guard();
    const auto copy = guard.hypervisor().domains().find(vm.uuid);
    if (copy == guard.hypervisor().domains().end() || !is_active(copy->second.seen.run_state))
        return Duration::zero();
    const bool is_away =
        !guard.runs() || guard.hypervisor().is_blocked(world_.now()) || needs_unfencing(vm, *host);
    if (!is_away) return Duration::zero();
    return std::max(Duration::zero(), truth_.coordinator_started() - since) + destination_awaited;
}

/// The manual's delay of the next start, from the second failure on. A migration is no start.
Duration OutageCauses::restart_delay_time(const GuardedVm& vm) const {
    const std::size_t failures = std::min<std::size_t>(guests_.of(vm.uuid).restarts, 6);
    if (failures < 2) return Duration::zero();
    const auto host = vm.last_migration && vm.last_migration->epoch == vm.epoch
                          ? world_.place(vm.last_migration->member)
                          : std::nullopt;
    if (host && truth_.is_in_quorum(*host) &&
        world_.host(*host).guard()->hypervisor().active_domain(vm.uuid) != nullptr)
        return Duration::zero();
    return std::min<Duration>(30s * (1 << (failures - 2)), 5min);
}

Duration OutageCauses::priority_time(const GuardedVm& vm) const {
    return priority_holds_back *
           std::ranges::count_if(state_.vms.list, [&](const GuardedVm& other) {
               return other.settings.priority > vm.settings.priority &&
                      other.target_role == TargetRole::running &&
                      guests_.of(other.uuid).service.lack == Lack::execution;
           });
}

bool OutageCauses::has_long_had_a_host(const GuardedVm& vm) const {
    for (std::size_t host = 0; host < world_.size(); ++host) {
        if (!fits(vm, host)) continue;
        const Moment able =
            std::max(truth_.in_quorum_since(host).value(), guests_.of(vm.uuid).at[host].outage.end);
        if (world_.now() - able > last_node_awaited + starting_takes) return true;
    }
    return false;
}

/// A VM waits for a last node that may be booting, and lower priorities wait with it.
Duration OutageCauses::last_node_time(const GuardedVm& vm) const {
    const bool is_awaited = std::ranges::any_of(state_.vms.list, [&](const GuardedVm& other) {
        const GuestHistory::OfVm& guest = guests_.of(other.uuid);
        if ((other.uuid != vm.uuid && other.settings.priority <= vm.settings.priority) ||
            guest.service.host || !guest.home)
            return false;
        if (has_long_had_a_host(other)) return false;
        const Host& home = world_.host(*guest.home);
        const AgreedMember* member = state_.member(home.self());
        return member != nullptr && !member->condemnation &&
               (home.power() == Host::Power::off || truth_.booted(*guest.home) > guest.executed);
    });
    return is_awaited ? last_node_awaited : Duration::zero();
}

/// Two different orders count in the whole cluster, and all else only among the guests that run on
/// one node, or that come from it.
bool OutageCauses::comes_earlier(const GuardedVm& other, const GuardedVm& vm) const {
    const GuestHistory::OfVm& first = guests_.of(other.uuid);
    const GuestHistory::OfVm& second = guests_.of(vm.uuid);
    const bool share_a_node = first.home == second.home || (first.service.host && second.home &&
                                                            first.former_home == second.home);
    if (other.settings.priority < vm.settings.priority) return false;
    if (first.startup.order == second.startup.order)
        return share_a_node && first.startup.up_seconds > 0 && other.uuid < vm.uuid;
    return guests_.has_lower_order(other.uuid, vm.uuid) &&
           (share_a_node || second.startup.order != no_start_order);
}

/// Proxmox VE starts the earlier VMs first, and waits for the `up` of each.
Duration OutageCauses::turn_time(const GuardedVm& vm) const {
    Duration ups{}, wait{};
    for (const GuardedVm& other : state_.vms.list) {
        const GuestHistory::OfVm& guest = guests_.of(other.uuid);
        const Duration up = guest.startup.up_seconds * 1s;
        // The VM also waits behind an earlier one that waits for its own turn.
        const auto is_between = [&](const GuardedVm& next) {
            return next.target_role == TargetRole::running && !guests_.of(next.uuid).service.host &&
                   comes_earlier(other, next) && comes_earlier(next, vm);
        };
        if (other.target_role != TargetRole::running ||
            (!comes_earlier(other, vm) && std::ranges::none_of(state_.vms.list, is_between)))
            continue;
        if (!guest.service.host) wait = lower_orders_awaited;
        if (!guest.service.host || world_.now() - guest.booted < up) ups += up + answering_takes;
    }
    return ups + wait;
}

Duration OutageCauses::longest_timeout() const {
    Duration longest{};
    for (const FenceDevice& device : state_.devices) longest = std::max(longest, device.timeout);
    return longest;
}

Duration OutageCauses::bound(const GuardedVm& vm, Moment since) const {
    const Duration starting = starting_takes + open_orders_time() + unfencing_time(vm) +
                              priority_time(vm) + turn_time(vm) + author_time(vm, since);
    const auto owner = owner_of(world_, state_, vm);
    if (!owner)
        return starting + destination_time(vm, since) + restart_delay_time(vm) + last_node_time(vm);
    const AgreedMember& member = *state_.member(vm.owner->member);
    if (truth_.is_in_quorum(*owner) && !member.condemnation)
        return remedy_time(vm, *owner, since) + starting;
    return detection_time(*owner, since) + proof_time(vm, *owner, since) + starting;
}

Duration OutageCauses::proof_time(const GuardedVm& vm, std::size_t owner, Moment since) const {
    const AgreedMember& member = *state_.member(vm.owner->member);
    const auto own = own_reset_time(member);
    const auto devices = is_rightly_held(member) ? std::nullopt : devices_time(vm, owner, since);
    return own && devices ? std::min(*own, *devices)
                          : own.value_or(devices.value_or(Duration::zero()));
}

}  // namespace inquest::sim
