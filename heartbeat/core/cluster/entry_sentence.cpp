#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/contradiction_text.hpp"
#include "heartbeat/core/cluster/cut_off_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/stored_settings.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

namespace inquest {
namespace {

/// Names the devices that have reported a node as off which is heard now.
std::string false_reports(const AgreedMember* heard) {
    std::string text;
    if (heard == nullptr || !heard->condemnation) return text;
    for (const FenceAttempt* attempt : attempts_of(*heard->condemnation)) {
        // One of two power supplies may truly be off.
        if (has_failed(*attempt)) continue;
        for (const FenceTask& task : attempt->tasks) {
            if (task.method.kind == FenceMethod::Kind::device && task.proves == FenceProof::power &&
                task.result == FenceStatus::done)
                text += fmt::format("; {} reported it as off, so check that device",
                                    task.method.device);
        }
    }
    return text;
}

/// Whom an id means, before the entry changed anything.
class Teller {
 public:
    explicit Teller(const ClusterState& before) : before_(before) {}

    std::string operator()(const Founded& founded) const {
        return fmt::format("founded the cluster {}", founded.name);
    }
    std::string operator()(const PathSet& set) const {
        return fmt::format("set path {} (fate {}, port {}{})", set.settings.name, set.settings.fate,
                           set.settings.port, set.settings.admin == Switched::off ? ", off" : "");
    }
    std::string operator()(const TimingSet& set) const {
        return fmt::format(
            "set timings: beat_interval {}, path_limit {}, condemn_after {}, "
            "boot_grace {}, lease {}, restart_grace {}, watchdog {}, margin {}, "
            "pulse_limit {}",
            text(set.timing.beat_interval), text(set.timing.path_limit),
            text(set.timing.condemn_after), text(set.timing.boot_grace), text(set.timing.lease),
            text(set.timing.restart_grace), text(set.timing.watchdog), text(set.timing.margin),
            text(set.timing.pulse_limit));
    }
    std::string operator()(const Invited& invited) const {
        return fmt::format("invited {} as member {}", invited.member.name, invited.member.id.value);
    }
    std::string operator()(const TokenUsed& used) const {
        return fmt::format("{} has used its token", name(used.member));
    }
    std::string operator()(const Joined& joined) const {
        return fmt::format("{} joined", name(joined.member));
    }
    std::string operator()(const VoteSet& set) const {
        return fmt::format("{} {}", name(set.member),
                           set.votes == Vote::yes ? "became a voter" : "is no longer a voter");
    }
    std::string operator()(const Removed& removed) const {
        return fmt::format("removed {}", name(removed.member));
    }
    std::string operator()(const KeyAdded& added) const {
        return fmt::format("added cluster key {}", added.key.number.value);
    }
    std::string operator()(const KeyTakesOver& taking) const {
        return fmt::format("cluster key {} is now active", taking.number.value);
    }
    std::string operator()(const ArmedSet& set) const {
        return set.armed == Armed::yes ? "armed" : "disarmed";
    }
    std::string operator()(const MaintenanceSet& set) const {
        return fmt::format("maintenance of {} {}{}", name(set.member),
                           set.maintenance == Maintenance::on ? "started" : "ended",
                           set.keeps_vms ? ", with its VMs left there" : "");
    }
    std::string operator()(const IncarnationBegun& begun) const {
        const AgreedMember* member = before_.member(begun.member);
        const bool condemned = member != nullptr && member->condemnation;
        return fmt::format("{} began incarnation {}{}", name(begun.member), begun.incarnation.value,
                           condemned ? ", which proves that the condemned one has ended" : "");
    }
    std::string operator()(const AddressSet& set) const {
        const std::size_t path = set.address.path.value;
        return fmt::format(
            "{} has the address {} on {}", name(set.member), set.address.address,
            path < before_.paths.size() ? before_.paths[path].name : "an unknown path");
    }
    std::string operator()(const Reinvited& reinvited) const {
        return fmt::format("invited {} again", name(reinvited.member));
    }
    std::string operator()(const Recovered& recovered) const {
        return fmt::format("began generation {} with {} alone, confirmed by {}",
                           recovered.generation, name(recovered.survivor), recovered.user);
    }

