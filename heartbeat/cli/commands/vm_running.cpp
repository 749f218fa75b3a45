// inquest vm start, stop, move: what is wanted is agreed on, and then waited for.
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/text/vm_text.hpp"

#include <algorithm>
#include <optional>

namespace inquest::cli {
namespace {

wire::ErrorReply not_guarded(const std::string& what, const std::string& name) {
    return {{what, "no VM of the name " + name + " is guarded",
             "see `inquest vm list`; `inquest vm guard " + name + "` guards one of this node"},
            wire::Exit::failed};
}

Or<Json> guarded_vm(const Command& command, const std::string& what) {
    const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
    if (!reply) return tl::unexpected(reply.error());
    const Json* vm = vm_of(*reply, command.vm.name);
    if (vm == nullptr) return tl::unexpected(not_guarded(what, command.vm.name));
    return *vm;
}

/// The VM as it is when it has come so far. A daemon that restarts is waited for like anything
/// else.
Or<Json> await(const Command& command, const Awaited& awaited, const std::string& what,
               Waiting& waiting) {
    for (;;) {
        const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
        const Json* vm = reply ? vm_of(*reply, command.vm.name) : nullptr;
        if (reply && vm == nullptr) return tl::unexpected(not_guarded(what, command.vm.name));
        const std::optional<std::string> blocker =
            vm == nullptr ? reply.error().error.what : vm_blocker(*vm, awaited);
        if (!blocker) return *vm;
        if (!waiting.goes_on(*blocker))
            return tl::unexpected(waiting.ended(
                what,
                "it is agreed on, and continues without this command: see `inquest explain " +
                    command.vm.name + "`",
                wire::Exit::failed));
    }
}

wire::Exit have(const Command& command, const wire::VmWantChange& change, const Awaited& awaited,
                const std::string& what, Waiting& waiting) {
    const Or<Json> before = guarded_vm(command, what);
    if (!before) return refused(before.error());
    const Or<Agreed> agreed = agree(command, change, what, waiting);
    if (!agreed) return refused(agreed.error());
    const Or<Json> vm = await(command, awaited, what, waiting);
    if (!vm) return refused(vm.error());
    const std::string owner = text_of(*vm, "owner");
    if (command.json)
        print(line(*vm) + "\n");
    else
        print(change.vm +
              (owner.empty() ? " is stopped, and stays so\n" : " runs on " + owner + "\n"));
    if (const std::string last = text_of(*vm, "last_stop");
        !last.empty() && agreed->news == Agreed::News::yes)
        say("warning: " + change.vm + ": " + last + "\n");
    return wire::Exit::healthy;
}

/// Nothing where the person meant it; the node that owns the VM takes the word.
std::optional<wire::Exit> override_veto(const Command& command, const std::string& what) {
    const std::string& name = command.vm.name;
    const Or<Json> vm = guarded_vm(command, what);
    if (!vm) return refused(vm.error());
    if (text_of(*vm, "state") != "vetoed")
        return refused(
            what, "no sign of life keeps it from being started: it is " + text_of(*vm, "state"),
            "leave --override-veto out; `inquest explain " + name + "` says more");
    const std::string prompt = name + " gives signs of life elsewhere: " + text_of(*vm, "why") +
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
    request.person = person();
    const Or<Json> taken = ask(command, request);
    if (!taken) return refused(taken.error());
    return std::nullopt;
}

bool fits_on(const Json& vm, const std::string& node) {
    const Json& fits = list_of(vm, "fits");
    return std::find(fits.begin(), fits.end(), node) != fits.end();
}

/// A stopped VM starts where it was edited, and that node has the edit agreed on. Empty: it was
/// not.
Or<std::string> node_of_edit(const Command& command, const std::string& what) {
    const Or<Json> vm = guarded_vm(command, what);
    if (!vm) return tl::unexpected(vm.error());
    std::string node;
    if (text_of(*vm, "state") != "stopped") return node;
    for (const Json& finding : list_of(*vm, "findings")) {
        const std::string kind = text_of(finding, "kind"), where = text_of(finding, "node");
        if (kind != "edited" && kind != "stray-edit") continue;
        const bool is_wanted_there = command.vm.to.empty() || command.vm.to == where;
        if (kind != "edited" || !node.empty() || !is_wanted_there || !fits_on(*vm, where))
            return tl::unexpected(wire::ErrorReply{
                {what, "it was edited on " + where + ", and would start without that edit",
                 "run `inquest vm guard " + command.vm.name +
                     "` there to adopt the edit, or `inquest vm start --from-agreed`"},
                wire::Exit::failed});
        node = where;
    }
    return node;
}

}  // namespace

wire::Exit run_vm_start(const Command& command) {
    const std::string& name = command.vm.name;
    const std::string what = name + " does not run";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    if (command.vm.override_veto) {
        if (const auto ended = override_veto(command, what)) return *ended;
        waiting = Waiting(command.vm.timeout);  // the time at the prompt does not count
    }
    const Or<std::string> node = command.vm.from_agreed ? "" : node_of_edit(command, what);
    if (!node) return refused(node.error());
    return have(command, {name, Wanted::running, *node, command.vm.from_agreed},
                {Awaited::State::runs, ""}, what, waiting);
}

wire::Exit run_vm_stop(const Command& command) {
    const std::string& name = command.vm.name;
    const std::string what = name + " is not stopped";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    return have(command, {name, Wanted::stopped, ""}, {Awaited::State::stopped, ""}, what, waiting);
}

wire::Exit run_vm_move(const Command& command) {
    const std::string& name = command.vm.name;
    const std::string& to = command.vm.to;
    const std::string what = name + " is not moved";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<Json> vm = guarded_vm(command, what);
    if (!vm) return refused(vm.error());
    // Else it would be shut down for nothing.
    if (text_of(*vm, "owner") != to && !fits_on(*vm, to))
        return refused(what, to + " could not take it now",
                       "`inquest explain " + name + "` says why, for each node");
    if (const auto edited = node_of_edit(command, what); !edited) return refused(edited.error());
    return have(command, {name, Wanted::running, to}, {Awaited::State::runs, to},
                name + " does not run on " + to, waiting);
}

}  // namespace inquest::cli
