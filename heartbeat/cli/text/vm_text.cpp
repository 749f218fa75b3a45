#include "heartbeat/cli/text/vm_text.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/assess.hpp"
#include "heartbeat/vm_options/options.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

constexpr const char* none_guarded =
    "No VM is guarded. Run `inquest vm guard NAME`; see docs/vms.md.\n";

std::string comma_list(const std::vector<std::string>& list) { return join(list, ", "); }

std::string stranded_vms(const api::Vms& reply, const api::Room& room) {
    std::vector<std::string> labels = room.stranded;
    for (std::string& name : labels) name = vm_label(reply, name);
    return comma_list(labels);
}

/// Empty: the node takes VMs. Its own last report may be older than the list.
std::string why_no_vms(const api::Room& room, const api::Health& list) {
    if (!room.obstacle.empty()) return room.obstacle;
    if (!room.trouble.empty()) return room.trouble;
    if (!room.enforces) return "its watchdog is not open";
    constexpr health::Causes barring = health::away | health::closed | health::alone;
    for (const api::Item& item : flat_items(list)) {
        if (item.node == room.node && (health::row_of(item).is & barring) != 0) return item.what;
    }
    return "";
}

bool is_wanted(const api::Vm& vm) { return vm.wanted != TargetRole::stopped; }

/// Who has stopped it wants it so; whoever wants it running wants it on its owner.
std::string health_line(const api::Service& service) {
    const std::string& check = service.health;
    const Duration timeout = service.health_timeout;
    return check.empty() ? ""
                         : check + "; restarts it after failing for " + format_duration(timeout);
}

std::string order_line(const api::Service& service) {
    if (service.after.empty()) return "";
    const auto delay = service.after_delay;
    return comma_list(service.after) +
           (delay > Duration::zero() ? ", with a delay of " + format_duration(*delay) : "") +
           "; waits at most " + format_duration(service.after_timeout);
}

std::string preference_line(const api::Service& service) {
    const char* const failback =
        !service.failback ? ""
        : service.placed_by_hand
            ? "; no failback until its next failover, since it was moved by hand"
            : "; with failback";
    return comma_list(service.prefer) + failback;
}

bool is_well(const api::Vm& vm) {
    const api::Word<api::VmState>& state = vm.state;
    const auto& findings = vm.findings;
    const auto alerts = [](const api::VmFinding& finding) { return finding.alert; };
    return vm.storage.empty() && std::none_of(findings.begin(), findings.end(), alerts) &&
           (is_wanted(vm) ? state == api::VmState::running : state != api::VmState::unknown);
}

std::string painted_state(const Screen& screen, const api::Vm& vm) {
    const api::Word<api::VmState>& state = vm.state;
    const bool moves = state == api::VmState::starting || state == api::VmState::stopping;
    const Tone tone = is_well(vm) ? (state == api::VmState::running ? Tone::good : Tone::plain)
                      : moves     ? Tone::warning
                                  : Tone::bad;
    return paint(screen, tone, state.text());
}

std::string vm_remarks(const api::Vm& vm) {
    std::string text = vm.why;
    if (text.empty() && vm.stops_with_cluster && is_wanted(vm)) text = "later VMs stop first";
    if (const std::string& last = vm.last_stop; text.empty() && !last.empty())
        text = "last stop: " + last;
    if (const auto age = vm.seen)
        text += (text.empty() ? "" : "; ") + ("last seen " + format_duration(*age) + " ago");
    if (const std::string to = vm.moving_to.value_or(""); text.empty() && !to.empty())
        text = "moving to " + to;
    if (const std::string& storage = vm.storage; !storage.empty())
        text +=
            (text.empty() ? "" : "; ") +
            ("its disk " + storage + (vm.storage_full ? " takes no writes" : " does not answer"));
    return text;
}

/// Empty where the default of the guard holds.
std::string timeout_text(Duration timeout) {
    return timeout == Duration::zero() ? "" : text(timeout);
}