    std::string operator()(const Condemned& condemned) const {
        if (condemned.is_confirmed_off)
            return (*this)(ConfirmedOff{.member = condemned.member, .user = condemned.user});
        if (condemned.cause == Cause::lost_storage)
            return fmt::format(
                "condemned {}, incarnation {}: it has lost its storage, and cannot {}",
                name(condemned.member), condemned.incarnation.value,
                condemned.user.empty() ? "release its VMs" : "end the writes of its VMs");
        if (!condemned.user.empty())
            return fmt::format("condemned {}, incarnation {}: {} requested fencing",
                               name(condemned.member), condemned.incarnation.value, condemned.user);
        std::vector<std::string> testifiers;
        for (const MemberId witness : condemned.testifiers) testifiers.push_back(name(witness));
        return fmt::format("condemned {}, incarnation {}: {} for {}, reported by {}{}{}",
                           name(condemned.member), condemned.incarnation.value,
                           condemned.cause == Cause::no_lease ? "owns VMs and was granted no lease"
                                                              : "silent on every path",
                           format_duration(condemned.silence), listing(testifiers),
                           condemned.cause == Cause::power_off ? "; its fence devices report it off"
                           : condemned.cause == Cause::panic ? "; its kernel has announced a panic"
                                                             : "",
                           why_held(condemned.hold));
    }
    std::string operator()(const Acquitted& acquitted) const {
        const AgreedMember* member = before_.member(acquitted.member);
        const bool was_for_storage = member != nullptr && member->condemnation &&
                                     member->condemnation->cause == Cause::lost_storage;
        return fmt::format(
            "acquitted {}: {}{}", name(acquitted.member),
            was_for_storage ? "its fence for lost storage has ended" : "it is reachable again",
            false_reports(member));
    }
    std::string operator()(const ConfirmedOff& confirmed) const {
        return fmt::format("{} is off, confirmed by {}", name(confirmed.member), confirmed.user);
    }
    std::string operator()(const ConfirmationRevoked& withdrawn) const {
        return fmt::format("{} revoked the confirmation that {} is off", withdrawn.user,
                           name(withdrawn.member));
    }
    std::string operator()(const HoldLifted& lifted) const {
        if (lifted.reason == HoldLifted::Reason::storm_over)
            return fmt::format(
                "fencing of {} resumes: no other node was fenced within fence.window",
                name(lifted.member));
        return fmt::format("released the condemnation of {} from its hold", name(lifted.member));
    }
    std::string operator()(const HoldSet& set) const {
        const AgreedMember* target = before_.member(set.member);
        if (set.hold == Hold::none && target != nullptr && may_resume_fencing(before_, *target))
            return fmt::format(
                "fencing of {} resumes: it has moved a VM to a storage that the cut does not cover",
                target->name);
        if (set.hold == Hold::none)
            return fmt::format("fencing of {} resumes: the cause of the hold has ended",
                               name(set.member));
        return fmt::format("rechecked the condemnation of {}{}", name(set.member),
                           why_held(set.hold));
    }
    std::string operator()(const EnforcementSet& set) const {
        const char* what = set.enforcement == Enforcement::on    ? "enforces its lease again"
                           : set.enforcement == Enforcement::off ? "has stopped enforcing its lease"
                                                                 : "will stop enforcing its lease";
        return fmt::format("{} {}", name(set.member), what);
    }
    std::string operator()(const PowerReported& seen) const {
        return fmt::format("{} reports {} {}", seen.device.name, name(seen.member),
                           seen.is_on ? "on" : "off, although it is heard");
    }
    std::string operator()(const ShutdownSet& set) const {
        return name(set.member) + (set.shuts_down ? " shuts down" : " has not shut down");
    }
    std::string operator()(const HardwareReported& seen) const {
        return fmt::format("{} has identified its hardware", name(seen.member));
    }
    std::string operator()(const DevicesContradicted& entry) const {
        std::string text =
            fmt::format("{} is no longer fenced by {}", name(entry.member), listing(entry.devices));
        ClusterState changed = before_;
        if (contradict(changed, entry) != EntryRefusal::none) return text;
        const AgreedMember& member = *changed.member(entry.member);
        const Contradiction* known = contradiction_of(member, entry.devices.front());
        if (known == nullptr) return text;
        const std::string disks = disks_to_check(changed, *known);
        return text + ": " + contradiction_cause(member, *known) +
               (disks.empty() ? "" : "; " + disks);
    }
    std::string operator()(const PowerOffChecked& checked) const {
        return power_off_sentence(before_, checked, name(checked.member));
    }
    std::string operator()(const DevicesConfirmed& confirmed) const {
        return fmt::format("{} vouches for the power devices of {}", confirmed.user,
                           name(confirmed.member));
    }
    std::string operator()(const ContradictionEnded& ended) const {
        const AgreedMember* member = before_.member(ended.member);
        const Contradiction* known =
            member == nullptr ? nullptr : contradiction_of(*member, ended.device);
        if (known != nullptr && !known->is_repaired && !known->silenced.empty())
            return fmt::format("{} counts again for {}: the node that fell silent is heard",
                               ended.device, member->name);
        return fmt::format("{} reports {} on, and counts again", ended.device, name(ended.member));
    }
    std::string operator()(const RemovedMachineOff& off) const {
        const Tombstone* gone = before_.tombstone(off.member);
        const std::string proof = off.receipt == Receipt::power_off ? "its fence devices report off"
                                  : off.user.empty() ? "its lease and its watchdog have run out"
                                                     : off.user + " has seen it off";
        return fmt::format("the removed machine {} runs no VM: {}",
                           gone == nullptr ? name(off.member) : gone->name, proof);
    }
    std::string operator()(const SelfFencingSet& set) const {
        return fmt::format(
            "{} has registered its {} watchdog, which needs up to {} for a reset{}",
            name(set.member), word(set.watchdog.kind), format_duration(set.watchdog.reset_within),
            set.watchdog.trusted == Trusted::yes ? "" : " and is not trusted as a proof");
    }
    std::string operator()(const SelfFenceElapsed& elapsed) const {
        return fmt::format(
            "{} has self-fenced: not renewed for {}, its lease and its watchdog have run out",
            name(elapsed.member), format_duration(elapsed.waited));
    }
    std::string operator()(const NoVmsDeclared& declared) const {
        return fmt::format("{} reports that it runs no VMs", name(declared.member));
    }
    std::string operator()(const FenceDeviceSet& set) const {
        return fmt::format("set fence device {} ({})", set.device.name, set.device.agent);
    }
    std::string operator()(const FenceDeviceDropped& dropped) const {
        return fmt::format("dropped fence device {}", dropped.name);
    }
    std::string operator()(const FencePlanSet& set) const {
        const Duration dump = set.plan.panic_delay;
        return fmt::format("set fencing levels of {} to {}{}", name(set.member), describe(set.plan),
                           dump == Duration::zero() ? "" : ", with a panic_delay of " + text(dump));
    }
    std::string operator()(const FenceRateLimitSet& set) const {
        return fmt::format("set the fencing limit to {} node{} within {}", set.storm.limit,
                           set.storm.limit == 1 ? "" : "s", text(set.storm.window));
    }
    std::string operator()(const FenceBegun& begun) const {
        return fmt::format("attempt {} to switch {} off begins: {}{}", begun.number,
                           name(begun.member), asked_by(begun),
                           begun.keeps_others ? "; earlier orders go on" : "");
    }
    std::string operator()(const FenceResultRecorded& answered) const {
        const std::string device = device_of(answered);
        const FenceDevice* known = before_.device(device);
        if (answered.result == FenceStatus::done && known != nullptr &&
            known->proves == FenceProof::storage)
            return fmt::format("{} has cut {} off from its storage, confirmed by {}", device,
                               name(answered.member), name(answered.by));
        if (answered.result == FenceStatus::done)
            return fmt::format("{} has switched {} off, confirmed by {}", device,
                               name(answered.member), name(answered.by));
        return fmt::format("{} failed to fence {} (run by {}): {}", device, name(answered.member),
                           name(answered.by), answered.why);
    }
    std::string operator()(const DefinitionPart& part) const {
        return fmt::format("took bytes {} to {} of the {} of a VM's XML", part.offset,
                           part.offset + part.text.size(), part.whole.bytes());
    }
    std::string operator()(const VmGuarded& guarded) const {
        const bool is_new = before_.vms.vm(guarded.uuid) == nullptr;
        if (!is_new && !guarded.keeps_definition && name(guarded.uuid) != guarded.name)
            return fmt::format("{} is renamed to {}", name(guarded.uuid), guarded.name);
        if (guarded.running && (is_new || !is_owned(before_, *before_.vms.vm(guarded.uuid))))
            return fmt::format("{} is now guarded, running on {}", guarded.name,
                               name(guarded.running->member));
        return is_new ? fmt::format("{} is now guarded, stopped", guarded.name)
                      : fmt::format("updated the settings of {}", guarded.name);
    }
    std::string operator()(const VmUnguarded& unguarded) const {
        return fmt::format(
            "{} is no longer guarded{}", name(unguarded.uuid),
            unguarded.keep_node == no_member_id
                ? ""
                : fmt::format("; {} keeps its definition", name(unguarded.keep_node)));
    }
    std::string operator()(const VmUnguardDone& body) const {
        for (const UnguardedVm& vm : before_.vms.unguarded) {
            if (vm.index != body.unguarded) continue;
            return vm.keep_node == body.member
                       ? fmt::format("{} has handed {} back to its hypervisor", name(body.member),
                                     vm.name)
                       : fmt::format("{} has no definition of {} left", name(body.member), vm.name);
        }
        return fmt::format("{} reports on a VM that is not guarded", name(body.member));
    }
    std::string operator()(const NoChange&) const { return "a request changes nothing"; }
    std::string operator()(const UnfencingBegun& begun) const {
        return fmt::format("{} orders {} to restore its storage access", name(begun.member),
                           begun.device);
    }
    std::string operator()(const OrderEnded& ended) const {
        if (ended.waited != Duration::zero())
            return fmt::format("an order to a fence device of {} has expired", name(ended.member));
        return fmt::format("the order to restore the storage access of {} has succeeded",
                           name(ended.member));
    }
    std::string operator()(const ClusterTargetSet& request) const {
        return request.target_role == TargetRole::stopped
                   ? "all VMs are requested to stop with the cluster"
                   : "the VMs that were stopped with the cluster are requested to run";
    }
    std::string operator()(const VmTargetSet& request) const {
        if (request.target_role == TargetRole::stopped)
            return fmt::format("{} is requested to stop", name(request.uuid));
        const GuardedVm* vm = before_.vms.vm(request.uuid);
        if (vm != nullptr && is_move_under_way(before_, *vm) &&
            request.destination != vm->destination)
            return fmt::format("the move of {} to {} is cancelled", vm->name,
                               name(vm->destination));
        return fmt::format(
            "{} is requested to run{}{}", name(request.uuid),
            request.destination == no_member_id ? "" : " on " + name(request.destination),
            request.discards_memory ? lost_memory(request.uuid, request.destination) : "");
    }
    std::string operator()(const VmAssigned& given) const {
        return fmt::format("{} belongs to {}, epoch {}{}{}{}", name(given.uuid), name(given.member),
                           given.epoch, given.is_early ? "; a VM of its --after is not up" : "",
                           given.is_claim ? ", for a backup or a guest that runs there" : "",
                           lost_memory(given.uuid, given.member));
    }
    std::string operator()(const VmReleased& released) const {
        if (released.migrated_to != no_member_id)
            return fmt::format("{} migrated from {} to {}", name(released.uuid),
                               name(released.member), name(released.migrated_to));
        return fmt::format("{} has released {}: {}", name(released.member), name(released.uuid),
                           released.how.empty() ? "it no longer runs there" : released.how);
    }
    std::string operator()(const VmFailed& failed) const {
        return fmt::format("{} {} on {}{}", name(failed.uuid), predicate(failed.what),
                           name(failed.member), failed.why.empty() ? "" : ": " + failed.why);
    }
    std::string operator()(const VmMoveFailed& failed) const {
        return fmt::format("{} stays on {}: {}", name(failed.uuid), name(failed.member),
                           failed.why);
    }
    std::string operator()(const VmHandover& body) const {
        const std::string vm = name(body.uuid), node = name(body.member);
        if (body.step == HandoverStep::recall) return fmt::format("{} has not left {}", vm, node);
        if (body.step == HandoverStep::release)
            return fmt::format("{} has no copy of {} left", node, vm);
        const GuardedVm* known = before_.vms.vm(body.uuid);
        return fmt::format("{} is migrating from {} to {}{}", vm, node,
                           name(known == nullptr ? no_member_id : known->destination),
                           body.task.empty() ? "" : ": " + body.task);
    }
    std::string operator()(const OvercommitSet& set) const {
        return fmt::format("placement may overcommit a host's memory by {} %", set.percent);
    }
    std::string operator()(const RecoveryPolicySet& set) const {
        const RecoveryPolicy& policy = set.policy;
        std::string paths;
        if (!policy.migration_path.empty()) paths = ", migration_path " + policy.migration_path;
        for (const std::string& path : policy.migration_exclude)
            paths += ", migration_exclude " + path;
        for (const std::string& path : policy.detour_over) paths += ", detour_over " + path;
        return fmt::format(
            "set the recovery policy: on_storage_loss {}, storage_timeout {}, fence_unguarded {}, "
            "on_network_loss {}, probe_vlans {}, power_on {}{}{}",
            word(policy.on_storage_loss), text(policy.storage_timeout), policy.fence_unguarded,
            word(policy.on_network_loss), policy.probe_vlans, policy.power_on,
            policy.mend_bonds ? ", mend_bonds true" : "", paths);
    }
    std::string operator()(const VmMoveOrdered& ordered) const {
        return fmt::format("{} is to move from {} to {}: {}{}", name(ordered.uuid),
                           name(ordered.move.from), name(ordered.move.to),
                           reason_of(ordered.move.cause),
                           ordered.may_restart ? "; it restarts if it cannot migrate" : "");
    }
    std::string operator()(const PowerOnSet& set) const {
        const std::string host = name(set.member), by = name(set.step.by);
        switch (set.step.stage) {
            case PowerOn::Stage::requested:
                return fmt::format("{} requested to power {} on", set.step.user, host);
            case PowerOn::Stage::ordered: return fmt::format("{} powers {} on", by, host);
            case PowerOn::Stage::done: return fmt::format("{} is on, confirmed by {}", host, by);
            case PowerOn::Stage::failed: break;
        }
        return fmt::format("{} failed to power {} on: {}", by, host, set.step.why);
    }
    std::string operator()(const NotifyTarget& target) const {
        return fmt::format("{} notification target {}", target.settings.empty() ? "dropped" : "set",
                           target.name);
    }
    std::string operator()(const FindingMuted& mute) const {
        return fmt::format("{} {} the finding {}{}", mute.user,
                           mute.length_seconds == 0 ? "unmuted" : "muted", mute.code,
                           mute.subject.empty() ? "" : " of " + mute.subject);
    }
    std::string operator()(const Notified& sent) const {
        return fmt::format("sent a message to the target {}", sent.target);
    }
    std::string operator()(const LevelSet& set) const {
        std::string said =
            fmt::format("all members run {} or later; its features are enabled", set.version);
        ClusterState renewed = before_;
        for (const std::string& change : renew_settings(renewed, set.level)) said += "; " + change;
        return said;
    }
    std::string operator()(const VmRedefined& followed) const {
        if (!followed.name.empty())
            return fmt::format("{} is renamed to {}", name(followed.uuid), followed.name);
        return fmt::format("updated the definition of {} from {}", name(followed.uuid),
                           name(followed.member));
    }
    std::string operator()(const VmStartupChanged& change) const {
        const std::string setting = startup_text(change.startup);
        if (setting.empty()) return name(change.uuid) + " has no startup setting any more";
        return fmt::format("{} has the startup setting {}", name(change.uuid), setting);
    }
    std::string operator()(const VmProgressed& report) const {
        const std::optional<StartProgress>& progress = report.progress;
        if (!progress) return fmt::format("{} starts again", name(report.uuid));
        const Duration ran = std::chrono::seconds(progress->seconds);
        return fmt::format("{} {}{}", name(report.uuid),
                           ran == Duration::zero() ? "has started" : "has run for " + text(ran),
                           progress->is_healthy ? ", and has passed its health check" : "");
    }
    std::string operator()(const VmDrifted& drifted) const {
        switch (drifted.what) {
            case VmDrift::What::none:
                return fmt::format("other nodes can start {} again as it is", name(drifted.uuid));
            case VmDrift::What::changing:
                return fmt::format("{} changes its disks on {}: {}", name(drifted.uuid),
                                   name(drifted.member), drifted.about);
            case VmDrift::What::unreachable:
                return fmt::format("{} writes disks that only {} reaches: {}", name(drifted.uuid),
                                   name(drifted.member), drifted.about);
            case VmDrift::What::unwatched:
                return fmt::format("no guard watches the disks of {} on {}", name(drifted.uuid),
                                   name(drifted.member));
        }
        return "";
    }

