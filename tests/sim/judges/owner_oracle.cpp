#include "tests/sim/judges/owner_oracle.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

/// The condemnation that an entry proves to be over; 0: none.
std::uint64_t proven_by(const ClusterEntry& entry, const ClusterState& after) {
    if (const auto* said = std::get_if<PowerOffChecked>(&entry.body))
        return after.member(said->member)->condemnation->index;
    if (const auto* said = std::get_if<Condemned>(&entry.body))
        return said->is_confirmed_off ? after.index : 0;
    if (const auto* said = std::get_if<ConfirmedOff>(&entry.body)) return said->condemnation;
    if (const auto* said = std::get_if<SelfFenceElapsed>(&entry.body)) return said->condemnation;
    if (const auto* said = std::get_if<NoVmsDeclared>(&entry.body)) return said->condemnation;
    const auto* said = std::get_if<FenceResultRecorded>(&entry.body);
    return said != nullptr && said->result == FenceStatus::done ? said->condemnation : 0;
}

/// The member whose power-off an entry is about, if any.
MemberId power_off_target(const ClusterEntry& entry) {
    if (const auto* said = std::get_if<PowerOffChecked>(&entry.body)) return said->member;
    const auto* said = std::get_if<FenceResultRecorded>(&entry.body);
    return said != nullptr ? said->member : no_member_id;
}

/// The power devices whose "off" the ledger has let count.
std::vector<std::string> believed_devices(const Condemnation& condemnation) {
    std::vector<std::string> all;
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        for (const FenceTask& task : attempt->tasks) {
            if (attempt->check == PowerCheck::passed && task.result == FenceStatus::done &&
                task.method.kind == FenceMethod::Kind::device && task.proves == FenceProof::power)
                all.push_back(task.method.device);
        }
    }
    return all;
}

std::uint64_t voided_by(const ClusterEntry& entry) {
    if (const auto* said = std::get_if<Acquitted>(&entry.body)) return said->condemnation;
    const auto* said = std::get_if<ConfirmationRevoked>(&entry.body);
    return said != nullptr ? said->condemnation : 0;
}

/// Whose condemnation that is, where all that its proof takes is there.
const AgreedMember* proven(const ClusterState& state, std::uint64_t condemnation) {
    for (const AgreedMember& member : state.members) {
        if (member.condemnation && member.condemnation->index == condemnation)
            return member.condemnation->receipt == Receipt::none ? nullptr : &member;
    }
    return nullptr;
}

/// Does a machine still have power that a clone of this member has replaced?
bool has_former_machine(const World& world, MemberId member) {
    const auto& all = world.former_machines();
    return std::any_of(all.begin(), all.end(), [&](const FormerMachine& former) {
        return former.place == world.place(member) && world.now() < former.ends_at;
    });
}

bool is_same_boot(const std::optional<VmOwner>& one, const VmOwner& other) {
    return one && one->member == other.member && one->incarnation == other.incarnation;
}

/// Does the owner itself give it up?
bool is_given_up(const GuardedVm& vm, const ClusterEntry& entry) {
    if (const auto* said = std::get_if<VmReleased>(&entry.body))
        return said->uuid == vm.uuid && said->epoch == vm.epoch &&
               entry.asked_by == vm.owner->member && said->incarnation == vm.owner->incarnation;
    const auto* said = std::get_if<VmUnguarded>(&entry.body);
    return said != nullptr && said->uuid == vm.uuid && entry.asked_by == vm.owner->member;
}

}  // namespace

// ---- What truly runs ----------------------------------------------------------------------------

/// The machines that execute a VM or still have writes of it, without those that a cut keeps from
/// all of its agreed disks: such a guest has pivoted away from them, which the disk oracle judges.
Nodes OwnerOracle::writers(const World& world, const VmUuid& vm) const {
    Nodes where = world.executing(vm);
    for (std::size_t place = 0; place < world.size(); ++place) {
        const Guard* guard = world.host(place).guard();
        if (guard != nullptr && guard->hypervisor().has_late_writes(vm)) where.push_back(place);
    }
    std::erase_if(where, [&](std::size_t place) {
        const auto& cut = world.host(place).guard()->hypervisor().cut();
        return !cut.empty() &&
               all_lie_on(cut, images_of(state_.vms.vm(vm)->settings.definition.text()));
    });
    return where;
}

/// A guest also goes on after a pause, when its node wakes.
void OwnerOracle::woke(const World& world, std::size_t host) {
    const Guard* guard = world.host(host).guard();
    if (guard == nullptr) return;
    for (const VmUuid& guest : guard->hypervisor().guests()) {
        if (world.executing(guest).size() < 2) continue;
        const Nodes where = writers(world, guest);
        if (where.size() < 2) continue;
        broken(world, where, "one-owner",
               fmt::format("a VM runs on {} and on {}", host_name(world, where[0]),
                           host_name(world, where[1])));
    }
}

