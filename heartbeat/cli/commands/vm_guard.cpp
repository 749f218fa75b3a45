// inquest vm guard, unguard: a VM becomes the cluster's, or this node's alone again.
//
// Steps of `guard`: 1. the guard of this node shows the VM; 2. its definition is agreed in pieces;
// 3. the VM itself is, and from then on it is guarded. Given again after a kill it goes on with the
// piece that is missing.
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/proxmox_buttons.hpp"
#include "heartbeat/cli/commands/vm_devices.hpp"
#include "heartbeat/cli/commands/vm_elsewhere.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/vm_options/patch.hpp"
#include "heartbeat/wire/local/vm_definitions.hpp"

#include <algorithm>
#include <array>
#include <fcntl.h>
#include <iterator>
#include <random>
#include <sys/file.h>
#include <thread>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// A change of options does not wait longer for this node's hypervisor.
constexpr const char* hypervisor_awaited = "5s";
/// A host that has just started its daemons reports within this time.
constexpr const char* reports_awaited = "8s";
constexpr const char* edit_report_lasts = "15s";
constexpr const char* examination_awaited = "5s";
constexpr const char* watchdog_awaited = "10s";

std::vector<std::string> texts_of(const Json& object, const char* name) {
    std::vector<std::string> texts;
    for (const Json& one : list_of(object, name)) {
        if (one.is_string()) texts.push_back(one.get<std::string>());
    }
    return texts;
}

/// The VM as this node's hypervisor has it.
Or<Json> domain(const Command& command, const std::string& what, Waiting& waiting) {
    wire::Request request{.verb = wire::Verb::domain};
    request.vm = command.vm.name;
    for (;;) {
        Or<Json> reply = ask(command, request);
        if (!reply || flag_of(*reply, "whole")) return reply;
        if (!waiting.goes_on("inquest-guardd, which asks the hypervisor of this node"))
            return tl::unexpected(
                waiting.ended(what, "see `journalctl -u inquest-guardd`", wire::Exit::failed));
    }
}

/// As domain(), with a moment for the other hosts to report that a stopped VM does not run there.
Or<Json> confirmed_domain(const Command& command, const std::string& what, Waiting& waiting) {
    Waiting patience(reports_awaited);
    for (;;) {
        Or<Json> found = domain(command, what, waiting);
        if (!found || list_of(*found, "may_run_on").empty() || waiting.left() < patience.left() ||
            !patience.goes_on("the other hosts to report their VMs"))
            return found;
    }
}

/// Why the VM cannot be guarded as it is; all of it, so that one change of it mends all.
std::optional<wire::ErrorReply> objection(const std::string& name, const std::string& what,
                                          const Json& domain) {
    const std::vector<std::string> problems = texts_of(domain, "problems");
    std::string why;
    for (const std::string& problem : problems) why += (why.empty() ? "" : "; ") + problem;
    if (flag_of(domain, "too_long"))
        return wire::ErrorReply{
            {what, why,
             "remove devices or metadata from it: docs/reference/limits.md has the limits"},
            wire::Exit::failed};
    if (!flag_of(domain, "there"))
        return wire::ErrorReply{
            {what, why.empty() ? "the hypervisor of this node has no VM of that name" : why,
             "run it on a node whose hypervisor lists " + name},
            wire::Exit::failed};
    if (problems.empty()) return std::nullopt;
    return wire::ErrorReply{{what, why, "change that, and try again"}, wire::Exit::failed};
}

bool lacks_own_watchdog(const api::Vms& vms) {
    return vms.armed && std::ranges::any_of(vms.rooms, [&](const api::Room& room) {
               return room.node == vms.node && !room.enforces;
           });
}

/// One that runs belongs to its node from the start, so the node must be fit to own it.
std::optional<wire::ErrorReply> unfit_node(const std::string& what, const api::Vms& vms,
                                           const Json& domain) {
    if (!flag_of(domain, "running")) return std::nullopt;
    if (!vms.armed)
        return wire::ErrorReply{{what, "it runs, and a cluster that only observes owns nothing",
                                 "`inquest arm` first, or shut the VM down"},
                                wire::Exit::failed};
    if (lacks_own_watchdog(vms))
        return wire::ErrorReply{{what, "it runs, and this node has no watchdog open",
                                 "name one in node.toml (`[watchdog]`) and restart inquestd: "
                                 "`inquest doctor` shows its state"},
                                wire::Exit::failed};
    return std::nullopt;
}

bool is_edited_on(const api::Vm& vm, const std::string& node) {
    return std::ranges::any_of(vm.findings, [&](const api::VmFinding& finding) {
        return (finding.kind == "edited" || finding.kind == "stray-edit") && finding.node == node;
    });
}

/// Options alone change unless this node's definition is the newest one: a copy from an earlier run
/// here must not replace the agreed definition. A namesake with another uuid is another VM.
bool keeps_definition(const api::Vm& vm, const std::string& self, const Or<Json>& domain) {
    if (!domain || !flag_of(*domain, "there")) return true;
    if (text_of(*domain, "uuid") != vm.uuid) return false;
    if (vm.owner) return *vm.owner != self;
    return !flag_of(*domain, "running") && !is_edited_on(vm, self);
}

