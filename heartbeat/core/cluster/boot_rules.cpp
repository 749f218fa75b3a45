#include "heartbeat/core/cluster/boot_rules.hpp"

#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/host_failures.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/cluster/unfencing_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

namespace inquest {
namespace {

using Refusal = EntryRefusal;

/// The same kernel boot means the same machine, even if the id in its state folder has changed.
Refusal know_machine(AgreedMember& member, const IncarnationBegun& begun) {
    if (begun.boot_tag != member.boot_tag) return Refusal::other_boot;
    if (begun.machine == member.machine || begun.machine == MachineId{}) return Refusal::already;
    member.machine = begun.machine;
    return Refusal::none;
}

/// True if the previous boot ran on another machine, where it may still be running.
bool is_other_machine(const AgreedMember& member, const IncarnationBegun& begun) {
    return member.machine != MachineId{} && begun.machine != member.machine;
}

}  // namespace

EntryRefusal begin_incarnation(ClusterState& state, const IncarnationBegun& begun) {
    AgreedMember* member = state.member(begun.member);
    if (member == nullptr) return Refusal::no_member;
    if (begun.incarnation == Incarnation{} || begun.boot_tag == 0) return Refusal::malformed;
    if (begun.incarnation < member->incarnation) return Refusal::old_incarnation;
    // An invitation's incarnation is only a floor: no boot has that number, and none may take it.
    if (begun.incarnation == member->incarnation && member->boot_tag == 0)
        return Refusal::old_incarnation;
    if (begun.incarnation == member->incarnation) return know_machine(*member, begun);
    if (is_other_machine(*member, begun) &&
        (owns_any(state, begun.member) || is_only_cut_off(state, *member)))
        return Refusal::other_machine;
    // A new kernel is the receipt `rebooted`. The same kernel does not prove that the VMs have
    // stopped.
    const bool is_fenced = begun.boot_tag != member->boot_tag || !member->condemnation ||
                           member->condemnation->receipt != Receipt::none;
    if (!is_fenced) return Refusal::same_kernel;
    if (member->condemnation && owns_any(state, begun.member)) count_failure(state, *member);
    clear_fenced_ownerships(state, begun.member);
    if (state.level >= 3) keep_open_orders(state, *member);
    if (state.level >= 3 && begun.boot_tag != member->boot_tag)
        forget_migrations_to(state, begun.member);
    member->condemnation.reset();
    member->self_fencing.reset();
    member->enforcement = Enforcement::on;
    member->reported_on.clear();
    member->bmc = {};
    if (begun.machine != member->machine) {
        member->hardware = {};
        member->confirmed_bmc = {};
    }
    member->incarnation = begun.incarnation;
    member->boot_tag = begun.boot_tag;
    member->machine = begun.machine;
    forget_earlier_boots(state, *member);
    clear_fenced_ownerships(state, begun.member);
    member->departure = Departure::none;
    note_reboot_in_watches(state, begun.member);
    return Refusal::none;
}

}  // namespace inquest