// ---- What is agreed -----------------------------------------------------------------------------

void OwnerOracle::heard(const World& world, std::size_t host, const BeatHeard& beat, Moment) {
    last_heard_[{host, beat.beat.sender}] = world.now();
}

/// A heartbeat that arrives after the coordinator has written the entry can change nothing.
void OwnerOracle::note_silence(const World& world, std::size_t host,
                               const ledger::Persist& persist) {
    if (!world.host(host).scribe().agreement().coordinates()) return;
    for (const ledger::Entry& appended : persist.appended) {
        const auto entry = wire::decode_entry(appended.bytes);
        const MemberId member = entry ? power_off_target(*entry) : no_member_id;
        if (member == no_member_id) continue;
        const bool is_itself = world.host(host).self() == member;
        silence_[member] = is_itself ? Duration{} : world.now() - last_heard_[{host, member}];
    }
}

/// The device lies about a silent node. If its "off" has also condemned the node, it is the node's
/// own BMC, which ignores its order, or the silence has lasted. Below level 5 any lie is believed.
bool OwnerOracle::is_lie_unavoidable(const World& world, const AgreedMember& member) const {
    if (state_.level < 5) return true;
    const std::size_t place = world.place(member.id).value();
    const auto silence = silence_.find(member.id);
    const std::vector<std::string> devices = believed_devices(*member.condemnation);
    const auto lies = [&](const std::string& device) { return world.fences().lies(place, device); };
    const auto is_identified = [&](const std::string& device) {
        return identified_.contains({member.condemnation->index, device});
    };
    const bool is_reason = member.condemnation->cause == Cause::power_off &&
                           !std::ranges::all_of(devices, is_identified);
    const Duration owed = is_reason ? state_.timing.condemn_after : state_.timing.path_limit;
    return silence != silence_.end() && silence->second >= owed * 9 / 10 &&
           std::ranges::any_of(devices, lies);
}

/// The world gives each machine an identity of its own.
void OwnerOracle::take_identity(const World& world, const FenceResultRecorded& answered) {
    const BmcIdentity own = world.fences().identity(world.place(answered.member).value());
    const std::pair key{answered.condemnation, find_task(state_, answered)->method.device};
    identified_.erase(key);
    if (own != BmcIdentity{} && answered.identity == own) identified_.insert(key);
}

/// Each entry as the first member tells of it.
void OwnerOracle::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    if (const auto* persist = std::get_if<ledger::Persist>(&action))
        note_silence(world, host, *persist);
    const auto* told = std::get_if<agreement::Applied>(&action);
    if (told == nullptr || world.vms() == 0) return;
    if (!state_.founded()) state_ = world.founded();
    if (told->index <= state_.index) return;
    const ClusterState before = state_;
    if (apply(state_, told->index, told->entry, {}) != EntryRefusal::none) return;
    take_proofs(world, before, told->entry);
    judge_owners(world, before, told->entry);
    // An acquittal may still end ownerships by the proofs that it voids. A cut outlives a person's
    // word.
    const std::uint64_t voided = voided_by(told->entry);
    if (voided == 0) return;
    const bool acquits = std::holds_alternative<Acquitted>(told->entry.body);
    std::erase_if(proofs_, [&](const Proof& proof) {
        return proof.condemnation == voided && (acquits || !proof.storages);
    });
}

void OwnerOracle::take_proofs(const World& world, const ClusterState& before,
                              const ClusterEntry& entry) {
    if (const auto* begun = std::get_if<IncarnationBegun>(&entry.body)) {
        const AgreedMember* member = before.member(begun->member);
        const bool is_same_machine =
            member->machine == MachineId{} || member->machine == begun->machine;
        if (!has_former_machine(world, begun->member)) std::erase(lied_about_, begun->member);
        // A new machine lifts the cut because a person says that the old one is off: with
        // `confirm-off`.
        const bool was_cut = member->condemnation && !member->condemnation->fenced_storages.empty();
        if (was_cut && !member->condemnation->user.empty() &&
            has_former_machine(world, begun->member))
            lied_about_.push_back(begun->member);
        // Also a boot that ended before it was agreed on.
        if (is_same_machine && member->boot_tag != begun->boot_tag)
            proofs_.push_back({begun->member, Incarnation(begun->incarnation.value - 1), 0});
    }
    if (const auto* answered = std::get_if<FenceResultRecorded>(&entry.body)) {
        take_identity(world, *answered);
        take_cut(world, *answered);
    }
    const std::uint64_t condemnation = proven_by(entry, state_);
    const AgreedMember* member = condemnation == 0 ? nullptr : proven(state_, condemnation);
    if (member == nullptr) return;
    if (member->condemnation->receipt == Receipt::storage_cut) return;
    // A result that comes after the receipt proves nothing more.
    const auto& stood = before.member(member->id)->condemnation;
    if (stood && stood->receipt == Receipt::power_off) return;
    proofs_.push_back({member->id, member->condemnation->incarnation, condemnation});
    const bool by_word = !member->condemnation->user.empty();
    const auto place = world.place(member->id);
    const bool by_device = power_off_target(entry) != no_member_id;
    const bool has_power = (place && world.host(*place).power() != Host::Power::off) ||
                           has_former_machine(world, member->id);
    if (has_power && (by_word || (by_device && is_lie_unavoidable(world, *member))))
        lied_about_.push_back(member->id);
}

