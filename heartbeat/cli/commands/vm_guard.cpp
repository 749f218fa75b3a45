// inquest vm guard, unguard: a VM becomes the cluster's, or this node's alone again.
//
// Steps of `guard`: 1. the guard of this node shows the VM; 2. its definition is agreed in pieces;
// 3. the VM itself is, and from then on it is guarded. Given again after a kill it goes on with the
// piece that is missing.
#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/arguments/vm_command_line.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/commands/vm_devices.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"
#include "heartbeat/wire/local/vm_definitions.hpp"

#include <algorithm>
#include <array>
#include <fcntl.h>
#include <random>
#include <sys/file.h>
#include <thread>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// A change of options does not wait longer for this node's hypervisor.
constexpr const char* hypervisor_awaited = "5s";

OnIsolation way_of(std::string_view called) {
    return from_word<OnIsolation>(called).value_or(OnIsolation::automatic);
}

std::vector<std::string> texts_of(const Json& object, const char* name) {
    std::vector<std::string> texts;
    for (const Json& one : list_of(object, name)) {
        if (one.is_string()) texts.push_back(one.get<std::string>());
    }
    return texts;
}

std::vector<std::string> split(const std::string& list) {
    std::vector<std::string> parts{""};
    for (const char letter : list) {
        if (letter == ',')
            parts.emplace_back();
        else
            parts.back() += letter;
    }
    std::erase(parts, "");
    return parts;
}

/// What was agreed on so far; the defaults where it is not guarded yet.
wire::VmGuardChange as_before(const std::string& name, const Json* vm) {
    wire::VmGuardChange change{.vm = name};
    if (vm == nullptr) return change;
    change.priority = static_cast<std::uint16_t>(number_of(*vm, "priority").value_or(0));
    change.group = text_of(*vm, "group");
    change.nodes = texts_of(*vm, "nodes");
    change.on_isolation = way_of(text_of(*vm, "on_isolation"));
    change.restarts.most = static_cast<std::uint8_t>(number_of(*vm, "restarts").value_or(3));
    change.restarts.window = age_of(*vm, "window_ms").value_or(change.restarts.window);
    change.probes = texts_of(*vm, "probes");
    change.shutdown_timeout = age_of(*vm, "shutdown_timeout_ms").value_or(Duration::zero());
    return change;
}

wire::VmGuardChange wanted(const VmOptions& typed, const Json* before) {
    wire::VmGuardChange change = as_before(typed.name, before);
    if (typed.priority) change.priority = *typed.priority;
    if (typed.group) change.group = *typed.group;
    if (typed.nodes)
        change.nodes = *typed.nodes == "all" ? std::vector<std::string>() : split(*typed.nodes);
    if (typed.on_isolation) change.on_isolation = way_of(*typed.on_isolation);
    if (typed.shutdown_timeout)
        change.shutdown_timeout = *config::parse_duration(*typed.shutdown_timeout);
    if (typed.on_shutdown) change.on_shutdown = from_word<OnShutdown>(*typed.on_shutdown);
    if (typed.migration_timeout)
        change.migration_timeout =
            config::parse_duration(*typed.migration_timeout).value_or(Duration::zero());
    if (typed.max_restarts)
        change.restarts = restart_limit(*typed.max_restarts).value_or(change.restarts);
    if (typed.probes == std::vector<std::string>{"none"})
        change.probes.clear();
    else if (!typed.probes.empty())
        change.probes = typed.probes;
    change.service = typed.service;
    return change;
}