std::string findings(const Screen& screen, const api::Vm& vm) {
    std::string text;
    for (const api::VmFinding& finding : vm.findings)
        text += paragraph(label(vm) + ": ", finding.what + ": " + finding.remedy, screen.width);
    return text;
}

std::string or_none(std::string text, const char* none) { return text.empty() ? none : text; }

std::string memory(const api::Vm& vm) {
    return std::to_string(vm.memory_mib) + " MiB, " + std::to_string(vm.vcpus) +
           (vm.vcpus == 1 ? " processor" : " processors");
}

std::string history(const std::vector<api::VmRecord>& list, const std::string& heading) {
    std::string text;
    for (const api::VmRecord& failure : list) {
        const std::string& why = failure.why;
        const auto what = failure.what.known().value_or(VmFailure::What::start_failed);
        const bool is_free =
            is_failure(what) && !failure.uses_restart && what != VmFailure::What::unhealthy;
        text += "  " + failure.time + "  " + std::string(predicate(what)) + " on " + failure.node +
                (why.empty() ? "" : ": " + why) + (is_free ? " (uses no restart)\n" : "\n");
    }
    return text.empty() ? "" : "\n" + heading + ":\n" + text;
}

std::string failed_move(const api::Vm& vm) {
    return vm.failed_move ? "to " + vm.failed_move->to + ": " + vm.failed_move->why : "";
}

std::string huge_pages(const api::Room& room) {
    std::vector<std::string> pools;
    for (const api::HugePages& pool : room.huge_pages)
        if (pool.free_mib > 0)
            pools.push_back(std::to_string(pool.free_mib) + " MiB in " +
                            std::to_string(pool.page_kib) + " KiB");
    return join(pools, ", ");
}

std::string mib(std::optional<std::int64_t> size) {
    return size ? std::to_string(*size) + " MiB" : "";
}

}  // namespace

std::string vm_label(const api::Vms& reply, const std::string& name) {
    const api::Vm* vm = find_vm(reply, name);
    return vm == nullptr ? name : label(*vm);
}

const api::Vm* vm_by_uuid(const api::Vms& reply, const std::string& uuid) {
    const auto& all = reply.vms;
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const api::Vm& vm) { return vm.uuid == uuid; });
    return found == all.end() ? nullptr : &*found;
}

std::string vm_list_text(const Screen& screen, const api::Vms& reply) {
    std::string found;
    Column names{"vm", {}}, states{"state", {}}, owners{"node", {}}, priorities{"priority", {}},
        sizes{"needs", {}}, remarks_of{"remarks", {}};
    for (const api::Vm& vm : reply.vms) {
        names.cells.push_back(label(vm));
        states.cells.push_back(painted_state(screen, vm));
        owners.cells.push_back(or_none(vm.owner.value_or(""), "-"));
        priorities.cells.push_back(std::to_string(vm.priority));
        sizes.cells.push_back(memory(vm));
        remarks_of.cells.push_back(vm_remarks(vm));
        found += findings(screen, vm);
    }
    if (names.cells.empty() && !reply.ledger)
        return "No VM is guarded. This node has no ledger; see `inquest status`.\n"
               "If it was a member, its former VMs may run elsewhere: do not start them here.\n";
    if (names.cells.empty()) return none_guarded;
    return table(screen, {names, states, owners, priorities, sizes, remarks_of}) +
           (found.empty() ? "" : "\n" + found);
}

wire::Exit vm_list_exit(const api::Vms& reply) {
    const auto& all = reply.vms;
    return std::all_of(all.begin(), all.end(), is_well) ? wire::Exit::healthy
                                                        : wire::Exit::degraded;
}

