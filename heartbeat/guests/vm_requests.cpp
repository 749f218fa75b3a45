#include "heartbeat/guests/vm_requests.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/saved_memory.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/guests/agreed_claims.hpp"
#include "heartbeat/placement/start_order.hpp"
#include "heartbeat/vm_options/patch.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/back_end.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace inquest::guests {
namespace {

tl::unexpected<wire::ErrorMessage> refused(std::string why, std::string remedy) {
    return tl::unexpected(
        wire::ErrorMessage{"the request is refused", std::move(why), std::move(remedy)});
}

tl::unexpected<wire::ErrorMessage> no_vm(const std::string& name) {
    return refused("no VM of the name " + name + " is guarded", "see `inquest vm list`");
}

tl::expected<MemberId, wire::ErrorMessage> member_of(const ClusterState& state,
                                                     const std::string& name) {
    if (const AgreedMember* member = state.member(std::string_view(name))) return member->id;
    return refused("there is no node " + name, "see `inquest status` for their names");
}

std::string other_node(const ClusterState& state, MemberId id) {
    const AgreedMember* member = state.member(id);
    return member == nullptr ? "another node" : member->name;
}

/// Compares names; the guard and the ledger's rules compare identities.
std::optional<wire::ErrorMessage> shared_disk(const ClusterState& state, const VmUuid& uuid,
                                              std::string_view definition) {
    const auto taken = domain::collision(agreed_claims(state.vms), wire::uuid_text(uuid),
                                         domain::back_end_of(definition).disks_of(definition),
                                         [](const domain::Source&) { return domain::Identity{}; });
    if (!taken) return std::nullopt;
    return refused(to_text(*taken), domain::collision_remedy).value();
}

/// The settings that the user chooses. `known`: the VM, if it is guarded already.
tl::expected<VmSettings, wire::ErrorMessage> options_of(const wire::VmGuardChange& change,
                                                        const ClusterState& state,
                                                        const GuardedVm* known) {
    auto settings = vm_options::patched(state, known, change.patch);
    if (!settings) return refused(flag_sentence(settings.error()), settings.error().remedy);
    // The disks belong to the definition, so an entry that keeps it does not carry them.
    settings->disks.clear();
    settings->evidence.clear();
    if (known == nullptr || !change.patch.contains("after")) return std::move(*settings);
    std::vector<std::string> cycle;
    for (const GuardedVm* vm :
         placement::order_cycle(state, *known, service_options(*settings).after))
        cycle.push_back(vm->name);
    if (cycle.empty()) return std::move(*settings);
    return refused("--after makes a cycle (" + join(cycle, " after ") + ")",
                   "remove one of these with `--after none`");
}

/// True if the owner has reported a definition that may be newer than the one the command found.
bool is_redefined_since(const wire::VmGuardChange& change, const ClusterState& state,
                        const GuardedVm& vm) {
    return !change.seen_definition.empty() && vm.name == change.vm && is_owned(state, vm) &&
           change.seen_definition != fmt::format("{:016x}", vm.settings.definition.digest());
}

struct PossibleWriter {
    std::string name;
    bool is_removed = false;
};

/// A machine that is only cut from some storages, and may have moved the VM to another before that.
/// `vm` is null if it is not guarded; unconfirmed_stop() then asks the members.
std::optional<PossibleWriter> possible_writer(const ClusterState& state, const GuardedVm* vm,
                                              const std::vector<AgreedDisk>& disks) {
    const auto has_new_storage_beyond = [&](const std::vector<std::uint64_t>& cut) {
        return std::ranges::any_of(disks, [&](const AgreedDisk& disk) {
            const bool is_agreed =
                vm != nullptr &&
                std::ranges::count(vm->settings.disks, disk.storage, &AgreedDisk::storage) > 0;
            return !is_agreed && std::ranges::count(cut, disk.storage) == 0;
        });
    };
    for (const AgreedMember& member : state.members) {
        if (vm != nullptr && is_only_cut_off(state, member) &&
            !has_fenced_itself(*member.condemnation) &&
            has_new_storage_beyond(member.condemnation->fenced_storages))
            return PossibleWriter{member.name, false};
    }
    for (const RemovedMachine& machine : state.removed_machines) {
        std::vector<std::uint64_t> cut;
        for (const FenceDevice& device : machine.cuts) {
            for (const std::string& storage : device.covers) cut.push_back(digest_of(storage));
        }
        if (!is_excluded_by_recovery(state, machine) && has_new_storage_beyond(cut))
            return PossibleWriter{machine.name, true};
    }
    return std::nullopt;
}

ProposedEntry next_entry(std::variant<DefinitionPart, VmGuarded> next) {
    if (auto* part = std::get_if<DefinitionPart>(&next)) return {std::move(*part), true};
    return {std::get<VmGuarded>(std::move(next)), false};
}

VmAnswer change_options(const wire::VmGuardChange& change, const ClusterState& state) {
    const GuardedVm* vm = state.vms.vm(std::string_view(change.vm));
    if (vm == nullptr) return no_vm(change.vm);
    auto settings = options_of(change, state, vm);
    if (!settings) return tl::unexpected(settings.error());
    return next_entry(next_to_guard(state.vms, {.uuid = vm->uuid,
                                                .name = vm->name,
                                                .settings = std::move(*settings),
                                                .keeps_definition = true,
                                                .based_on = settings_digest(vm)}));
}

/// The node where the VM runs or has its newest disks; else this one, unless it is a witness.
MemberId default_keep_node(const ClusterState& state, const GuardedVm& vm, MemberId self) {
    if (is_owned(state, vm)) return vm.owner->member;
    if (const MemberId saved_on = memory_node(state, vm); saved_on != no_member_id) return saved_on;
    if (vm.drift.what != VmDrift::What::none && state.member(vm.drift.member) != nullptr)
        return vm.drift.member;
    const std::vector<MemberId>& allowed = vm.settings.allowed;
    const auto is_host = [&](MemberId id) {
        const AgreedMember* member = state.member(id);
        return member != nullptr && member->role != Role::witness &&
               member->join_state == AgreedMember::JoinState::joined;
    };
    const auto is_allowed = [&](MemberId id) {
        return allowed.empty() || std::binary_search(allowed.begin(), allowed.end(), id);
    };
    if (is_host(self) && is_allowed(self)) return self;
    MemberId any = no_member_id;
    for (const AgreedMember& member : state.members) {
        if (is_host(member.id) && is_allowed(member.id)) return member.id;
        if (is_host(member.id) && any == no_member_id) any = member.id;
    }
    return any;
}

/// Returns `no_member_id` on Proxmox VE, whose nodes share one definition.
tl::expected<MemberId, wire::ErrorMessage> keep_node_of(const wire::VmUnguardChange& change,
                                                        const ClusterState& state,
                                                        const GuardedVm& vm, MemberId self) {
    const bool has_copies = domain::back_end_of(vm.settings.definition.text()).defines_on_each_node;
    if (change.keep_node.empty())
        return has_copies ? default_keep_node(state, vm, self) : no_member_id;
    if (!has_copies)
        return refused("--keep-on applies only to libvirt, where each node has its own definition",
                       "leave the option out");
    const auto named = member_of(state, change.keep_node);
    const bool is_lost = named && state.member(*named)->condemnation && vm.drift.member != *named;
    if (is_lost)
        return refused(change.keep_node + " is condemned, and cannot define the VM",
                       "name another node, or wait until that one is back");
    if (named && is_owned(state, vm) && vm.owner->member != *named)
        return refused(fmt::format("{} runs on {}", vm.name, other_node(state, vm.owner->member)),
                       fmt::format("move it first: `inquest vm move {} {}`", shell_name(vm.name),
                                   change.keep_node));
    return named;
}

}  // namespace

