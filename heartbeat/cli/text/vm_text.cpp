#include "heartbeat/cli/text/vm_text.hpp"

#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bus/lock_veto.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

constexpr const char* none_guarded =
    "No VM is guarded. Run `inquest vm guard NAME` on a node that has the VM; see "
    "docs/guides/vms.md.\n";

std::string comma_list(const Json& list) {
    std::string text;
    for (const Json& one : list) {
        if (one.is_string())
            text += (text.empty() ? "" : ", ") + clean(one.get_ref<const std::string&>());
    }
    return text;
}

/// Empty: the node takes VMs.
std::string why_no_vms(const Json& room) {
    for (const char* field : {"obstacle", "trouble"}) {
        if (std::string why = text_of(room, field); !why.empty()) return why;
    }
    return flag_of(room, "enforces") ? "" : "its watchdog is not open";
}

bool is_wanted(const Json& vm) { return text_of(vm, "wanted") != "stopped"; }

/// Who has stopped it wants it so; whoever wants it running wants it on its owner.
std::string health_line(const Json& service) {
    const std::string check = text_of(service, "health");
    const Duration timeout = age_of(service, "health_timeout_ms").value_or(Duration::zero());
    return check.empty() ? ""
                         : check + "; restarts it after failing for " + format_duration(timeout);
}

std::string order_line(const Json& service) {
    if (list_of(service, "after").empty()) return "";
    const auto delay = age_of(service, "after_delay_ms");
    return comma_list(list_of(service, "after")) +
           (delay > Duration::zero() ? ", with a delay of " + format_duration(*delay) : "") +
           "; waits at most " +
           format_duration(age_of(service, "after_timeout_ms").value_or(Duration::zero()));
}

std::string preference_line(const Json& service) {
    const char* const failback =
        !flag_of(service, "failback") ? ""
        : flag_of(service, "placed_by_hand")
            ? "; no failback until its next failover, since it was moved by hand"
            : "; with failback";
    return comma_list(list_of(service, "prefer")) + failback;
}

bool is_well(const Json& vm) {
    const std::string state = text_of(vm, "state");
    const Json& findings = list_of(vm, "findings");
    const auto alerts = [](const Json& finding) { return flag_of(finding, "alert"); };
    return text_of(vm, "storage").empty() &&
           std::none_of(findings.begin(), findings.end(), alerts) &&
           (is_wanted(vm) ? state == "running" : state != "unknown");
}

std::string painted_state(const Screen& screen, const Json& vm) {
    const std::string state = text_of(vm, "state");
    const bool moves = state == "starting" || state == "stopping";
    const Tone tone = is_well(vm) ? (state == "running" ? Tone::good : Tone::plain)
                      : moves     ? Tone::warning
                                  : Tone::bad;
    return paint(screen, tone, state);
}

std::string vm_remarks(const Json& vm) {
    std::string text = text_of(vm, "why");
    if (const std::string last = text_of(vm, "last_stop"); text.empty() && !last.empty())
        text = "last stop: " + last;
    if (const auto age = age_of(vm, "seen_ms"))
        text += (text.empty() ? "" : "; ") + ("last seen " + format_duration(*age) + " ago");
    if (const std::string to = text_of(vm, "moving_to"); text.empty() && !to.empty())
        text = "moving to " + to;
    if (const std::string storage = text_of(vm, "storage"); !storage.empty())
        text += (text.empty() ? "" : "; ") + ("its disk " + storage + " does not answer");
    return text;
}

/// Empty where the default of the guard holds.
std::string timeout_text(const Json& vm, const char* field) {
    const Duration timeout = age_of(vm, field).value_or(Duration::zero());
    return timeout == Duration::zero() ? "" : text(timeout);
}

std::string findings(const Screen& screen, const Json& vm) {
    std::string text;
    for (const Json& finding : list_of(vm, "findings"))
        text +=
            paragraph(text_of(vm, "name") + ": ",
                      text_of(finding, "what") + ": " + text_of(finding, "remedy"), screen.width);
    return text;
}

std::string or_none(std::string text, const char* none) { return text.empty() ? none : text; }

std::string memory(const Json& vm) {
    return text_of(vm, "memory_mib") + " MiB, " + text_of(vm, "vcpus") +
           (number_of(vm, "vcpus") == 1 ? " processor" : " processors");
}

std::string history(const Json& list, const std::string& heading) {
    std::string text;
    for (const Json& failure : list) {
        const std::string why = text_of(failure, "why");
        const auto what = from_word<VmFailure::What>(text_of(failure, "what"))
                              .value_or(VmFailure::What::start_failed);
        text += "  " + text_of(failure, "time") + "  " + std::string(predicate(what)) + " on " +
                text_of(failure, "node") + (why.empty() ? "" : ": " + why) +
                (is_failure(what) && failure.contains("uses_restart") &&
                         !flag_of(failure, "uses_restart")
                     ? " (used no restart)\n"
                     : "\n");
    }
    return text.empty() ? "" : "\n" + heading + " since the last manual start:\n" + text;
}