std::string vm_text(const Screen& screen, const api::Vm& vm) {
    const std::string owner = vm.owner.value_or("");
    std::string text = paint(screen, Tone::strong, label(vm)) + ": " + painted_state(screen, vm) +
                       (owner.empty() ? "" : " on " + owner) + "\n";
    if (const std::string more = vm_remarks(vm); !more.empty())
        text += paragraph("", more, screen.width);
    text += findings(screen, vm);
    const std::string window = format_duration(vm.window);
    const std::string home = vm.home.value_or("");
    const api::Service service = vm.service.value_or(api::Service{});
    std::vector<std::pair<const char*, std::string>> lines{
        {"uuid", vm.uuid},
        {"requested", vm.wanted.text()},
        {"goes back to", home.empty() ? "" : home + ", when its maintenance ends"},
        {"epoch", std::to_string(vm.epoch)},
        {"needs", memory(vm)},
        {"priority", std::to_string(vm.priority)},
        {"group", or_none(vm.group, "none")},
        {"nodes", or_none(comma_list(vm.nodes), "all")},
        {"when isolated", vm.on_isolation.text()},
        {"restarts",
         "at most " + std::to_string(vm.restarts) + " in " + window +
             (!vm.service || vm.service->health.empty() ? ""
                                                        : ", and as many for its health check")},
        {"on shutdown", vm.on_shutdown.text()},
        {"shutdown timeout", timeout_text(std::max(vm.shutdown_timeout, vm.shutdown_time))},
        {"startup", vm.startup},
        {"migration timeout", timeout_text(vm.migration_timeout.value_or(Duration::zero()))},
        {"on storage loss", service.on_storage_loss.text()},
        {"on network loss", service.on_network_loss.text()},
        {"health check", health_line(service)},
        {"starts after", order_line(service)},
        {"prefers", preference_line(service)},
    };
    std::map<std::string, std::string> options = vm.options;
    for (const vm_options::Option& row : vm_options::all_options()) {
        if (row.label != nullptr) lines.emplace_back(row.label, options[row.name]);
    }
    lines.emplace_back("failed move", failed_move(vm));
    lines.emplace_back("probes", or_none(comma_list(vm.probes), "none"));
    lines.emplace_back("storages", comma_list(vm.storages));
    lines.emplace_back("domain", vm.domain);
    text += "\n";
    constexpr std::size_t indent = 19;
    for (const auto& [name, value] : lines)
        if (!value.empty())
            text += paragraph(padded(std::string(name) + " ", indent), value, screen.width);
    return text + history(vm.failures, "Failures and unplanned stops") +
           history(vm.actions, "Actions by hand, and other events");
}

std::optional<std::string> vm_blocker(const api::Vm& vm, const Awaited& awaited) {
    const api::Word<api::VmState>& state = vm.state;
    const std::string owner = vm.owner.value_or("");
    const std::string why = vm_remarks(vm);
    const std::string name = label(vm);
    const std::string progress = why.empty() ? "" : ": " + why;
    if (awaited.state == Awaited::State::stopped) {
        if (owner.empty() && state == api::VmState::stopped) return std::nullopt;
        return state == api::VmState::unknown
                   ? "news of " + name + ": " + why
                   : name + " to end" + (owner.empty() ? "" : " on " + owner) + progress;
    }
    if (!awaited.on.empty() && !owner.empty() && owner != awaited.on &&
        state != api::VmState::unknown)
        return name + " to leave " + owner + progress;
    if (state == api::VmState::running && !owner.empty()) return std::nullopt;
    if (state == api::VmState::waiting || (state == api::VmState::failed && owner.empty()))
        return "a place for " + name + ": " + why;
    if (state == api::VmState::unknown) return "news of " + name + ": " + why;
    if (state == api::VmState::vetoed && vm.reason == wire::VmReason::disk_locked)
        return name + " to start on " + owner + progress;
    if (state == api::VmState::vetoed)
        return name + " to give no sign of life elsewhere: " + why + " (`inquest vm start " +
               shell_name(vm.name, "", "--override-veto") +
               "`, if you have seen that it runs nowhere)";
    if (state == api::VmState::failed) return "another attempt on " + owner + ": " + why;
    const std::string place = owner.empty() ? "" : " on " + owner;
    return state == api::VmState::paused ? name + " to resume" + place + progress
                                         : name + " to start" + place;
}

