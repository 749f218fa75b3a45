#include "heartbeat/cli/text/handling_text.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <variant>

namespace inquest::cli {
namespace {

/// Waits that mean that too few voters are together.
bool lacks_quorum(std::string_view holdup) {
    constexpr std::array<std::string_view, 3> words{"commit", "no-coordinator", "no-answer"};
    return std::find(words.begin(), words.end(), holdup) != words.end();
}

/// Number or key were drawn by two requests at once, of which the other one had its turn first. One
/// of them may be this very command, killed and given again.
bool is_overtaken(std::string_view outcome) {
    return outcome == word(EntryRefusal::id_taken) || outcome == word(EntryRefusal::key_taken) ||
           outcome == word(EntryRefusal::key_in_use);
}

constexpr const char* again = "run the command again";

wire::ErrorMessage sentence(EntryRefusal refusal) {
    switch (refusal) {
        case EntryRefusal::none: return {"", "it was accepted", ""};
        case EntryRefusal::repeated: return {"", "it was already applied", "inquest status"};
        case EntryRefusal::founded_already: return {"", "the cluster is founded already", ""};
        case EntryRefusal::not_founded:
            return {"", "the cluster is not founded yet", "create it with `inquest init`"};
        case EntryRefusal::malformed:
            return {"", "a value is out of range", "see `inquest COMMAND --help`"};
        case EntryRefusal::id_taken:
            return {"", "another node was invited at the same moment", again};
        case EntryRefusal::name_taken:
            return {
                "", "a node of that name is a member already",
                "choose another name; or `inquest remove` that node first, and invite it again"};
        case EntryRefusal::address_taken:
            return {"", "a member has that address on that path",
                    "see `inquest config show`, and give each node addresses of its own"};
        case EntryRefusal::no_member:
            return {"", "there is no such node", "see `inquest status` for their names"};
        case EntryRefusal::no_path:
            return {"", "there is no such path", "see `inquest config show` for their names"};
        case EntryRefusal::kind_fixed:
            return {"", "a path's name and kind cannot change", "add a new path at the end"};
        case EntryRefusal::no_room:
            return {"", "the cluster has reached a limit",
                    "remove one that is not needed any more"};
        case EntryRefusal::joined_already:
            return {"", "the invitation was used already", "invite the node again"};
        case EntryRefusal::wrong_invitation:
            return {"", "the secret does not match the invitation", "invite the node again"};
        case EntryRefusal::last_member:
            return {"", "it is the last member",
                    "to dissolve the cluster, run `inquest reset-node` on that node"};
        case EntryRefusal::old_incarnation:
            return {"", "a newer boot of that node has begun", "inquest explain NODE"};
        case EntryRefusal::other_boot:
            return {"", "two machines claim to be that node", "inquest explain NODE"};
        case EntryRefusal::key_taken:
            return {"", "another key was generated at the same moment", again};
        case EntryRefusal::no_key: return {"", "there is no such key", again};
        case EntryRefusal::key_in_use:
            return {"", "a key rotation is already in progress",
                    "wait until every node has the new key; see `inquest status`"};
        case EntryRefusal::already: return {"", "nothing needs to change", ""};
        case EntryRefusal::invalid_state:
            return {"",
                    "the configuration would be inconsistent: two nodes would share no path, or "
                    "timings or names would break a rule",
                    "see what `inquest config show` prints, and try the change on a copy with "
                    "`inquest config diff COPY`"};
        case EntryRefusal::other_generation:
            return {"", "another generation of the cluster has begun", "see `inquest status`"};
        case EntryRefusal::not_armed:
            return {"", "the cluster only observes",
                    "run `inquest arm` to enable fencing and failover"};
        case EntryRefusal::in_maintenance:
            return {"", "the node is in maintenance", "`inquest maintenance off NODE` ends that"};
        case EntryRefusal::no_condemnation:
            return {"", "the node is no longer condemned: it was heard, or has booted",
                    "see `inquest explain NODE`"};
        case EntryRefusal::same_kernel: return {"", "that boot is condemned", "reboot the node"};
        case EntryRefusal::condemned:
            return {"", "the node is condemned", "see `inquest explain NODE`"};
        case EntryRefusal::old_timing:
            return {"", "timings have changed at the same moment", again};
        case EntryRefusal::no_self_fencing:
            return {"", "that node's self-fencing time is unknown",
                    "`inquest confirm-off NODE`, when you have seen that it is off"};
        case EntryRefusal::too_soon:
            return {"", "that node may still run", "see `inquest explain NODE`"};
        case EntryRefusal::being_fenced:
            return {"", "a fence device may already be powering off that node",
                    "see `inquest explain NODE`"};
        case EntryRefusal::no_device:
            return {"", "there is no fence device of that name",
                    "see `inquest config show` for their names"};
        case EntryRefusal::device_in_use:
            return {"", "a node's levels name that fence device",
                    "take it out of them in the same push"};
        case EntryRefusal::no_attempt:
            return {"", "another attempt to power off that node has begun",
                    "see `inquest explain NODE`"};
        case EntryRefusal::invalid_executor:
            return {"", "that node may not use that fence device",
                    "see `run_by` in `inquest config show`"};
        case EntryRefusal::storm:
            return {"", "the cluster has reached fence.limit",
                    "run `inquest release NODE` after ruling out a common cause"};
        case EntryRefusal::no_confirmation:
            return {"", "there is no manual confirmation that the node is off",
                    "see `inquest explain NODE` for how fencing was confirmed"};
        case EntryRefusal::not_trusted:
            return {"",
                    "the watchdog of a node whose levels name `self` is not trusted as a proof, so "
                    "`self` would never count",
                    "take `self` out of its levels, or say in its node.toml why others may rely on "
                    "that reset (`trusted_because`), and reboot it"};
        case EntryRefusal::no_vm:
            return {"", "no such VM is guarded", "see `inquest vm list` for their names"};
        case EntryRefusal::vm_name_taken:
            return {"", "another VM of that name is guarded already",
                    "rename one of them, or `inquest vm unguard` the other one first"};
        case EntryRefusal::uuid_taken:
            return {"", "that VM is guarded already, under another name",
                    "upgrade all nodes, or `inquest vm unguard` it under the old name first"};
        case EntryRefusal::stale_settings:
            return {"", "another command has changed that VM at the same time", again};
        case EntryRefusal::no_definition:
            return {"", "another VM's definition was being uploaded at the same time", again};
        case EntryRefusal::owned:
            return {"", "a node owns VMs that it may still run",
                    "stop or move them first: see `inquest vm list`. If that node is lost, its VMs "
                    "are free once fencing is confirmed: `inquest explain NODE`"};
        case EntryRefusal::not_owner:
            return {"", "another node owns that VM now", "see `inquest vm list`"};
        case EntryRefusal::target_stopped:
            return {"", "that VM is set to stay stopped", "`inquest vm start NAME` changes that"};
        case EntryRefusal::old_epoch: return {"", "that VM has had another owner meanwhile", again};
        case EntryRefusal::not_allowed:
            return {"", "that node may not run that VM", "see `inquest vm show NAME`"};
        case EntryRefusal::unconfirmed:
            return {"",
                    "a VM with `--on-isolation keep-running` needs a node that only fence devices "
                    "prove to be off, in each of its levels",
                    "take `self` and `operator` out of that node's levels, or choose `stop` for "
                    "the VM"};
        case EntryRefusal::no_fence_device:
            return {"", "none of that node's levels uses a fence device",
                    "give it one (docs/reference/fencing.md), and see `inquest fence status`"};
        case EntryRefusal::old_level:
            return {"", "some members run a release that does not support this yet",
                    "upgrade them first: `inquest doctor` names them"};
        case EntryRefusal::other_machine:
            return {"", "the machine that ran as this node before may still run its VMs",
                    "power off that machine, then `inquest confirm-off NODE` on another node"};
        case EntryRefusal::disk_taken:
            return {"", "another guarded VM writes to one of its disks",
                    "give each VM its own disk, or mark the disk <shareable/> in both"};
        case EntryRefusal::too_old:
            return {"", "the request took too long to reach the coordinator", again};
        case EntryRefusal::withdrawn: return {"", "the request was withdrawn", again};
        case EntryRefusal::loss_not_applied:
            return {"", "that node may still run a VM that it has lost", "see `inquest vm list`"};
        case EntryRefusal::old_arming:
            return {"", "the cluster was armed or disarmed meanwhile", "see `inquest status`"};
        case EntryRefusal::contradicted:
            return {"", "its power device is contradicted", "see `inquest fence status`"};
        case EntryRefusal::predecessor:
            return {"", "the removed machine in that node's place is not proven off",
                    "see `inquest fence status`"};
        case EntryRefusal::memory_elsewhere:
            return {"", "the VM is hibernated, and its saved memory cannot move",
                    "`inquest vm start VM` restores it on its node; `inquest vm move VM NODE "
                    "--restart` gives the memory up"};
        case EntryRefusal::moving:
            return {"", "a move of a VM has not ended",
                    "wait for it, or end it with `inquest vm move VM --cancel`"};
        case EntryRefusal::too_many_disks:
            return {"",
                    "a VM may write " + std::to_string(written_disks_max) +
                        " disks, and all guarded VMs together " + std::to_string(all_disks_max),
                    "detach disks, or make them read-only"};
        case EntryRefusal::drifted:
            return {
                "", "that node cannot reach the VM's current disks",
                "see `inquest vm show VM`; to start it from the disks that were agreed on last: "
                "`inquest vm start VM --from-agreed`"};
    }
    return {"", "it was refused", again};
}

}  // namespace

wire::ErrorMessage refusal_of_entry(std::string_view called) {
    const auto refusal = from_word<EntryRefusal>(called);
    if (refusal) return sentence(*refusal);
    return {"", "the cluster refused it (" + std::string(called) + ")",
            "install the same version of inquest and inquestd"};
}

Judgement judge(const Json& handling) {
    using State = Judgement::State;
    const std::string stage = text_of(handling, "stage");
    const std::string outcome = text_of(handling, "outcome");
    const std::string holdup = text_of(handling, "holdup");
    Judgement judged{.late = lacks_quorum(holdup) ? wire::Exit::no_quorum : wire::Exit::failed};
    if (stage == "waiting") {
        const std::string blocker = text_of(handling, "blocker");
        judged.blocker = blocker.empty() ? holdup : blocker;
    } else if (stage == "handled" || stage == "refused") {
        if (outcome == word(EntryRefusal::none))
            judged.state = State::agreed;
        else if (outcome == word(EntryRefusal::already))
            judged.state = State::already;
        else
            judged.state = is_overtaken(outcome) ? State::overtaken : State::failed;
        judged.failure = refusal_of_entry(outcome);
        judged.refusal = from_word<EntryRefusal>(outcome).value_or(EntryRefusal::none);
        if (judged.state == State::overtaken)
            judged.blocker = "another request, which drew the same number or key before this one";
    } else if (stage == "expired") {
        const std::string blocker = text_of(handling, "blocker");
        judged.blocker = blocker.empty() ? holdup : blocker;
        judged.state = flag_of(handling, "handed") ? State::late : State::withdrawn;
    } else {
        judged.state = State::failed;
        judged.failure = {"", "inquestd was restarted and has lost the request",
                          "check `inquest status`, then run the command again"};
    }
    return judged;
}

wire::ErrorMessage limit_of(const wire::Change& change) {
    wire::ErrorMessage full = sentence(EntryRefusal::no_room);
    const auto at_most = [&](std::size_t count, const std::string& things) {
        full.why = fmt::format("a cluster has at most {} {}", count, things);
    };
    if (std::holds_alternative<wire::InviteChange>(change)) at_most(members_max, "nodes");
    if (std::holds_alternative<wire::PathChange>(change)) at_most(paths_max, "paths");
    if (std::holds_alternative<wire::FenceDeviceChange>(change))
        at_most(fence_devices_max, "fence devices");
    if (std::holds_alternative<wire::VmGuardChange>(change))
        at_most(guarded_vms_max, fmt::format("guarded VMs, with {} MiB of definitions",
                                             limits_at(supported_level).definition_bytes >> 20U));
    if (std::holds_alternative<wire::VmUnguardChange>(change)) {
        at_most(guarded_vms_max, "unguarded VMs whose definitions wait for a missing node");
        full.remedy = "bring that node back, or remove it";
    }
    if (std::holds_alternative<wire::RemoveChange>(change)) {
        at_most(members_max, "removed machines that are not proven off");
        full.remedy = "see `inquest health` for each of them";
    }
    return full;
}

}  // namespace inquest::cli
