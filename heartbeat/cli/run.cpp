#include "heartbeat/cli/run.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/client/permissions.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/commands/check.hpp"
#include "heartbeat/cli/commands/health.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/local_checks.hpp"
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/commands/past.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/commands/rdma_selftest.hpp"
#include "heartbeat/cli/commands/vm_batch.hpp"
#include "heartbeat/cli/commands/watching.hpp"
#include "heartbeat/cli/commands/why_rebooted.hpp"
#include "heartbeat/cli/doctor.hpp"
#include "heartbeat/cli/drill/drill.hpp"
#include "heartbeat/cli/import/import.hpp"
#include "heartbeat/cli/setup/setup.hpp"
#include "heartbeat/cli/text/config_keys_text.hpp"
#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/explain_text.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "heartbeat/cli/text/paths_text.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/cli/text/why_rebooted_text.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/vm_options/options.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace inquest::cli {
namespace {

// ---- status ------------------------------------------------------------------------------------

wire::Exit run_status(const Command& command) {
    if (command.watch) return watch_status(command);
    const Or<health::Survey> seen = survey_node(command);
    if (!seen) return refused(seen.error());
    print(status_drawing(command, screen_here(), *seen));
    return seen->status_exit;
}

// ---- The other verbs ---------------------------------------------------------------------------

wire::Exit run_paths(const Command& command) {
    const auto paths = ask<api::Paths>(command);
    if (!paths) return refused(paths.error());
    print(command.json ? paths->json + "\n" : paths_text(screen_here(), *paths));
    return wire::Exit::healthy;
}

/// A list in the daemon's own text, so that `--json` keeps the fields of a later release.
Json raw_list(const std::string& reply, const char* name) {
    return list_of(parse_reply(reply).value_or(Json()), name);
}

wire::Exit run_explain(const Command& command) {
    Or<Json> reply = ask(command, {.verb = wire::Verb::explain, .node = command.node});
    if (!reply) return refused(reply.error());
    add_ceph_evidence(command, *reply);
    print(command.json ? line(*reply) + "\n" : explain_text(screen_here(), *reply));
    return wire::Exit::healthy;
}

/// What the nodes and devices are is part of the status: here it is shown by itself.
wire::Exit run_fence_status(const Command& command) {
    const Or<health::Survey> seen = survey_node(command);
    if (!seen) return refused(seen.error());
    const std::string& json = seen->status.json;
    print(command.json ? line({{"fence", raw_list(json, "fence")},
                               {"fenceable", raw_list(json, "fenceable")},
                               {"warnings", raw_list(json, "fence_warnings")}}) +
                             "\n"
                       : fence_status_text(screen_here(), seen->status, seen->list));
    return fence_status_exit(seen->status);
}

// ---- Guarded VMs -------------------------------------------------------------------------------

wire::Exit run_vm_list(const Command& command) {
    const auto reply = ask<api::Vms>(command);
    if (!reply) return refused(reply.error());
    print(command.json ? reply->json + "\n" : vm_list_text(screen_here(), *reply));
    return vm_list_exit(*reply);
}

wire::Exit run_capacity(const Command& command) {
    if (command.json) {
        const auto reply = ask<api::Vms>(command);
        if (!reply) return refused(reply.error());
        print(reply->json + "\n");
        return capacity_exit(*reply);
    }
    const Or<health::Survey> seen = survey_node(command);
    if (!seen) return refused(seen.error());
    print(capacity_text(screen_here(), seen->vms, seen->list));
    return capacity_exit(seen->vms);
}

wire::Exit run_vm_show(const Command& command) {
    const auto reply = ask<api::Vms>(command);
    if (!reply) return refused(reply.error());
    const api::Vm* vm = find_vm(*reply, command.vm.name);
    if (vm == nullptr)
        return refused("nothing to show", "no VM of the name " + command.vm.name + " is guarded",
                       "see `inquest vm list`");
    print(command.json ? vm_json(*reply, *vm) + "\n" : vm_text(screen_here(), *vm));
    return wire::Exit::healthy;
}

wire::Exit run_events(const Command& command) {
    const Or<wire::Request> request = events_request(command);
    if (!request) return refused(request.error());
    Or<Client> client = Client::connect(command.run);
    if (!client) return refused(client.error());
    if (const auto sent = client->send(*request); !sent) return refused(sent.error());
    const Screen screen = screen_here();
    for (;;) {
        const Or<Json> event =
            receive(*client, command.follow ? Client::Wait::for_ever : Client::Wait::bounded);
        if (!event) return refused(event.error());
        if (is_end(*event)) return wire::Exit::healthy;
        print(command.json ? line(Json::parse(incidents::with_entry(line(*event)))) + "\n"
                           : event_text(screen, *event));
    }
}

/// From files, so that it can be asked where inquestd does not start.
wire::Exit run_why_rebooted(const Command& command) {
    reboot_reason::Places places;
    places.etc = command.etc;
    places.state = command.state;
    if (is_denied(command.state / reboot_reason::run_file)) {
        // The copies do not say how the newest run has ended.
        places.state = command.run;
        if (!Client::connect(command.run) ||
            ::access((places.state / reboot_reason::run_file).c_str(), R_OK) != 0)
            return refused("not permitted",
                           "no running inquestd shares the records in " + command.state.string(),
                           "run this as root", wire::Exit::not_permitted);
    }
    const Json conclusions = why_rebooted(places, command.run, wall_now());
    print(command.json ? line(conclusions) + "\n" : why_rebooted_text(screen_here(), conclusions));
    return wire::Exit::healthy;
}

wire::Exit run_config_check(const Command& command) {
    const std::filesystem::path folder = command.checked.value_or(command.etc);
    const Findings findings = check_folder(folder);
    print(command.json ? line(findings_json(findings)) + "\n"
                       : findings_text(screen_here(), folder, findings));
    if (folder == command.etc) note_restorable_config(command);
    if (is_ordinary_user(folder))
        say("note: only root can check the keys, the fence agents and their secrets\n");
    return findings_exit(findings);
}

wire::Exit run_config_keys(const Command& command) {
    print(command.json ? line(config_keys_json()) + "\n" : config_keys_text(screen_here()));
    return wire::Exit::healthy;
}

wire::Exit dispatch(const Command& command) {
    switch (command.verb) {
        case Verb::health: return run_health(command);
        case Verb::status: return run_status(command);
        case Verb::check: return run_check(command);
        case Verb::paths: return run_paths(command);
        case Verb::explain: return run_explain(command);
        case Verb::events: return run_events(command);
        case Verb::why_rebooted: return run_why_rebooted(command);
        case Verb::incident_list: return run_incident_list(command);
        case Verb::incident_show: return run_incident_show(command);
        case Verb::incident_export: return run_incident_export(command);
        case Verb::history: return run_history(command);
        case Verb::report: return run_report(command);
        case Verb::notify: return run_notify(command);
        case Verb::config_check: return run_config_check(command);
        case Verb::config_keys: return run_config_keys(command);
        case Verb::doctor: return run_doctor(command);
        case Verb::setup: return setup::run_setup(command, run);
        case Verb::drill: return drill::run_drill(command);
        case Verb::import_proxmox: return importing::run_proxmox(command);
        case Verb::import_pacemaker: return importing::run_pacemaker(command);
        case Verb::upgrade: return run_upgrade(command);
        case Verb::bundle: return run_bundle(command);
        case Verb::init: return run_init(command);
        case Verb::invite: return run_invite(command);
        case Verb::join: return run_join(command);
        case Verb::leave: return run_leave(command);
        case Verb::remove: return run_remove(command);
        case Verb::reset_node: return run_reset_node(command);
        case Verb::confirm_machine: return run_confirm_machine(command);
        case Verb::watchdog_test: return run_watchdog_test(command);
        case Verb::recover_quorum: return run_recover_quorum(command);
        case Verb::ledger_backup: return run_ledger_backup(command);
        case Verb::ledger_restore: return run_ledger_restore(command);
        case Verb::rekey: return run_rekey(command);
        case Verb::arm:
        case Verb::disarm: return run_armed(command);
        case Verb::maintenance: return run_maintenance(command);
        case Verb::confirm_off: return run_confirm_off(command);
        case Verb::readdress: return run_readdress(command);
        case Verb::release: return run_release(command);
        case Verb::fence_status: return run_fence_status(command);
        case Verb::fence_test: return run_fence_test(command);
        case Verb::fence_off: return run_fence_off(command);
        case Verb::fence_on: return run_fence_on(command);
        case Verb::fence_confirm: return run_fence_confirm(command);
        case Verb::config_show: return run_config_show(command);
        case Verb::config_diff: return run_config_diff(command);
        case Verb::config_push: return run_config_push(command);
        case Verb::disk_init: return run_disk_init(command);
        case Verb::disk_status: return run_disk_status(command);
        case Verb::vm_list: return run_vm_list(command);
        case Verb::vm_show: return run_vm_show(command);
        case Verb::vm_guard: return run_vm_guard(command);
        case Verb::vm_unguard: return run_vm_unguard(command);
        case Verb::vm_start: return run_vm_start(command);
        case Verb::vm_stop: return run_vm_stop(command);
        case Verb::vm_move: return run_vm_move(command);
        case Verb::vm_rebalance: return run_vm_rebalance(command);
        case Verb::vm_apply: return run_vm_apply(command);
        case Verb::vm_export: return run_vm_export(command);
        case Verb::cluster_stop:
        case Verb::cluster_start: return run_cluster(command);
        case Verb::capacity: return run_capacity(command);
        case Verb::rdma_selftest: return run_rdma_selftest(command);
    }
    return wire::Exit::failed;
}

}  // namespace

wire::Exit run(const Command& typed) {
    if (const auto refusal = permission_refusal(typed)) return refused(*refusal);
    Command command = typed;
    command.vm.name = proxmox_id(typed.vm.name);
    if (!typed.vm.more_names.empty()) {
        std::ranges::transform(typed.vm.more_names, command.vm.more_names.begin(), proxmox_id);
        return run_for_several_vms(command);
    }
    if (const auto after = command.vm.patch.find("after"); after != command.vm.patch.end()) {
        const vm_options::Option& option = vm_options::option_named("after");
        vm_options::Values names = option.items_in(after->second);
        std::ranges::transform(names, names.begin(), proxmox_id);
        after->second = option.text_for(names);
    }
    return dispatch(command);
}

std::vector<std::string> vm_names(const Command& command) {
    const auto reply = api::ask<api::Vms>(command.run);
    if (!reply) return {};
    std::vector<std::string> names;
    for (const api::Vm& vm : reply->vms) names.push_back(vm.name);
    return names;
}

}  // namespace inquest::cli