/// inquestd refuses these too, but does not name the option.
std::optional<std::string> exceeded_limit(const wire::VmGuardChange& change) {
    if (change.probes.size() > probe_addresses_max)
        return "--probe takes at most " + std::to_string(probe_addresses_max) + " addresses";
    if (change.restarts.most >= vm_failures_max)
        return "--max-restarts takes at most " + std::to_string(vm_failures_max - 1);
    return std::nullopt;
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

/// Why the VM cannot be guarded as it is; all of it, so that one change of it mends all.
std::optional<wire::ErrorReply> objection(const std::string& name, const std::string& what,
                                          const Json& domain) {
    const std::vector<std::string> problems = texts_of(domain, "problems");
    std::string why;
    for (const std::string& problem : problems) why += (why.empty() ? "" : "; ") + problem;
    if (wire::says_too_long(why))
        return wire::ErrorReply{
            {what, why, "remove devices or metadata from it: docs/guides/vms.md has the limits"},
            wire::Exit::failed};
    if (!flag_of(domain, "there"))
        return wire::ErrorReply{
            {what, why.empty() ? "the hypervisor of this node has no VM of that name" : why,
             "run it on a node whose hypervisor lists " + name},
            wire::Exit::failed};
    if (problems.empty()) return std::nullopt;
    return wire::ErrorReply{
        {what, why, "change that in the definition of " + name + ", and try again"},
        wire::Exit::failed};
}

/// One that runs belongs to its node from the start, so the node must be fit to own it.
std::optional<wire::ErrorReply> unfit_node(const std::string& what, const Json& vms,
                                           const Json& domain) {
    if (!flag_of(domain, "running")) return std::nullopt;
    if (!flag_of(vms, "armed"))
        return wire::ErrorReply{{what, "it runs, and a cluster that only observes owns nothing",
                                 "`inquest arm` first, or shut the VM down"},
                                wire::Exit::failed};
    for (const Json& room : list_of(vms, "rooms")) {
        if (text_of(room, "node") == text_of(vms, "node") && !flag_of(room, "enforces"))
            return wire::ErrorReply{{what, "it runs, and this node has no watchdog open",
                                     "name one in node.toml (`[watchdog]`) and restart inquestd: "
                                     "`inquest doctor` shows its state"},
                                    wire::Exit::failed};
    }
    return std::nullopt;
}

/// Options alone change unless this node's definition is the newest one: a copy from an earlier run
/// here must not replace the agreed definition. A namesake with another uuid is another VM.
bool keeps_definition(const Json& vm, const std::string& self, const Or<Json>& domain) {
    if (!domain || !flag_of(*domain, "there")) return true;
    if (text_of(*domain, "uuid") != text_of(vm, "uuid")) return false;
    if (const std::string owner = text_of(vm, "owner"); !owner.empty()) return owner != self;
    const Json& findings = list_of(vm, "findings");
    const auto is_edit_here = [&](const Json& finding) {
        const std::string kind = text_of(finding, "kind");
        return (kind == "edited" || kind == "stray-edit") && text_of(finding, "node") == self;
    };
    return !flag_of(*domain, "running") &&
           std::none_of(findings.begin(), findings.end(), is_edit_here);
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
/// may displace these parts, or use up equal ones; they are then sent again.
Or<Agreed> agree_on_all(const Command& command, const wire::VmGuardChange& change,
                        const std::string& what, Waiting& waiting) {
    if (const auto limit = exceeded_limit(change))
        return tl::unexpected(wire::ErrorReply{{what, *limit, "give fewer"}, wire::Exit::failed});
    for (std::size_t sent = 0;; sent += definition_part_bytes_max) {
        waiting.begin_step();
        Or<Agreed> agreed = agree(command, change, what, waiting, {EntryRefusal::no_definition});
        if (agreed && agreed->refusal == EntryRefusal::no_definition) {
            if (!waiting.goes_on("other nodes, which guard VMs at the same time"))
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

/// Who is away hears of it after its next boot, when its libvirt may have started a copy by itself.
std::string untold(const std::string& name, const Json& vms) {
    std::string nodes;
    for (const Json& room : list_of(vms, "rooms")) {
        if (text_of(room, "role") == "witness" || flag_of(room, "ready")) continue;
        nodes += (nodes.empty() ? "" : ", ") + text_of(room, "node");
    }
    if (nodes.empty()) return "";
    return "Not notified yet: " + nodes + ". If libvirt has " + name +
           " there too, disable its autostart there before the next boot: it would run twice.\n";
}

std::string advice(const wire::VmGuardChange& change, const Json& vm, const Json& vms) {
    const std::string& name = change.vm;
    std::string text = untold(name, vms);
    if (text_of(vm, "wanted") == "stopped")
        text += "It is stopped: `inquest vm start " + shell_word(name) + "` starts it.\n";
    const auto health = change.service.find("health");
    if (health != change.service.end() && health->second.starts_with('/') &&
        ::access(health->second.c_str(), X_OK) != 0)
        text += "warning: this node cannot run " + health->second +
                "; install that program on every node, without arguments\n";
    if (change.probes.empty())
        text +=
            "No address of the guest is known: with --probe, Inquest would also ask whether it "
            "still answers before it is started elsewhere.\n";
    return text;
}

}  // namespace

Or<Json> look_up_vm(const Command& command) {
    const std::string what = command.vm.name + " is not found";
    Waiting waiting(command.vm.timeout);
    const Or<Descriptor> turn = take_turn(command, what, waiting);
    if (!turn) return tl::unexpected(turn.error());
    return domain(command, what, waiting);
}

std::optional<wire::ErrorReply> guard_obstacle(const Json& found, const Json& vms) {
    const auto against = objection(text_of(found, "name"), "", found);
    return against ? against : unfit_node("", vms, found);
}

Or<Agreed> guard_new_vm(const Command& command, const wire::VmGuardChange& change, bool must_run) {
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
    await_proxmox_hook(change.vm);
    for (const std::string& note : texts_of(*found, "notes"))
        say("note: " + change.vm + ": " + clean(note) + "\n");
    return agreed;
}

Or<Agreed> set_vm_options(const Command& command, wire::VmGuardChange change) {
    change.keeps_definition = true;
    Waiting waiting(command.vm.timeout);
    return agree_on_all(command, change, "the options of " + change.vm + " are not changed",
                        waiting);
}

std::string guard_warnings(const std::string& names, const Json& vms) {
    return untold(names, vms) + reserve_warning(vms);
}

wire::Exit run_vm_guard(const Command& command) {
    const std::string& name = command.vm.name;
    const Or<Json> here = ledger(command);
    if (!here) return refused(here.error());
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, "nothing is changed for " + name, waiting))
        return refused(*behind);
    const Or<Json> before = ask(command, {.verb = wire::Verb::vms});
    if (!before) return refused(before.error());
    const Json* known = vm_of(*before, name);
    const std::string what =
        name + (known == nullptr ? " is not guarded" : " stays guarded as it was");
    const bool sets_options =
        known != nullptr && command.vm.sets_option() && cluster_level(command) >= 3;
    if (known == nullptr && !command.json && !command.life.guided) {
        offer_failure_devices(name);
        waiting.renew();
    }
    Or<Descriptor> turn = take_turn(command, what, waiting);
    if (!turn) return refused(turn.error());
    Waiting briefly(hypervisor_awaited);
    const Or<Json> found = domain(command, what, sets_options ? briefly : waiting);
    const bool is_options_only =
        sets_options && keeps_definition(*known, text_of(*before, "node"), found);
    std::vector<std::string> notes;
    if (!is_options_only) {
        if (!found) return refused(found.error());
        if (const auto against = objection(name, what, *found)) return refused(*against);
        if (const auto against = unfit_node(what, *before, *found)) return refused(*against);
        notes = texts_of(*found, "notes");
        // A VM that was renamed keeps its options.
        known = vm_by_uuid(*before, text_of(*found, "uuid"));
    }
    wire::VmGuardChange change = wanted(command.vm, known);
    change.keeps_definition = is_options_only;
    const Or<Agreed> agreed = agree_on_all(
        command, change, is_options_only ? "the options of " + name + " are not changed" : what,
        waiting);
    if (!agreed) return refused(agreed.error());
    *turn = Descriptor();
    if (known == nullptr) await_proxmox_hook(name);
    const bool news = agreed->news == Agreed::News::yes;
    if (command.json) {
        print(line({{"guarded", name}, {"changed", news}, {"notes", notes}}) + "\n");
        return wire::Exit::healthy;
    }
    print(name + (news ? " is guarded\n" : " is guarded, as it was already\n"));
    for (const std::string& note : notes) say(note + "\n");
    const Or<Json> after = ask(command, {.verb = wire::Verb::vms});
    const Json* vm = after ? vm_of(*after, name) : nullptr;
    if (vm != nullptr) say(advice(change, *vm, *after) + reserve_warning(*after));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