VmAnswer entry_for(const wire::VmGuardChange& change, const ClusterState& state,
                   const ThisBoot& here, const wire::VmLookupResult* found,
                   const VmDefinition& digested) {
    if (change.keeps_definition) return change_options(change, state);
    if (found == nullptr || !found->problems.empty() || found->uuid == VmUuid{})
        return refused(
            "this node's guard has not shown " + change.vm + " as one that can be guarded",
            "give the command again");
    const GuardedVm* known = state.vms.vm(found->uuid);
    if (known != nullptr && is_redefined_since(change, state, *known))
        return change_options(change, state);
    const bool is_owned_elsewhere =
        known != nullptr && is_owned(state, *known) && known->owner->member != here.self;
    if (is_owned_elsewhere) {
        const std::string owner = other_node(state, known->owner->member);
        return refused(fmt::format("{} belongs to {} now, whose definition of it may be newer",
                                   change.vm, owner),
                       "give the command on " + owner);
    }
    const bool may_run_elsewhere =
        !found->running &&
        (known != nullptr || domain::back_end_of(found->definition).defines_on_each_node);
    const auto writer =
        may_run_elsewhere ? possible_writer(state, known, found->disks) : std::nullopt;
    if (writer)
        return refused(
            fmt::format("{} may still run {}, and is not cut from the storage of these disks",
                        writer->name, change.vm),
            fmt::format("switch it off, and run `inquest confirm-off {}{}`", writer->name,
                        writer->is_removed ? " --removed" : ""));
    auto settings = options_of(change, state, known);
    if (!settings) return tl::unexpected(settings.error());
    settings->memory_mib = found->memory_mib;
    settings->vcpus = found->vcpus;
    settings->definition =
        digested.text() == found->definition ? digested : VmDefinition(found->definition);
    settings->disks = found->disks;
    if (state.level >= 5) settings->evidence = found->evidence;
    VmGuarded request{.uuid = found->uuid, .name = change.vm, .settings = std::move(*settings)};
    request.based_on = settings_digest(known);
    if (found->running) request.running = VmGuarded::Running{here.self, here.incarnation};
    auto next = next_to_guard(state.vms, request);
    const auto* part = std::get_if<DefinitionPart>(&next);
    // The comparison parses every definition: it comes before the first part, and after the last.
    const bool compares = part == nullptr || part->offset == 0;
    if (auto problem = compares ? shared_disk(state, found->uuid, found->definition) : std::nullopt)
        return tl::unexpected(std::move(*problem));
    return next_entry(std::move(next));
}