/// The report of an edit outlasts its adoption by some seconds, and `vm start` would refuse for it.
void await_end_of_edit(const Command& command) {
    Waiting patience(edit_report_lasts);
    for (;;) {
        const auto vms = ask<api::Vms>(command);
        const api::Vm* vm = vms ? find_vm(*vms, command.vm.name) : nullptr;
        if (vm == nullptr || !is_edited_on(*vm, vms->node) ||
            !patience.goes_on("the nodes to learn that the edit is adopted"))
            return;
    }
}

/// inquestd looks up one VM at a time, so the commands of one node take turns. A user who may not
/// open the file gets inquestd's refusal next.
Or<Descriptor> take_turn(const Command& command, const std::string& what, Waiting& waiting) {
    Descriptor turn(
        ::open((command.run / "vm-guard.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    while (turn.is_open() && ::flock(turn.get(), LOCK_EX | LOCK_NB) != 0) {
        if (!waiting.goes_on("another `inquest vm guard` on this node"))
            return tl::unexpected(waiting.ended(what, "run it again", wire::Exit::failed));
    }
    return turn;
}

/// Proposes the parts of the VM's texts, and then the entry that guards it. Another node's command
/// may displace these parts, use up equal ones, or change the VM first; this one then asks again.
Or<Agreed> agree_on_all(const Command& command, const wire::VmGuardChange& change,
                        const std::string& what, Waiting& waiting) {
    for (std::size_t sent = 0;; sent += definition_part_bytes_max) {
        waiting.begin_step();
        Or<Agreed> agreed = agree(command, change, what, waiting,
                                  {EntryRefusal::no_definition, EntryRefusal::stale_settings});
        if (agreed && (agreed->refusal == EntryRefusal::no_definition ||
                       agreed->refusal == EntryRefusal::stale_settings)) {
            if (!waiting.goes_on("other nodes, which guard or change VMs at the same time"))
                return tl::unexpected(waiting.ended(what, "run it again", wire::Exit::failed));
            // Commands that repeat in step would displace each other for ever.
            std::this_thread::sleep_for(std::chrono::milliseconds(std::random_device()() % 300));
            continue;
        }
        if (!agreed || !flag_of(agreed->answer, "more")) return agreed;
        // Slow disks need more than one timeout for a large definition.
        if (sent < definition_bytes_max) waiting.renew();
    }
}

/// Says what the VM could lose unnoticed, although its policy would recover it. The guard learns
/// that when it first examines the VM.
std::vector<std::string> unwatched_notes(const Command& command) {
    Waiting patience(examination_awaited);
    auto vms = ask<api::Vms>(command);
    const api::Vm* vm = vms ? find_vm(*vms, command.vm.name) : nullptr;
    if (vm == nullptr || !vm->service ||
        (vm->service->on_network_loss == OnNetworkLoss::report &&
         vm->service->on_storage_loss == OnStorageLoss::report))
        return {};
    Or<Json> found = domain(command, "", patience);
    // An inquestd of 0.5 does not say.
    while (found && flag_of(*found, "there") && found->contains("examined") &&
           !flag_of(*found, "examined") && patience.goes_on("inquest-guardd to examine the VM"))
        found = domain(command, "", patience);
    vms = ask<api::Vms>(command);
    vm = vms ? find_vm(*vms, command.vm.name) : nullptr;
    if (vm == nullptr) return {};
    std::vector<std::string> notes;
    for (const api::VmFinding& one : vm->findings) {
        if (one.kind == "uplink-unwatched" || one.kind == "storage-unwatched")
            notes.push_back(vm->name + ": " + one.what + "; " + one.remedy);
    }
    return notes;
}

std::string advice(const VmOptions& typed, const api::Vm& vm) {
    const std::string& name = typed.name;
    std::string text = placement_warnings(vm);
    if (vm.wanted == TargetRole::stopped)
        text += "It is stopped: `inquest vm start " + shell_name(name) + "` starts it.\n";
    const auto health = typed.patch.find("health");
    if (health != typed.patch.end() && health->second.starts_with('/') &&
        ::access(health->second.c_str(), X_OK) != 0)
        text += "warning: this node cannot run " + health->second +
                "; install that program on every node, without arguments\n";
    if (vm.probes.empty())
        text +=
            "No address of the guest is known: with --probe, Inquest would also ask whether it "
            "still answers before it is started elsewhere.\n";
    return text;
}

}  // namespace

Or<api::Vms> vms_after_arming(const Command& command) {
    const auto may_open = [&] {
        const auto host = config::read_folder(command.etc);
        const auto status = ask<api::Status>(command);
        return host && host->watchdog && status && status->watchdog.trouble.empty();
    };
    Waiting patience(watchdog_awaited);
    auto vms = ask<api::Vms>(command);
    while (vms && lacks_own_watchdog(*vms) && may_open() &&
           patience.goes_on("the watchdog to open"))
        vms = ask<api::Vms>(command);
    return vms;
}

Or<Json> look_up_vm(const Command& command) {
    const std::string what = command.vm.name + " is not found";
    Waiting waiting(command.vm.timeout);
    const Or<Descriptor> turn = take_turn(command, what, waiting);
    if (!turn) return tl::unexpected(turn.error());
    return domain(command, what, waiting);
}

std::optional<wire::ErrorReply> guard_obstacle(const Json& found, const api::Vms& vms) {
    const auto against = objection(text_of(found, "name"), "", found);
    return against ? against : unfit_node("", vms, found);
}

Or<Agreed> guard_new_vm(const Command& command, const vm_options::Chosen& options, bool must_run) {
    const wire::VmGuardChange change{.vm = command.vm.name,
                                     .patch = vm_options::full_patch(options)};
    const std::string what = change.vm + " is not guarded";
    Waiting waiting(command.vm.timeout);
    Or<Descriptor> turn = take_turn(command, what, waiting);
    if (!turn) return tl::unexpected(turn.error());
    const Or<Json> found = domain(command, what, waiting);
    if (!found) return tl::unexpected(found.error());
    if (const auto against = objection(change.vm, what, *found)) return tl::unexpected(*against);
    if (must_run && !flag_of(*found, "running"))
        return tl::unexpected(
            wire::ErrorReply{{what, "it has just stopped on this node", "run the command again"},
                             wire::Exit::failed});
    Or<Agreed> agreed = agree_on_all(command, change, what, waiting);
    if (!agreed) return agreed;
    *turn = Descriptor();
    await_buttons_after_guard(command);
    for (const std::string& note : texts_of(*found, "notes"))
        say("note: " + change.vm + ": " + clean(note) + "\n");
    return agreed;
}

Or<Agreed> set_vm_options(const Command& command, const vm_options::Chosen& before,
                          const vm_options::Chosen& after) {
    const wire::VmGuardChange change{.vm = command.vm.name,
                                     .keeps_definition = true,
                                     .patch = vm_options::patch_between(before, after)};
    Waiting waiting(command.vm.timeout);
    return agree_on_all(command, change, "the options of " + change.vm + " are not changed",
                        waiting);
}

wire::Exit run_vm_guard(const Command& command) {
    const std::string& name = command.vm.name;
    const Or<Json> here = ledger(command);
    if (!here) return refused(here.error());
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, "nothing is changed for " + name, waiting))
        return refused(*behind);
    const auto before = vms_after_arming(command);
    if (!before) return refused(before.error());
    waiting.renew();
    const api::Vm* known = find_vm(*before, name);
    const std::string what =
        name + (known == nullptr ? " is not guarded" : " stays guarded as it was");
    const bool sets_options = known != nullptr && !command.vm.patch.empty();
    if (!sets_options) {
        if (const auto exit = guard_elsewhere(command, *before, what)) return *exit;
        waiting.renew();
    }
    if (known == nullptr && !command.json && !command.life.guided) {
        offer_failure_devices(name);
        waiting.renew();
    }
    Or<Descriptor> turn = take_turn(command, what, waiting);
    if (!turn) return refused(turn.error());
    Waiting briefly(hypervisor_awaited);
    const Or<Json> found = confirmed_domain(command, what, sets_options ? briefly : waiting);
    const bool is_options_only = sets_options && keeps_definition(*known, before->node, found);
    std::vector<std::string> notes;
    if (!is_options_only) {
        if (!found) return refused(found.error());
        if (const auto against = objection(name, what, *found)) return refused(*against);
        if (const auto against = unfit_node(what, *before, *found)) return refused(*against);
        notes = texts_of(*found, "notes");
        // A VM that was renamed keeps its options.
        known = vm_by_uuid(*before, text_of(*found, "uuid"));
    }
    const wire::VmGuardChange change{.vm = name,
                                     .keeps_definition = is_options_only,
                                     .patch = command.vm.patch,
                                     .seen_definition = known == nullptr ? "" : known->domain};
    const Or<Agreed> agreed = agree_on_all(
        command, change, is_options_only ? "the options of " + name + " are not changed" : what,
        waiting);
    if (!agreed) return refused(agreed.error());
    std::ranges::move(unwatched_notes(command), std::back_inserter(notes));
    *turn = Descriptor();
    if (known == nullptr) await_buttons_after_guard(command);
    if (known != nullptr && !is_options_only) await_end_of_edit(command);
    const bool news = agreed->news == Agreed::News::yes;
    if (command.json) {
        print(line({{"guarded", name}, {"changed", news}, {"notes", notes}}) + "\n");
        return wire::Exit::healthy;
    }
    print(name + (news ? " is guarded\n" : " is guarded, as it was already\n"));
    for (const std::string& note : notes) say(note + "\n");
    const auto after = ask<api::Vms>(command);
    const api::Vm* vm = after ? find_vm(*after, name) : nullptr;
    if (vm != nullptr) say(advice(command.vm, *vm) + reserve_warning(*after));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
