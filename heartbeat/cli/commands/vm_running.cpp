// inquest vm start, stop, move: what is wanted is agreed on, and then waited for.
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/commands/vm_mover.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/text/stop_text.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <thread>

namespace inquest::cli {
namespace {

using VmAnswer = api::Answer<api::Vm>;

/// A guard lists its VMs each second, and reports what has changed at once.
constexpr std::chrono::milliseconds edit_is_reported_within{1500};

/// Only `--json` needs the VM's text.
VmAnswer vm_answer(const Command& command, const api::Answer<api::Vms>& reply, const api::Vm& vm) {
    return {vm, command.json ? vm_json(reply, vm) : ""};
}

Or<VmAnswer> guarded_vm(const Command& command, const std::string& what) {
    const auto reply = ask<api::Vms>(command);
    if (!reply) return tl::unexpected(reply.error());
    const api::Vm* vm = find_vm(*reply, command.vm.name);
    if (vm == nullptr) return tl::unexpected(not_guarded(what, command.vm.name));
    return vm_answer(command, *reply, *vm);
}

/// The VM as it is when `blocker_of` finds nothing missing. It goes by the uuid, because a start
/// may rename the VM. A daemon that restarts is waited for like anything else.
template <typename BlockerOf>
Or<VmAnswer> await(const Command& command, const api::Vm& before, BlockerOf blocker_of,
                   const std::string& what, Waiting& waiting) {
    for (;;) {
        const auto reply = ask<api::Vms>(command);
        const api::Vm* vm = reply ? vm_by_uuid(*reply, before.uuid) : nullptr;
        if (reply && vm == nullptr) return tl::unexpected(not_guarded(what, command.vm.name));
        const std::optional<std::string> blocker =
            vm == nullptr ? reply.error().error.what : blocker_of(*vm);
        if (!blocker) return vm_answer(command, *reply, *vm);
        if (vm != nullptr && vm->state == api::VmState::unknown && !command.vm.has_timeout) {
            if (const auto end = wait_for_person(ask_or_empty<api::Status>(command), *vm, what))
                return tl::unexpected(*end);
        }
        if (vm != nullptr && vm->awaits_order && !command.vm.has_timeout) waiting.renew();
        if (!waiting.goes_on(*blocker))
            return tl::unexpected(
                waiting.ended(what,
                              "the cluster continues without this command; see `inquest explain " +
                                  shell_name(vm == nullptr ? before.name : vm->name) + "`",
                              wire::Exit::failed));
    }
}

void print_result(const Command& command, const VmAnswer& vm) {
    print(command.json ? vm.json + "\n" : result_line(vm));
}

/// Prints the VM when it has come so far, and returns it.
Or<VmAnswer> have(const Command& command, const wire::VmTargetChange& change,
                  const Awaited& awaited, const std::string& what, Waiting& waiting) {
    const Or<VmAnswer> before = guarded_vm(command, what);
    if (!before) return before;
    const Or<Agreed> agreed = agree(command, change, what, waiting);
    if (!agreed) return tl::unexpected(agreed.error());
    if (awaited.state == Awaited::State::stopped) cancel_start_at_boot(before->name);
    const bool ends_first =
        awaited.state == Awaited::State::stopped || before->state == api::VmState::stopping;
    if (ends_first && !command.vm.has_timeout) waiting = waiting_for_shutdown(command, *before);
    const auto has_failed = [&](const api::Vm& now) {
        return awaited.state == Awaited::State::runs && is_given_up_since(now, before->epoch);
    };
    Or<VmAnswer> vm = await(
        command, *before,
        [&](const api::Vm& now) {
            return has_failed(now) ? std::nullopt : vm_blocker(now, awaited);
        },
        what, waiting);
    if (vm && has_failed(*vm))
        return tl::unexpected(
            wire::ErrorReply{{what, "it " + vm->why,
                              "correct that and start it again, or choose its node with `--on`"},
                             wire::Exit::failed});
    if (vm) print_result(command, *vm);
    if (vm && agreed->news == Agreed::News::yes) warn_of_last_stop(*vm);
    return vm;
}

/// The reply to `fit`.
Or<Json> fit_of(const Command& command, const std::string& node) {
    wire::Request request{.verb = wire::Verb::fit, .node = node};
    request.vm = command.vm.name;
    return ask(command, request);
}

void warn_of_overcommit(const std::string& name, const std::string& warning) {
    if (!warning.empty()) say("warning: " + name + " overcommits memory: " + warning + "\n");
}

/// By node. They must be asked for before the start, which takes the memory.
std::map<std::string, std::string> overcommit_warnings(const Command& command,
                                                       const std::string& chosen) {
    std::map<std::string, std::string> warnings;
    const auto vms = ask_or_empty<api::Vms>(command);
    const api::Vm* vm = find_vm(vms, command.vm.name);
    if (vm == nullptr || vm->owner.has_value()) return warnings;
    for (const api::Room& room : vms.rooms) {
        const std::string& node = room.node;
        if (chosen.empty() ? vm->fits.empty() : node == chosen)
            warnings[node] = text_of(fit_of(command, node).value_or(Json()), "warning");
    }
    return warnings;
}

/// The VM as it is when no move of it is under way any more.
Or<VmAnswer> cancel_move(const Command& command, const api::Vm& vm, const std::string& what,
                         Waiting& waiting) {
    const std::string target = vm.moving_to.value_or("");
    const wire::VmTargetChange change{.vm = command.vm.name, .from = vm.owner.value_or("")};
    const Or<Agreed> agreed = agree(command, change, what, waiting,
                                    {EntryRefusal::target_stopped, EntryRefusal::not_owner});
    if (!agreed) return tl::unexpected(agreed.error());
    const auto blocker_of = [&](const api::Vm& now) -> std::optional<std::string> {
        if (now.move_cancelled) return now.owner.value_or("") + " to abort the move to " + target;
        const bool is_placed = now.owner.has_value() || now.state == api::VmState::stopped;
        return is_placed ? std::nullopt : vm_blocker(now, {});
    };
    return await(command, vm, blocker_of, what, waiting);
}

wire::Exit run_cancel(const Command& command, Waiting& waiting) {
    const std::string& name = command.vm.name;
    const std::string what = "the move of " + name + " is not cancelled";
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<VmAnswer> before = guarded_vm(command, what);
    if (!before) return refused(before.error());
    const std::string owner = before->owner.value_or("");
    const bool moves = before->moving_to.has_value();
    const Or<VmAnswer> vm = moves ? cancel_move(command, *before, what, waiting) : before;
    if (!vm) return refused(vm.error());
    if (const std::string now = vm->owner.value_or(""); !now.empty() && now != owner)
        return refused(what, "it had gone too far, and " + name + " is on " + now,
                       "`inquest vm move " + shell_name(name) + " " + owner + "` moves it back");
    if (command.json)
        print(vm->json + "\n");
    else
        print(moves ? "the move of " + name + " is cancelled\n" : name + " is not moving\n");
    return wire::Exit::healthy;
}

wire::Exit report_move(const Command& command, const EndedMove& ended, const std::string& what,
                       bool was_there) {
    const Move& move = ended.move;
    if (ended.state.stage == MoveState::Stage::elsewhere)
        return refused(what, ended.state.text, "see `inquest explain " + shell_name(move.vm) + "`");
    if (ended.state.stage != MoveState::Stage::arrived)
        return refused(what, ended.state.text,
                       "it stays on " + move.from +
                           (ended.state.stage == MoveState::Stage::needs_restart
                                ? "; --restart moves it by a restart"
                                : ""));
    const auto vms = ask<api::Vms>(command);
    if (!vms) return refused(vms.error());
    const api::Vm* vm = vm_by_uuid(*vms, move.uuid);
    if (vm == nullptr) return refused(not_guarded(what, move.vm));
    print_result(command, vm_answer(command, *vms, *vm));
    if (!was_there) warn_of_last_stop(*vm);
    return wire::Exit::healthy;
}

/// Nothing where the person meant it; the node that owns the VM takes the word.
std::optional<wire::Exit> override_veto(const Command& command, const std::string& what) {
    const std::string& name = command.vm.name;
    const Or<VmAnswer> vm = guarded_vm(command, what);
    if (!vm) return refused(vm.error());
    if (const auto refusal = override_refusal(*vm, what)) return refused(*refusal);
    const std::string prompt = name + " may already run elsewhere: " + vm->why +
                               ".\n"
                               "If it runs there, and is started here too, both destroy its disk. "
                               "Look for it on every host that reaches\n"
                               "its storage, including hosts outside the cluster.\n"
                               "Type the VM's name (" +
                               name + ") if you have seen that it runs nowhere: ";
    const std::string& given = command.life.confirm;
    if (given.empty() ? !is_typed(prompt, name) : given != name)
        return refused(what, "another name was typed",
                       "type the VM's name, or give it with --confirm");
    wire::Request request{.verb = wire::Verb::override_veto};
    request.vm = name;
    request.user = user();
    const Or<Json> taken = ask(command, request);
    if (!taken) return refused(taken.error());
    return std::nullopt;
}

bool fits_on(const Command& command, const std::string& node) {
    const Or<Json> fit = fit_of(command, node);
    return fit && text_of(*fit, "obstacle").empty();
}

/// Empty: it is not known.
std::string last_node_name(const ClusterState& state, const std::string& name) {
    const GuardedVm* vm = state.vms.vm(std::string_view(name));
    const AgreedMember* last = vm == nullptr ? nullptr : state.member(last_node_of(state, *vm));
    return last == nullptr ? "" : last->name;
}

bool has_wish(const api::Vm& vm) {
    const api::Service service = vm.service.value_or(api::Service{});
    return !service.prefer.empty() || !service.together.empty() || !service.spread.empty();
}

/// libvirt does not announce every edit, so a guard may find one only in its next listing. That
/// matters only if the VM may leave its last node, whose guard starts it as it is defined there.
void await_edits(const Command& command, const api::Vm& vm) {
    if (vm.state != api::VmState::stopped || !proxmox_node_of(command.vm.name).empty()) return;
    const Or<ClusterState> state = agreed_state(command);
    const std::string last = state ? last_node_name(*state, command.vm.name) : "";
    const bool returns = !has_wish(vm) && vm.failures.empty() &&
                         std::ranges::count(vm.fits, last) > std::ranges::count(vm.unsound, last);
    if (command.vm.to.empty() ? returns : command.vm.to == last) return;
    // One wait serves all VMs of a command.
    static const auto reported = std::chrono::steady_clock::now() + edit_is_reported_within;
    std::this_thread::sleep_until(reported);
}

/// A stopped VM starts where it was edited, and that node has the edit agreed on. Empty: it was
/// not.
Or<std::string> node_of_edit(const Command& command, const std::string& what) {
    if (const Or<VmAnswer> before = guarded_vm(command, what)) await_edits(command, *before);
    const Or<VmAnswer> vm = guarded_vm(command, what);
    if (!vm) return tl::unexpected(vm.error());
    std::string node;
    if (vm->state != api::VmState::stopped) return node;
    // Each node of Proxmox VE starts the edited file.
    if (!command.vm.to.empty() && !proxmox_node_of(command.vm.name).empty()) return node;
    for (const api::VmFinding& finding : vm->findings) {
        const std::string &kind = finding.kind, &where = finding.node;
        if (kind != "edited" && kind != "stray-edit") continue;
        const bool is_wanted_there = command.vm.to.empty() || command.vm.to == where;
        if (kind != "edited" || !node.empty() || !is_wanted_there || !fits_on(command, where))
            return tl::unexpected(wire::ErrorReply{
                {what, "it was edited on " + where + ", and would start without that edit",
                 "run `inquest vm guard " + shell_name(command.vm.name) +
                     "` there to adopt the edit, or `inquest vm start " +
                     shell_name(command.vm.name, "", "--from-agreed") + "`"},
                wire::Exit::failed});
        node = where;
    }
    return node;
}

/// Refuses `--on` for a node that cannot take the VM, and for a VM that runs elsewhere.
Or<std::string> requested_node(const Command& command, const api::Vm& vm, const std::string& what) {
    const std::string &node = command.vm.to, name = shell_name(command.vm.name);
    const auto refusal = [&](const std::string& why, const std::string& remedy) {
        return tl::unexpected(wire::ErrorReply{{what, why, remedy}, wire::Exit::failed});
    };
    const std::string owner = vm.owner.value_or("");
    if (owner == node) return node;
    if (!owner.empty())
        return refusal(owner + " owns it", "use `inquest vm move " + name + " " + node + "`");
    const Or<Json> fit = fit_of(command, node);
    if (!fit) return refusal(fit.error().error.why, fit.error().error.remedy);
    const bool fits_elsewhere = std::ssize(vm.fits) > std::ranges::count(vm.fits, node);
    if (const std::string obstacle = text_of(*fit, "obstacle"); !obstacle.empty())
        return refusal(node + " could not take it now: " + obstacle,
                       fits_elsewhere
                           ? "`inquest vm start " + name + "` chooses another node"
                           : "no other node fits either: see `inquest explain " + name + "`");
    return node;
}

/// A start that names its node skips the platform's order. A VM returns to its last node anyway.
bool returns_in_its_turn(const Command& command, const std::string& node) {
    const Or<ClusterState> state = agreed_state(command);
    const GuardedVm* vm = state ? state->vms.vm(std::string_view(command.vm.name)) : nullptr;
    if (vm == nullptr || last_node_name(*state, command.vm.name) != node) return false;
    return std::ranges::any_of(state->vms.list, [&](const GuardedVm& other) {
        return other.target_role == TargetRole::running && starts_before(*state, other, *vm);
    });
}

/// Empty: the cluster chooses. On Proxmox VE a stopped VM starts where the web page shows it.
Or<std::string> node_to_start_on(const Command& command, const std::string& what) {
    Or<std::string> edited = command.vm.discard_drift ? "" : node_of_edit(command, what);
    if (!edited || !edited->empty()) return edited;
    const Or<VmAnswer> vm = guarded_vm(command, what);
    if (!vm) return tl::unexpected(vm.error());
    if (!command.vm.to.empty()) return requested_node(command, *vm, what);
    if (vm->state != api::VmState::stopped || has_wish(*vm)) return "";
    const std::string node = proxmox_node_of(command.vm.name);
    return std::ranges::count(vm->fits, node) > 0 && !returns_in_its_turn(command, node) ? node
                                                                                         : "";
}

std::string not_in_state(const std::string& name, Awaited::State state) {
    return name + (state == Awaited::State::runs ? " does not run" : " is not stopped");
}

}  // namespace

wire::ErrorReply not_guarded(const std::string& what, const std::string& name) {
    return {{what, "no VM of the name " + name + " is guarded",
             "see `inquest vm list`; `inquest vm guard " + shell_name(name) +
                 "` guards one of this node"},
            wire::Exit::failed};
}

void warn_of_last_stop(const api::Vm& vm) {
    if (!vm.last_stop.empty()) say("warning: " + vm.name + ": " + vm.last_stop + "\n");
}

void warn_of_stopped_dependencies(const api::Vms& vms, const api::Vm& started) {
    if (!started.service) return;
    for (const api::Vm& other : vms.vms) {
        if (other.wanted == TargetRole::stopped &&
            std::ranges::count(started.service->after, other.name) > 0)
            say("warning: " + api::label(started) + " runs without " + api::label(other) +
                " (--after), which is stopped; `inquest vm start " + shell_name(other.name) +
                "` starts it\n");
    }
}

std::string result_line(const api::Vm& vm) {
    const std::string owner = vm.owner.value_or("");
    if (owner.empty())
        return vm.name + (vm.stops_with_cluster ? " is stopped\n" : " is stopped, and stays so\n");
    return vm.name + (vm.state == api::VmState::paused ? " is paused on " : " runs on ") + owner +
           "\n";
}

Waiting waiting_for_shutdown(const Command& command, const api::Vm& vm) {
    const Duration usual = config::parse_duration(command.vm.timeout).value_or(Duration::zero());
    return Waiting(config::duration_text(usual + vm.shutdown_time));
}

Or<Agreed> request_vm_state(const Command& command, Awaited::State state) {
    const std::string what = not_in_state(command.vm.name, state);
    const bool starts = state == Awaited::State::runs;
    const Or<std::string> node = starts ? node_to_start_on(command, what) : "";
    if (!node) return tl::unexpected(node.error());
    Waiting waiting(command.vm.timeout);
    const TargetRole role = starts ? TargetRole::running : TargetRole::stopped;
    Or<Agreed> agreed =
        agree(command, wire::VmTargetChange{command.vm.name, role, *node}, what, waiting);
    if (agreed && !starts) cancel_start_at_boot(command.vm.name);
    return agreed;
}

Or<void> await_vm_state(const Command& command, Awaited::State state) {
    const std::string what = not_in_state(command.vm.name, state);
    Or<VmAnswer> vm = guarded_vm(command, what);
    if (!vm) return tl::unexpected(vm.error());
    Waiting waiting(command.vm.timeout);
    if (state == Awaited::State::stopped && !command.vm.has_timeout)
        waiting = waiting_for_shutdown(command, *vm);
    vm = await(
        command, *vm, [&](const api::Vm& now) { return vm_blocker(now, {state}); }, what, waiting);
    if (!vm) return tl::unexpected(vm.error());
    warn_of_last_stop(*vm);
    return {};
}

wire::Exit run_vm_start(const Command& command) {
    const std::string& name = command.vm.name;
    const std::string what = name + " does not run";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    if (command.vm.override_veto) {
        if (const auto ended = override_veto(command, what)) return *ended;
        waiting = Waiting(command.vm.timeout);  // the time at the prompt does not count
    }
    const Or<std::string> node = node_to_start_on(command, what);
    if (!node) return refused(node.error());
    auto warnings = overcommit_warnings(command, *node);
    const Or<VmAnswer> vm =
        have(command, {name, TargetRole::running, *node, command.vm.discard_drift},
             {Awaited::State::runs, ""}, what, waiting);
    if (!vm) return refused(vm.error());
    warn_of_overcommit(name, warnings[vm->owner.value_or("")]);
    const auto vms = ask_or_empty<api::Vms>(command);
    warn_of_stopped_dependencies(vms, *vm);
    say(reserve_warning(vms));
    return wire::Exit::healthy;
}

wire::Exit run_vm_stop(const Command& command) {
    const std::string& name = command.vm.name;
    const std::string what = name + " is not stopped";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<VmAnswer> vm = have(command, {name, TargetRole::stopped, ""},
                                 {Awaited::State::stopped, ""}, what, waiting);
    return vm ? wire::Exit::healthy : refused(vm.error());
}

wire::Exit run_vm_move(const Command& command) {
    const std::string& name = command.vm.name;
    const std::string& to = command.vm.to;
    const std::string what = name + " is not moved";
    Waiting waiting(command.vm.timeout);
    if (command.vm.cancel) return run_cancel(command, waiting);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    Or<VmAnswer> vm = guarded_vm(command, what);
    if (!vm) return refused(vm.error());
    Mover mover(command);
    if (command.vm.incoming && !vm->owner)
        return refused(what, "no node owns it", "see `inquest vm list`");
    const bool is_there = vm->owner.value_or("") == to;
    const Or<Json> fit = is_there ? Json::object() : fit_of(command, to);
    if (!fit) return refused(what, fit.error().error.why, fit.error().error.remedy);
    if (const std::string obstacle = text_of(*fit, "obstacle"); !obstacle.empty())
        return refused(what, to + " could not take it now: " + obstacle,
                       "`inquest explain " + shell_name(name) + "` lists each node");
    if (const auto edited = node_of_edit(command, what); !edited) return refused(edited.error());
    warn_of_overcommit(name, text_of(*fit, "warning"));
    if (flag_of(*fit, "lacks_uplink")) {
        const std::string why = "a network of " + name + " has no uplink on " + to;
        say("warning: " + why + "\n");
        if (!command.vm.incoming && !may_go_on("Move it there anyway?"))
            return refused(what, why, "see `inquest health`, or choose another node");
        waiting = Waiting(command.vm.timeout);  // the time at the prompt does not count
    }
    Move move{vm->uuid, name, "", to, text_of(*fit, "restart_reason")};
    move.label = api::label(*vm);
    if (!mover.confirm_restarts({move}, waiting)) return refused(restart_declined(what));
    if (const std::string target = vm->moving_to.value_or("");
        !target.empty() && (target != to || vm->move_cancelled)) {
        if (command.vm.incoming)
            return refused(what, "Inquest is moving it to " + target,
                           "wait until that move has ended");
        say("cancelling the move of " + name + " to " + target + "\n");
        vm = cancel_move(command, *vm, what, waiting);
        if (!vm) return refused(vm.error());
    }
    move.from = vm->owner.value_or("");
    const std::string not_there = name + " does not run on " + to;
    const auto ended = mover.run({move}, Mover::Yields::no, not_there, waiting);
    return ended ? report_move(command, ended->front(), not_there, is_there)
                 : refused(ended.error());
}

}  // namespace inquest::cli