/// The owner may unguard a running VM. Other nodes may unguard it only while it has no owner.
VmAnswer entry_for(const wire::VmUnguardChange& change, const ClusterState& state,
                   const ThisBoot& here) {
    const GuardedVm* vm = state.vms.vm(std::string_view(change.vm));
    if (vm == nullptr) return no_vm(change.vm);
    const auto keep_node = keep_node_of(change, state, *vm, here.self);
    if (!keep_node) return tl::unexpected(keep_node.error());
    if (may_be_migrating(state, *vm))
        return refused(
            fmt::format("{} is moving to {}", change.vm, other_node(state, vm->destination)),
            "wait until `inquest vm list` shows it there, and give the command on that "
            "node");
    if (vm->co_owner)
        return refused(fmt::format("{} may still have a copy of {}",
                                   other_node(state, vm->co_owner->boot.member), change.vm),
                       "wait until that node has released it, or is fenced");
    if (!is_owned(state, *vm))
        return ProposedEntry{VmUnguarded{vm->uuid, no_member_id, *keep_node}, false};
    if (vm->owner->member == here.self)
        return ProposedEntry{VmUnguarded{vm->uuid, here.self, *keep_node}, false};
    const std::string owner = other_node(state, vm->owner->member);
    return refused(fmt::format("{} belongs to {} now", change.vm, owner),
                   fmt::format("give the command on {0}, where it then runs on; or stop it first: "
                               "`inquest vm stop {1}`",
                               owner, shell_name(change.vm)));
}

VmAnswer entry_for(const wire::VmTargetChange& change, const ClusterState& state) {
    const GuardedVm* vm = state.vms.vm(std::string_view(change.vm));
    if (vm == nullptr) return no_vm(change.vm);
    VmTargetSet request{.uuid = vm->uuid, .target_role = change.target_role};
    request.discard_drift =
        change.discard_drift && (state.level >= 5 || vm->drift.what != VmDrift::What::none);
    const auto destination = change.node.empty() ? no_member_id : member_of(state, change.node);
    const auto from = change.from.empty() ? no_member_id : member_of(state, change.from);
    if (!destination || !from)
        return tl::unexpected(destination ? from.error() : destination.error());
    request.destination = *destination;
    request.from = *from;
    request.is_live_only = change.is_live_only;
    request.is_external = change.is_external;
    request.discards_memory = change.discards_memory && vm->saved_memory.has_value();
    if (change.is_external &&
        domain::back_end_of(vm->settings.definition.text()).defines_on_each_node)
        return refused("--incoming applies only to Proxmox VE", "leave the option out");
    // Without a node the entry would cancel the move, which a plain start does not mean.
    const bool is_start = change.target_role == TargetRole::running &&
                          *destination == no_member_id && *from == no_member_id;
    if (is_start && is_move_under_way(state, *vm) && !vm->move.is_cancelled) {
        request.destination = vm->destination;
        request.is_live_only = vm->move.is_live_only;
    }
    return ProposedEntry{request, false};
}

}  // namespace inquest::guests