std::string failed_move(const Json& vm) {
    const Json& move = object_of(vm, "failed_move");
    return move.empty() ? "" : "to " + text_of(move, "to") + ": " + text_of(move, "why");
}

std::string huge_pages(const Json& room) {
    std::vector<std::string> pools;
    for (const Json& pool : list_of(room, "huge_pages"))
        if (number_of(pool, "free_mib") > 0)
            pools.push_back(text_of(pool, "free_mib") + " MiB in " + text_of(pool, "page_kib") +
                            " KiB");
    return join(pools, ", ");
}

/// Empty where an older inquestd does not report the field.
std::string mib(const Json& room, const char* field) {
    return number_of(room, field) ? text_of(room, field) + " MiB" : "";
}

}  // namespace

const Json* vm_of(const Json& reply, const std::string& name) {
    const Json& all = list_of(reply, "vms");
    const auto found = std::find_if(all.begin(), all.end(),
                                    [&](const Json& vm) { return text_of(vm, "name") == name; });
    return found == all.end() ? nullptr : &*found;
}

const Json* vm_by_uuid(const Json& reply, const std::string& uuid) {
    const Json& all = list_of(reply, "vms");
    const auto found = std::find_if(all.begin(), all.end(),
                                    [&](const Json& vm) { return text_of(vm, "uuid") == uuid; });
    return found == all.end() ? nullptr : &*found;
}

std::string vm_list_text(const Screen& screen, const Json& reply) {
    std::string found;
    Column names{"vm", {}}, states{"state", {}}, owners{"node", {}}, priorities{"priority", {}},
        sizes{"needs", {}}, remarks_of{"remarks", {}};
    for (const Json& vm : list_of(reply, "vms")) {
        names.cells.push_back(text_of(vm, "name"));
        states.cells.push_back(painted_state(screen, vm));
        owners.cells.push_back(or_none(text_of(vm, "owner"), "-"));
        priorities.cells.push_back(text_of(vm, "priority"));
        sizes.cells.push_back(memory(vm));
        remarks_of.cells.push_back(vm_remarks(vm));
        found += findings(screen, vm);
    }
    if (names.cells.empty()) return none_guarded;
    return table(screen, {names, states, owners, priorities, sizes, remarks_of}) +
           (found.empty() ? "" : "\n" + found);
}

wire::Exit vm_list_exit(const Json& reply) {
    const Json& all = list_of(reply, "vms");
    return std::all_of(all.begin(), all.end(), is_well) ? wire::Exit::healthy
                                                        : wire::Exit::degraded;
}

std::string vm_text(const Screen& screen, const Json& vm) {
    const std::string owner = text_of(vm, "owner");
    std::string text = paint(screen, Tone::strong, text_of(vm, "name")) + ": " +
                       painted_state(screen, vm) + (owner.empty() ? "" : " on " + owner) + "\n";
    if (const std::string more = vm_remarks(vm); !more.empty())
        text += paragraph("", more, screen.width);
    text += findings(screen, vm);
    const std::string window = format_duration(age_of(vm, "window_ms").value_or(Duration::zero()));
    const std::string home = text_of(vm, "home");
    const Json& service = object_of(vm, "service");
    const std::vector<std::pair<const char*, std::string>> lines{
        {"uuid", text_of(vm, "uuid")},
        {"requested", text_of(vm, "wanted")},
        {"goes back to", home.empty() ? "" : home + ", when its maintenance ends"},
        {"epoch", text_of(vm, "epoch")},
        {"needs", memory(vm)},
        {"priority", text_of(vm, "priority")},
        {"group", or_none(text_of(vm, "group"), "none")},
        {"nodes", or_none(comma_list(list_of(vm, "nodes")), "all")},
        {"when isolated", text_of(vm, "on_isolation")},
        {"restarts", "at most " + text_of(vm, "restarts") + " in " + window},
        {"on shutdown", text_of(vm, "on_shutdown")},
        {"shutdown timeout", timeout_text(vm, "shutdown_timeout_ms")},
        {"migration timeout", timeout_text(vm, "migration_timeout_ms")},
        {"on storage loss", text_of(service, "on_storage_loss")},
        {"on network loss", text_of(service, "on_network_loss")},
        {"health check", health_line(service)},
        {"starts after", order_line(service)},
        {"prefers", preference_line(service)},
        {"spread", text_of(service, "spread")},
        {"together", text_of(service, "together")},
        {"failed move", failed_move(vm)},
        {"probes", or_none(comma_list(list_of(vm, "probes")), "none")},
        {"storages", comma_list(list_of(vm, "storages"))},
        {"domain", text_of(vm, "domain")},
    };
    text += "\n";
    constexpr std::size_t indent = 19;
    for (const auto& [name, value] : lines)
        if (!value.empty())
            text += paragraph(padded(std::string(name) + " ", indent), value, screen.width);
    return text + history(list_of(vm, "failures"), "Failures and unplanned stops") +
           history(list_of(vm, "actions"), "Actions by hand");
}