 private:
    static std::string_view why_held(Hold hold) {
        switch (hold) {
            case Hold::none: return "";
            case Hold::too_many: return "; held, because other nodes are missing too";
            case Hold::same_fate:
                return "; held, because another node of its failure domain is missing too";
            case Hold::storm: return "; held, because fence.limit may be reached";
        }
        return "";
    }

    /// "bmc-n3 by n1 and pdu by n1".
    std::string asked_by(const FenceBegun& begun) const {
        const AgreedMember* member = before_.member(begun.member);
        std::vector<std::string> asked;
        std::size_t position = 0;
        if (member == nullptr || begun.fence_level >= member->fence.levels.size())
            return "no such level";
        for (const FenceMethod& part : member->fence.levels[begun.fence_level]) {
            if (part.kind == FenceMethod::Kind::device && position < begun.by.size())
                asked.push_back(part.device + " by " + name(begun.by[position++]));
            else
                asked.push_back(word(part));
        }
        return listing(asked);
    }

    std::string device_of(const FenceResultRecorded& answered) const {
        const FenceTask* task = find_task(before_, answered);
        return task == nullptr ? std::string("a device") : word(task->method);
    }

    std::string name(MemberId id) const {
        if (const AgreedMember* member = before_.member(id)) return member->name;
        return fmt::format("member {}", id.value);
    }

    std::string name(const VmUuid& uuid) const {
        const GuardedVm* vm = before_.vms.vm(uuid);
        return vm == nullptr ? std::string("an unguarded VM") : vm->name;
    }

    /// Empty unless the VM has saved memory that a start on `next` does not restore.
    std::string lost_memory(const VmUuid& uuid, MemberId next) const {
        const GuardedVm* vm = before_.vms.vm(uuid);
        if (vm == nullptr || !vm->saved_memory || memory_node(before_, *vm) == next) return "";
        return "; its saved memory on " + name(vm->saved_memory->member) + " is given up";
    }

    const ClusterState& before_;
};

}  // namespace

std::string sentence(const ClusterEntry& entry, const ClusterState& before) {
    return std::visit(Teller(before), entry.body);
}

}  // namespace inquest
