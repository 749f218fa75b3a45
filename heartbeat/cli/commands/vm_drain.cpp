#include "heartbeat/cli/commands/vm_drain.hpp"

#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/text/vm_text.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace inquest::cli {
namespace {

/// Of those that fit the VM, the node with the most memory; it has less afterwards.
std::string place_for(const Json& vm, std::map<std::string, std::int64_t>& free_mib) {
    std::string best;
    for (const Json& one : list_of(vm, "fits")) {
        const std::string node = one.is_string() ? one.get<std::string>() : "";
        if (!free_mib.contains(node)) continue;
        if (best.empty() || free_mib[node] > free_mib[best]) best = node;
    }
    const std::int64_t needed = number_of(vm, "memory_mib").value_or(0);
    if (best.empty() || free_mib[best] < needed) return "";
    free_mib[best] -= needed;
    return best;
}

/// The first VM that has not arrived yet, as a wait names it; empty: they all have.
std::string still_there(const Json& reply, const std::vector<Departure>& leaving) {
    for (const Departure& one : leaving) {
        const Json* vm = vm_of(reply, one.vm);
        if (one.to.empty() || vm == nullptr) continue;
        const std::string state = text_of(*vm, "state");
        const bool is_settled = state == "running" || state == "stopped";
        if (text_of(*vm, "owner") != one.from && is_settled) continue;
        const std::string blocker = vm_blocker(*vm, {Awaited::State::runs, one.to}).value_or("");
        return blocker.empty() ? one.vm + " to leave " + one.from : blocker;
    }
    return "";
}

void warn_of_restarts(const Command& command, const std::vector<Departure>& moved) {
    const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
    for (const Departure& one : moved) {
        const Json* vm = reply && !one.to.empty() ? vm_of(*reply, one.vm) : nullptr;
        const std::string last = vm == nullptr ? "" : text_of(*vm, "last_stop");
        if (!last.empty()) say("warning: " + one.vm + ": " + last + "\n");
    }
}

/// What cannot go now is said at the end. `what`: that not all have gone.
wire::Exit move(const Command& command, const std::vector<Departure>& leaving,
                const std::string& what, Waiting& waiting) {
    std::string stay;
    const bool is_conditional = !leaving.empty() && cluster_level(command) >= 3;
    for (const Departure& one : leaving) {
        if (one.to.empty()) {
            stay += (stay.empty() ? "" : ", ") + one.vm;
            continue;
        }
        // The drain yields to a `vm stop` or `vm move` that commits first.
        const wire::VmWantChange change{
            .vm = one.vm, .node = one.to, .from = is_conditional ? one.from : ""};
        const Or<Agreed> agreed = agree(command, change, what, waiting,
                                        {EntryRefusal::not_wanted, EntryRefusal::not_owner});
        if (!agreed) return refused(agreed.error());
    }
    for (;;) {
        const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
        const std::string blocker = reply ? still_there(*reply, leaving) : reply.error().error.what;
        if (blocker.empty()) break;
        if (!waiting.goes_on(blocker))
            return refused(waiting.ended(what, "see `inquest vm list`", wire::Exit::failed));
    }
    warn_of_restarts(command, leaving);
    if (stay.empty()) return wire::Exit::healthy;
    return refused(
        what, stay + " could not move now",
        "`inquest explain VM` says why; then run the command again, or `inquest vm stop VM`",
        wire::Exit::degraded);
}

using Planner = std::vector<Departure> (*)(const Json&, const std::string&);

/// A node's room is unknown for a moment after a restart or a change of the coordinator.
Or<std::vector<Departure>> planned(const Command& command, const std::string& node, Planner plan,
                                   Waiting& waiting) {
    const Waiting patience("15s");
    for (;;) {
        const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
        if (!reply) return tl::unexpected(reply.error());
        std::vector<Departure> all = plan(*reply, node);
        const auto stays = std::find_if(all.begin(), all.end(),
                                        [](const Departure& one) { return one.to.empty(); });
        const bool is_over =
            patience.left() <= Duration::zero() || waiting.left() <= patience.left();
        if (stays == all.end() || is_over || !waiting.goes_on("a node that can take " + stays->vm))
            return all;
    }
}

}  // namespace

std::vector<Departure> departures(const Json& reply, const std::string& node) {
    std::map<std::string, std::int64_t> free_mib;
    for (const Json& room : list_of(reply, "rooms")) {
        if (text_of(room, "node") != node)
            free_mib[text_of(room, "node")] = number_of(room, "memory_free_mib").value_or(0);
    }
    std::vector<Departure> all;
    for (const Json& vm : list_of(reply, "vms")) {
        if (text_of(vm, "owner") == node && text_of(vm, "wanted") == "running")
            all.push_back({text_of(vm, "name"), node, place_for(vm, free_mib)});
    }
    return all;
}

std::vector<Departure> returns(const Json& reply, const std::string& node) {
    std::vector<Departure> all;
    for (const Json& vm : list_of(reply, "vms")) {
        const std::string owner = text_of(vm, "owner");
        if (text_of(vm, "home") != node || text_of(vm, "wanted") != "running" || owner.empty())
            continue;
        const Json& fits = list_of(vm, "fits");
        const bool can = std::find(fits.begin(), fits.end(), Json(node)) != fits.end();
        all.push_back({text_of(vm, "name"), owner, can ? node : ""});
    }
    return all;
}

wire::Exit drain(const Command& command, const std::string& node, Waiting& waiting) {
    const auto leaving = planned(command, node, departures, waiting);
    if (!leaving) return refused(leaving.error());
    return move(command, *leaving, node + " has not handed over all its VMs", waiting);
}

wire::Exit take_back(const Command& command, const std::string& node, Waiting& waiting) {
    const auto leaving = planned(command, node, returns, waiting);
    if (!leaving) return refused(leaving.error());
    return move(command, *leaving, node + " has not got back all its VMs", waiting);
}

}  // namespace inquest::cli