void OwnerOracle::take_cut(const World& world, const FenceResultRecorded& answered) {
    const Condemnation& stands = *state_.member(answered.member)->condemnation;
    const FenceDevice& device = *state_.device(find_task(state_, answered)->method.device);
    if (answered.result != FenceStatus::done || device.proves != FenceProof::storage) return;
    std::vector<std::string> cut = device.covers;
    for (const Proof& proof : proofs_) {
        if (proof.condemnation != stands.index || !proof.storages) continue;
        cut = *proof.storages;
        cut.insert(cut.end(), device.covers.begin(), device.covers.end());
    }
    proofs_.push_back({answered.member, stands.incarnation, stands.index, std::move(cut)});
    if (world.fences().lies(world.place(answered.member).value(), device.name))
        lied_about_.push_back(answered.member);
}

void OwnerOracle::judge_owners(const World& world, const ClusterState& before,
                               const ClusterEntry& entry) {
    for (const GuardedVm& vm : before.vms.list) {
        const GuardedVm* now_is = state_.vms.vm(vm.uuid);
        if (vm.co_owner) judge_co_owner(world, vm, entry);
        if (now_is != nullptr && now_is->owner == vm.owner) continue;
        const bool is_over = !vm.owner || is_given_up(vm, entry) || is_proven(vm, *vm.owner) ||
                             (now_is != nullptr && is_same_boot(now_is->owner, *vm.owner));
        if (!is_over)
            broken(
                world, {}, "ownership-ends-by-proof",
                fmt::format("{} has lost its owner, and nothing has proven that it may", vm.name));
        if (now_is == nullptr || !now_is->owner) continue;
        Nodes where = writers(world, vm.uuid);
        const auto next = world.place(now_is->owner->member);
        // A hand-over leaves the VM to a node that has it already, with all its writes.
        const bool has_it = vm.co_owner || std::holds_alternative<VmHandover>(entry.body);
        if (next && (has_it || world.host(*next).executes(vm.uuid, world.now())))
            std::erase(where, *next);
        if (!where.empty())
            broken(world, where, "no-start-without-proof",
                   fmt::format("{} is given away while it runs on {}", vm.name,
                               host_name(world, where.front())));
    }
}

void OwnerOracle::judge_co_owner(const World& world, const GuardedVm& vm,
                                 const ClusterEntry& entry) {
    const VmOwner& boot = vm.co_owner->boot;
    const GuardedVm* after = state_.vms.vm(vm.uuid);
    if (after != nullptr &&
        (is_same_boot(after->owner, boot) || (after->co_owner && after->co_owner->boot == boot)))
        return;
    const auto* step = std::get_if<VmHandover>(&entry.body);
    const bool is_released = step != nullptr && step->uuid == vm.uuid &&
                             step->step == HandoverStep::release && entry.asked_by == boot.member;
    const Guard* guard =
        is_released ? world.host(world.place(boot.member).value()).guard() : nullptr;
    if (is_released ? guard->hypervisor().active_domain(vm.uuid) != nullptr : !is_proven(vm, boot))
        broken(world, {}, "ownership-ends-by-proof",
               fmt::format("{} has lost its co-owner, which may still have a copy", vm.name));
}

bool OwnerOracle::is_proven(const GuardedVm& vm, const VmOwner& owner) const {
    return std::any_of(proofs_.begin(), proofs_.end(), [&](const Proof& proof) {
        if (proof.member != owner.member) return false;
        if (proof.storages &&
            !all_lie_on(*proof.storages, images_of(vm.settings.definition.text())))
            return false;
        return proof.condemnation == 0 ? owner.incarnation <= proof.incarnation
                                       : owner.incarnation == proof.incarnation;
    });
}

bool OwnerOracle::is_lied_about(const World& world, const Nodes& places) const {
    return std::any_of(places.begin(), places.end(), [&](std::size_t place) {
        return std::find(lied_about_.begin(), lied_about_.end(), world.host(place).self()) !=
               lied_about_.end();
    });
}

void OwnerOracle::broken(const World& world, const Nodes& places, std::string rule,
                         std::string what) {
    std::vector<Violation>& all = is_lied_about(world, places) ? breaches_ : violations_;
    const bool told = std::any_of(all.begin(), all.end(),
                                  [&](const Violation& each) { return each.rule == rule; });
    if (!told) all.push_back({world.now(), std::move(rule), std::move(what)});
}

}  // namespace inquest::sim