std::optional<wire::ErrorReply> override_refusal(const api::Vm& vm, const std::string& what) {
    if (vm.state != api::VmState::vetoed)
        return wire::ErrorReply{
            {what, "no sign of life keeps it from being started: it is " + vm.state.text(),
             "leave --override-veto out; `inquest explain " + shell_name(vm.name) + "` says more"},
            wire::Exit::failed};
    if (vm.reason != wire::VmReason::disk_locked) return std::nullopt;
    return wire::ErrorReply{
        {what, vm.why,
         "--override-veto breaks no lock. If the VM's last node has failed, the file server may "
         "still hold that node's lock; otherwise find the process that has the disk open. The VM "
         "starts by itself once the lock is gone"},
        wire::Exit::failed};
}

bool is_given_up_since(const api::Vm& vm, std::uint64_t epoch) {
    // A VM that only waits for its next try is `failed` too.
    return vm.state == api::VmState::failed && !vm.owner && vm.epoch > epoch &&
           std::ranges::count_if(vm.failures, &api::VmRecord::uses_restart) > vm.restarts;
}

std::string placement_warnings(const api::Vm& vm) {
    std::string text;
    if (vm.group == "none")
        text +=
            "warning: " + vm.name +
            " is in an anti-affinity group named none; `--group ''` removes it from that group\n";
    for (const api::VmFinding& found : vm.findings) {
        if (found.kind != "group" && found.kind != "outside-nodes") continue;
        text += "warning: " + vm.name + ": " + found.what + "; " + found.remedy + "\n";
        if (found.kind == "outside-nodes" && vm.fits.empty())
            text += "warning: none of its --nodes can take " + vm.name +
                    " now, so it stays down after a crash\n";
    }
    return text;
}

std::string reserve_warning(const api::Vms& reply) {
    for (const api::Room& room : reply.rooms) {
        if (room.stranded.empty()) continue;
        return "warning: the cluster would not survive the loss of " + room.node +
               ", since no other node could take " + stranded_vms(reply, room) +
               "; see `inquest capacity`\n";
    }
    return "";
}

std::string capacity_text(const Screen& screen, const api::Vms& reply, const api::Health& list) {
    if (reply.vms.empty()) return none_guarded + forecast_text(screen, reply);
    Column nodes{"node", {}}, frees{"free", {}}, promised{"promised", {}},
        placeable{"placeable", {}}, pages{"huge pages", {}}, alls{"memory", {}},
        states{"takes VMs", {}}, without{"if it was lost", {}};
    // They stand below the table, which has no room for them in 80 columns.
    std::string reasons;
    for (const api::Room& room : reply.rooms) {
        if (room.role == Role::witness) continue;
        nodes.cells.push_back(room.node);
        frees.cells.push_back(std::to_string(room.memory_free_mib) + " MiB");
        promised.cells.push_back(mib(room.memory_promised_mib));
        placeable.cells.push_back(mib(room.memory_placeable_mib));
        pages.cells.push_back(huge_pages(room));
        alls.cells.push_back(std::to_string(room.memory_mib) + " MiB");
        const std::string why = why_no_vms(room, list);
        states.cells.emplace_back(why.empty() ? "yes" : "no");
        if (!why.empty())
            reasons += paragraph("", room.node + " takes no VMs: " + why + ".", screen.width);
        const std::string stranded = stranded_vms(reply, room);
        if (!stranded.empty())
            without.cells.push_back(paint(screen, Tone::bad, "NO PLACE") + " for " + stranded);
        else if (never_fails_over(reply, room.node))
            without.cells.push_back("fit, " + paint(screen, Tone::bad, "no failover"));
        else
            without.cells.push_back(paint(screen, Tone::good, "all find a place"));
    }
    return table(screen, {nodes, frees, promised, placeable, pages, alls, states, without}) +
           reasons + forecast_text(screen, reply);
}

wire::Exit capacity_exit(const api::Vms& reply) {
    const auto& rooms = reply.rooms;
    const bool all_fit = std::all_of(rooms.begin(), rooms.end(),
                                     [](const api::Room& room) { return room.stranded.empty(); });
    return all_fit ? wire::Exit::healthy : wire::Exit::degraded;
}

}  // namespace inquest::cli