std::optional<std::string> vm_blocker(const Json& vm, const Awaited& awaited) {
    const std::string state = text_of(vm, "state");
    const std::string owner = text_of(vm, "owner");
    const std::string why = vm_remarks(vm);
    const std::string name = text_of(vm, "name");
    const std::string progress = why.empty() ? "" : ": " + why;
    if (awaited.state == Awaited::State::stopped) {
        if (owner.empty() && state == "stopped") return std::nullopt;
        return state == "unknown"
                   ? "news of " + name + ": " + why
                   : name + " to end" + (owner.empty() ? "" : " on " + owner) + progress;
    }
    if (!awaited.on.empty() && !owner.empty() && owner != awaited.on && state != "unknown")
        return name + " to leave " + owner + progress;
    if (state == "running" && !owner.empty()) return std::nullopt;
    if (state == "waiting" || (state == "failed" && owner.empty()))
        return "a place for " + name + ": " + why;
    if (state == "unknown") return "news of " + name + ": " + why;
    if (state == "vetoed" && wire::says_disk_locked(text_of(vm, "why")))
        return name + " to start on " + owner + progress;
    if (state == "vetoed")
        return name + " to give no sign of life elsewhere: " + why +
               " (`inquest vm start --override-veto`, if you have seen that it runs nowhere)";
    if (state == "failed") return "another attempt on " + owner + ": " + why;
    const std::string place = owner.empty() ? "" : " on " + owner;
    return state == "paused" ? name + " to resume" + place + progress : name + " to start" + place;
}

std::string reserve_warning(const Json& reply) {
    for (const Json& room : list_of(reply, "rooms")) {
        const Json& stranded = list_of(room, "stranded");
        if (stranded.empty()) continue;
        return "warning: the cluster would not survive the loss of " + text_of(room, "node") +
               ", since no other node could take " + comma_list(stranded) +
               "; see `inquest capacity`\n";
    }
    return "";
}

std::string capacity_text(const Screen& screen, const Json& reply) {
    if (list_of(reply, "vms").empty()) return none_guarded + forecast_text(screen, reply);
    Column nodes{"node", {}}, frees{"free", {}}, promised{"promised", {}},
        placeable{"placeable", {}}, pages{"huge pages", {}}, alls{"memory", {}},
        states{"takes VMs", {}}, without{"if it was lost", {}};
    // They stand below the table, which has no room for them in 80 columns.
    std::string reasons;
    for (const Json& room : list_of(reply, "rooms")) {
        if (text_of(room, "role") == "witness") continue;
        nodes.cells.push_back(text_of(room, "node"));
        frees.cells.push_back(text_of(room, "memory_free_mib") + " MiB");
        promised.cells.push_back(mib(room, "memory_promised_mib"));
        placeable.cells.push_back(mib(room, "memory_placeable_mib"));
        pages.cells.push_back(huge_pages(room));
        alls.cells.push_back(text_of(room, "memory_mib") + " MiB");
        const std::string why = why_no_vms(room);
        states.cells.emplace_back(why.empty() ? "yes" : "no");
        if (!why.empty())
            reasons +=
                paragraph("", text_of(room, "node") + " takes no VMs: " + why + ".", screen.width);
        const std::string stranded = comma_list(list_of(room, "stranded"));
        if (!stranded.empty())
            without.cells.push_back(paint(screen, Tone::bad, "NO PLACE") + " for " + stranded);
        else if (never_fails_over(reply, text_of(room, "node")))
            without.cells.push_back("fit, " + paint(screen, Tone::bad, "no failover"));
        else
            without.cells.push_back(paint(screen, Tone::good, "all find a place"));
    }
    return table(screen, {nodes, frees, promised, placeable, pages, alls, states, without}) +
           reasons + forecast_text(screen, reply);
}

wire::Exit capacity_exit(const Json& reply) {
    const Json& rooms = list_of(reply, "rooms");
    const bool all_fit = std::all_of(rooms.begin(), rooms.end(), [](const Json& room) {
        return list_of(room, "stranded").empty();
    });
    return all_fit ? wire::Exit::healthy : wire::Exit::degraded;
}

}  // namespace inquest::cli
