// inquest vm unguard: gives a VM back to its hypervisor, and reports which node keeps it.
#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/proxmox_buttons.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/remote/members.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <unistd.h>
#include <utility>

namespace inquest::cli {
namespace {

/// A guard needs about two listings of its hypervisor.
constexpr const char* unguard_awaited = "8s";

/// A guard resumes a VM that has arrived within one listing. A person may have paused it for good.
constexpr const char* start_awaited = "5s";

/// A migrated VM arrives paused, and the guard resumes only guarded VMs. The daemon reports
/// whatever else is wrong.
void await_arrival(const Command& command) {
    Waiting moving(command.vm.timeout);
    std::optional<Waiting> starting;
    bool is_prolonged = false;
    for (;;) {
        const auto reply = ask<api::Vms>(command);
        const api::Vm* vm = reply ? find_vm(*reply, command.vm.name) : nullptr;
        if (vm == nullptr) return;
        if (vm->moving_to) {
            const bool restarts = vm->state == api::VmState::stopping && !command.vm.has_timeout;
            if (restarts && !std::exchange(is_prolonged, true)) moving.extend(vm->shutdown_time);
            if (!moving.goes_on("its move to " + *vm->moving_to)) return;
            continue;
        }
        if (vm->state != api::VmState::starting && vm->state != api::VmState::paused) return;
        if (!starting) starting.emplace(start_awaited);
        if (!starting->goes_on(command.vm.name + " to run")) return;
    }
}

struct PendingNodes {
    std::vector<std::string> all;
    bool is_any_ready = false;  ///< one of them has a guard that answers
};

/// The nodes that have not reported their part yet; nothing where inquestd does not answer.
std::optional<PendingNodes> pending_nodes(const Command& command) {
    const auto reply = ask<api::Vms>(command);
    if (!reply) return std::nullopt;
    PendingNodes pending;
    for (const api::FormerVm& vm : reply->unguarded) {
        if (vm.name != command.vm.name) continue;
        for (const api::PendingNode& node : vm.pending) {
            pending.all.push_back(node.node);
            pending.is_any_ready = pending.is_any_ready || node.reached;
        }
    }
    return pending;
}

std::optional<PendingNodes> await_unguard(const Command& command) {
    Waiting waiting(unguard_awaited);
    for (;;) {
        auto pending = pending_nodes(command);
        if (pending && !pending->is_any_ready) return pending;
        if (!waiting.goes_on("the nodes to tidy their definitions")) return pending;
    }
}

std::string unguard_text(const std::string& name, const std::string& keep_node,
                         const std::optional<PendingNodes>& pending) {
    std::string text = fmt::format("{} keeps the definition of {}.\n", keep_node, name);
    if (!pending) return text + "inquestd does not answer: see `inquest events` for the others.\n";
    std::vector<std::string> others = pending->all;
    if (std::erase(others, keep_node) > 0)
        text += fmt::format(
            "{} has not defined it yet. If that node is up, see `journalctl -u inquest-guardd` "
            "there.\n",
            keep_node);
    text +=
        "Every other node undefines its copy, and saves the XML in "
        "/var/lib/libvirt/inquest/undefined.\n";
    if (!others.empty())
        text += fmt::format(
            "Not done yet on {}: do not start {} there. The hook refuses it, unless that node has "
            "been away since before `vm guard`.\n",
            fmt::join(others, ", "), name);
    return text;
}

/// A line for each VM that starts after this one.
std::string order_warning(const Command& command) {
    const auto all = ask_or_empty<api::Vms>(command);
    std::string text;
    for (const api::Vm& vm : all.vms) {
        if (vm.service && std::ranges::count(vm.service->after, command.vm.name) > 0)
            text += "warning: " + api::label(vm) + " does not wait for " + command.vm.name +
                    " while that is not guarded\n";
    }
    return text;
}

/// By name. A node that cannot be reached is tried only once.
using ReachedNodes = std::map<std::string, Or<remote::Host>>;

/// A node that the cluster has lost is not worth the wait for ssh.
Or<remote::Host> reach_owner(const Command& command, const std::string& node) {
    const auto status = ask_or_empty<api::Status>(command);
    const api::Peer* peer = find_peer(status, node);
    if (peer == nullptr || is_up(*peer)) return remote::reach_member(command, node);
    return tl::unexpected(wire::ErrorReply{
        {"the VMs of " + node + " stay guarded", node + " is silent, and may still run them",
         "repeat the command when it is back or fenced: see `inquest explain " + node + "`"}});
}

/// Only its owner can give up a VM that runs. False after a refusal, which is printed.
bool unguard_on_its_node(const Command& command, ReachedNodes& nodes) {
    await_arrival(command);
    const auto reply = ask_or_empty<api::Vms>(command);
    const api::Vm* vm = find_vm(reply, command.vm.name);
    const std::string owner = vm == nullptr ? reply.node : vm->owner.value_or(reply.node);
    if (owner == reply.node) {
        const Or<Agreed> agreed = unguard_vm(command);
        if (!agreed) refused(agreed.error());
        return agreed.has_value();
    }
    if (!nodes.contains(owner)) {
        const auto& host = nodes.emplace(owner, reach_owner(command, owner)).first->second;
        if (!host) refused(host.error());
    }
    const Or<remote::Host>& host = nodes.at(owner);
    if (!host) return false;
    const remote::Words words{
        "inquest", "vm", "unguard", "--timeout=" + command.vm.timeout, "--", command.vm.name};
    const auto exit = remote::run_attached(*host, words, STDERR_FILENO);
    if (!exit) refused(exit.error().refusal);
    return exit == wire::Exit::healthy;
}

void warn_of_cluster_stop(const api::Vms& reply) {
    std::vector<std::string> stopped;
    for (const api::Vm& vm : reply.vms) {
        if (vm.stops_with_cluster) stopped.push_back(label(vm));
    }
    if (!stopped.empty())
        say("warning: `inquest cluster start` starts no unguarded VM, so these stay off: " +
            listing(stopped) + "\n");
}

wire::Exit unguard_all(Command command) {
    const std::string what = "no VM is unguarded";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const auto reply = ask<api::Vms>(command);
    if (!reply) return refused(reply.error());
    warn_of_cluster_stop(*reply);
    if (!reply->vms.empty() && !may_go_on("Unguard all VMs, and forget their options?"))
        return refused(what, "you have declined", "`inquest vm export` saves the options");
    ReachedNodes nodes;
    std::vector<std::string> unguarded;
    std::vector<std::string> left;
    for (const api::Vm& vm : reply->vms) {
        command.vm.name = exact_name(vm);
        if (unguard_on_its_node(command, nodes))
            unguarded.push_back(vm.name);
        else
            left.push_back(label(vm) + (vm.owner ? " on " + *vm.owner : ""));
    }
    if (!left.empty())
        return refused("not all VMs are unguarded", "it failed for " + listing(left),
                       "correct the cause above, or run the command on their nodes");
    print(command.json ? line({{"vms", unguarded}}) + "\n"
                       : "No VM is guarded. Those that ran keep running.\n");
    return wire::Exit::healthy;
}

}  // namespace

Or<Agreed> unguard_vm(const Command& command) {
    const std::string& name = command.vm.name;
    await_arrival(command);
    Waiting waiting(command.vm.timeout);
    Or<Agreed> agreed = agree(command, wire::VmUnguardChange{name}, name + " is not unguarded",
                              waiting, {EntryRefusal::no_vm});
    if (!agreed) {
        // Another node may apply the same file at the same time.
        const auto vms = ask<api::Vms>(command);
        return vms && find_vm(*vms, name) == nullptr ? Agreed{Agreed::News::no, Json()} : agreed;
    }
    const std::string keep_node = text_of(agreed->answer, "keeper");
    if (agreed->news == Agreed::News::yes && !keep_node.empty())
        say(unguard_text(name, keep_node, await_unguard(command)));
    await_buttons_after_unguard(command);
    return agreed;
}

wire::Exit run_vm_unguard(const Command& command) {
    if (command.vm.all) return unguard_all(command);
    const std::string& name = command.vm.name;
    const std::string what = name + " is not unguarded";
    Waiting catching_up(command.vm.timeout);
    if (const auto behind = catch_up(command, what, catching_up)) return refused(*behind);
    await_arrival(command);
    const std::string warning = order_warning(command);
    Waiting waiting(command.vm.timeout);
    const Or<Agreed> agreed =
        agree(command, wire::VmUnguardChange{name, command.vm.keep_on}, what, waiting);
    if (!agreed) return refused(agreed.error());
    say(warning);
    await_buttons_after_unguard(command);
    const std::string keep_node = text_of(agreed->answer, "keeper");
    const auto pending = keep_node.empty() ? PendingNodes{} : await_unguard(command);
    if (command.json) {
        print(line({{"unguarded", name},
                    {"keeper", keep_node.empty() ? Json() : Json(keep_node)},
                    {"pending", pending ? Json(pending->all) : Json()}}) +
              "\n");
        return wire::Exit::healthy;
    }
    print(name +
          " is no longer guarded: nothing restarts it, and nothing keeps it from being started "
          "twice\n");
    if (!keep_node.empty()) print(unguard_text(name, keep_node, pending));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
