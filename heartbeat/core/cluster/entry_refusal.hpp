// The reasons for which the rules refuse an entry. The ledger stores their numbers.
#pragma once

#include "heartbeat/base/words.hpp"

#include <cstdint>
#include <string_view>

namespace inquest {

/// Why an entry changed nothing when it was applied.
enum class EntryRefusal : std::uint8_t {
    none,
    repeated,         ///< this request was carried out, or refused, before
    founded_already,  ///< a cluster is founded once
    not_founded,
    malformed,      ///< a field is out of its bounds
    id_taken,       ///< another member was invited meanwhile
    name_taken,     ///< a member has that name
    address_taken,  ///< a member has that address on that path
    no_member,      ///< there is no member of that id
    no_path,        ///< there is no path of that number, or a gap would be left before it
    kind_fixed,     ///< a path's name and kind stay as they are
    no_room,        ///< a limit on the size of the state is reached
    joined_already,
    wrong_invitation,  ///< not the secret of the invitation
    last_member,       ///< no member, or no voter, would be left
    old_incarnation,   ///< not newer than one that has begun
    other_boot,        ///< the same incarnation under another boot of a kernel
    key_taken,
    no_key,
    key_in_use,        ///< a key is being changed already, or this one signs
    already,           ///< the entry would change nothing
    invalid_state,     ///< the configuration would be invalid
    other_generation,  ///< it was meant for a cluster that another recovery has changed
    not_armed,         ///< the cluster only observes
    in_maintenance,    ///< a node in maintenance mode is not recovered
    no_condemnation,   ///< the named condemnation is not current
    same_kernel,       ///< the condemned incarnation may run on in the very boot that begins
    condemned,         ///< a condemned incarnation cannot change its reports
    old_timing,        ///< the timings have changed since the report
    no_self_fencing,   ///< that incarnation has no trusted watchdog
    too_soon,          ///< the self-fencing wait is not over
    being_fenced,      ///< a device may be switching it off already
    no_device,         ///< there is no fence device of that name
    device_in_use,     ///< a plan names it
    no_attempt,        ///< the named attempt is not current
    invalid_executor,  ///< that member may not run that device, or is the target
    storm,             ///< the limit on recent fencings is reached
    no_confirmation,   ///< there is no `confirm-off` to revoke
    not_trusted,       ///< that node's watchdog is not trusted for self-fencing
    no_vm,             ///< no VM of that uuid is guarded
    vm_name_taken,     ///< another VM has that name
    uuid_taken,        ///< that VM is guarded under another name
    no_definition,     ///< the VM's definition has not arrived in full
    owned,             ///< the boot that owns a VM may still run it
    not_owner,         ///< not the VM's owner, or from another boot or epoch
    target_stopped,    ///< the VM is to stay stopped
    old_epoch,         ///< another owner was named meanwhile
    not_allowed,       ///< a witness, or not among the nodes that the VM may run on
    unconfirmed,       ///< a `keep-running` VM needs fencing by devices alone
    no_fence_device,   ///< no fence level of that node has a device
    old_level,         ///< the cluster's level lacks this entry, or is as high already
    other_machine,     ///< the previous machine of this name may still run guarded VMs
    disk_taken,        ///< another guarded VM writes to one of its disks
    drifted,           ///< other nodes cannot start it as it is
    too_old,           ///< the request may have been handled and forgotten since it was sent
    withdrawn,         ///< the requester withdrew it before it took effect
    loss_not_applied,  ///< the node has lost a VM to a storage fence, and may still run it
    too_many_disks,    ///< of one VM, or of all together
    old_arming,        ///< the cluster was armed or disarmed once more meanwhile
    moving,            ///< another move of that VM has not ended yet
    contradicted,      ///< a power device does not switch that node
    predecessor,       ///< a removed machine of that name or address is not proven off
    stale_settings,    ///< another entry has changed the VM since this one was made
    memory_elsewhere,  ///< another node has the VM's saved memory
};

constexpr std::string_view word(EntryRefusal refusal) {
    switch (refusal) {
        case EntryRefusal::none: return "accepted";
        case EntryRefusal::repeated: return "repeated";
        case EntryRefusal::founded_already: return "founded-already";
        case EntryRefusal::not_founded: return "not-founded";
        case EntryRefusal::malformed: return "malformed";
        case EntryRefusal::id_taken: return "id-taken";
        case EntryRefusal::name_taken: return "name-taken";
        case EntryRefusal::address_taken: return "address-taken";
        case EntryRefusal::no_member: return "no-member";
        case EntryRefusal::no_path: return "no-path";
        case EntryRefusal::kind_fixed: return "kind-fixed";
        case EntryRefusal::no_room: return "no-room";
        case EntryRefusal::joined_already: return "joined-already";
        case EntryRefusal::wrong_invitation: return "wrong-invitation";
        case EntryRefusal::last_member: return "last-member";
        case EntryRefusal::old_incarnation: return "old-incarnation";
        case EntryRefusal::other_boot: return "other-boot";
        case EntryRefusal::key_taken: return "key-taken";
        case EntryRefusal::no_key: return "no-key";
        case EntryRefusal::key_in_use: return "key-in-use";
        case EntryRefusal::already: return "already";
        case EntryRefusal::invalid_state: return "unsound";
        case EntryRefusal::other_generation: return "other-generation";
        case EntryRefusal::not_armed: return "not-armed";
        case EntryRefusal::in_maintenance: return "in-maintenance";
        case EntryRefusal::no_condemnation: return "no-condemnation";
        case EntryRefusal::same_kernel: return "same-kernel";
        case EntryRefusal::condemned: return "condemned";
        case EntryRefusal::old_timing: return "old-timing";
        case EntryRefusal::no_self_fencing: return "no-terms";
        case EntryRefusal::too_soon: return "too-soon";
        case EntryRefusal::being_fenced: return "being-fenced";
        case EntryRefusal::no_device: return "no-device";
        case EntryRefusal::device_in_use: return "device-in-use";
        case EntryRefusal::no_attempt: return "no-attempt";
        case EntryRefusal::invalid_executor: return "not-fit";
        case EntryRefusal::storm: return "storm";
        case EntryRefusal::no_confirmation: return "no-word";
        case EntryRefusal::not_trusted: return "not-trusted";
        case EntryRefusal::no_vm: return "no-vm";
        case EntryRefusal::vm_name_taken: return "vm-name-taken";
        case EntryRefusal::uuid_taken: return "uuid-taken";
        case EntryRefusal::no_definition: return "no-xml";
        case EntryRefusal::owned: return "owned";
        case EntryRefusal::not_owner: return "not-owner";
        case EntryRefusal::target_stopped: return "not-wanted";
        case EntryRefusal::old_epoch: return "old-epoch";
        case EntryRefusal::not_allowed: return "not-allowed";
        case EntryRefusal::unconfirmed: return "unconfirmed";
        case EntryRefusal::no_fence_device: return "no-switch";
        case EntryRefusal::old_level: return "old-level";
        case EntryRefusal::other_machine: return "other-machine";
        case EntryRefusal::disk_taken: return "disk-taken";
        case EntryRefusal::drifted: return "drifted";
        case EntryRefusal::too_old: return "too-old";
        case EntryRefusal::withdrawn: return "withdrawn";
        case EntryRefusal::loss_not_applied: return "loss-not-applied";
        case EntryRefusal::too_many_disks: return "too-many-disks";
        case EntryRefusal::old_arming: return "old-arming";
        case EntryRefusal::moving: return "moving";
        case EntryRefusal::contradicted: return "contradicted";
        case EntryRefusal::predecessor: return "predecessor";
        case EntryRefusal::stale_settings: return "stale-settings";
        case EntryRefusal::memory_elsewhere: return "memory-elsewhere";
    }
    return "?";
}
inline constexpr std::size_t entry_refusals = word_count<EntryRefusal>();

}  // namespace inquest
