#include "heartbeat/cli/run.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/client.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/client/permissions.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/commands/bmc_port.hpp"
#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/commands/check.hpp"
#include "heartbeat/cli/commands/host_checks.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/local_checks.hpp"
#include "heartbeat/cli/commands/machine_faults.hpp"
#include "heartbeat/cli/commands/migration_host.hpp"
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/commands/past.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/commands/rdma_selftest.hpp"
#include "heartbeat/cli/commands/watchdog_checks.hpp"
#include "heartbeat/cli/commands/watching.hpp"
#include "heartbeat/cli/commands/why_rebooted.hpp"
#include "heartbeat/cli/drill/drill.hpp"
#include "heartbeat/cli/import/import.hpp"
#include "heartbeat/cli/panic_check.hpp"
#include "heartbeat/cli/setup/wizard.hpp"
#include "heartbeat/cli/text/doctor_text.hpp"
#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/explain_text.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "heartbeat/cli/text/lldp.hpp"
#include "heartbeat/cli/text/paths_text.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/cli/text/subnet_managers.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/cli/text/why_rebooted_text.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/service/program_output.hpp"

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
    const Or<Json> status =
        with_machine_faults(ask(command, {.verb = wire::Verb::status}), command.run);
    if (!status) return refused(status.error());
    print(status_drawing(command, screen_here(), *status));
    return status_exit(*status);
}

// ---- The other verbs ---------------------------------------------------------------------------

using Draw = std::string (*)(const Screen&, const Json&);

wire::Exit run_simple(const Command& command, const wire::Request& request, Draw draw) {
    const Or<Json> reply = ask(command, request);
    if (!reply) return refused(reply.error());
    print(command.json ? line(*reply) + "\n" : draw(screen_here(), *reply));
    return wire::Exit::healthy;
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
    const Or<Json> status = ask(command, {.verb = wire::Verb::status});
    if (!status) return refused(status.error());
    print(command.json ? line({{"fence", list_of(*status, "fence")},
                               {"fenceable", list_of(*status, "fenceable")},
                               {"warnings", list_of(*status, "fence_warnings")}}) +
                             "\n"
                       : fence_status_text(screen_here(), *status));
    return fence_status_exit(*status);
}

// ---- Guarded VMs -------------------------------------------------------------------------------

wire::Exit run_vms(const Command& command, Draw draw, wire::Exit (*judge)(const Json&)) {
    const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
    if (!reply) return refused(reply.error());
    print(command.json ? line(*reply) + "\n" : draw(screen_here(), *reply));
    return judge(*reply);
}

wire::Exit run_vm_show(const Command& command) {
    const Or<Json> reply = ask(command, {.verb = wire::Verb::vms});
    if (!reply) return refused(reply.error());
    const Json* vm = vm_of(*reply, command.vm.name);
    if (vm == nullptr)
        return refused("nothing to show", "no VM of the name " + command.vm.name + " is guarded",
                       "see `inquest vm list`");
    print(command.json ? line(*vm) + "\n" : vm_text(screen_here(), *vm));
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
        print(command.json ? line(*event) + "\n" : event_text(screen, *event));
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

void note_restorable_config(const Command& command, const Findings& findings) {
    const auto is_restorable = [](const config::Complaint& one) {
        return one.severity == config::Severity::error && one.file.ends_with("cluster.toml");
    };
    std::error_code hidden;
    if (std::ranges::any_of(findings.complaints, is_restorable) &&
        std::filesystem::exists(command.etc / "cluster.toml", hidden) &&
        std::filesystem::exists(command.state / "ledger.db", hidden))
        say("note: if cluster.toml is damaged, restart inquestd, which restores it\n");
}

wire::Exit run_config_check(const Command& command) {
    const std::filesystem::path folder = command.checked.value_or(command.etc);
    const Findings findings = check_folder(folder);
    print(command.json ? line(findings_json(findings)) + "\n"
                       : findings_text(screen_here(), folder, findings));
    if (folder == command.etc) note_restorable_config(command, findings);
    if (is_ordinary_user(folder))
        say("note: only root can check the keys, the fence agents and their secrets\n");
    return findings_exit(findings);
}

/// At which switches this node's paths end, where lldpd listens.
void add_switches(const Command& command, Json& checks) {
    const service::ProgramOutput answer = service::output_of(
        {"lldpcli", "-f", "json0", "show", "neighbors"}, std::chrono::seconds(2));
    if (answer.is_late)
        checks.push_back(doctor_check(
            "lldpd", "warning", "lldpd does not answer, so shared switches cannot be detected",
            "run `systemctl restart lldpd`"));
    // Without lldpd the check does not apply; only a running one has this socket.
    else if (::access("/run/lldpd.socket", F_OK) == 0 &&
             (answer.has_failed || !parse_reply(answer.text)))
        checks.push_back(doctor_check("lldpd", "warning",
                                      "lldpcli has failed, so shared switches cannot be detected",
                                      "see `lldpcli show neighbors`"));
    if (answer.text.empty()) return;
    const Or<Json> paths = ask(command, {.verb = wire::Verb::paths});
    if (!paths) return;
    for (const Json& check : switch_checks(switch_ports(answer.text), *paths))
        checks.push_back(check);
}

void add_subnet_managers(const Command& command, Json& checks) {
    const auto saquery = [](const std::vector<std::string>& arguments) {
        std::vector<const char*> words{"saquery"};
        for (const std::string& argument : arguments) words.push_back(argument.c_str());
        const service::ProgramOutput answer =
            service::output_of(words, std::chrono::seconds(10), service::Errors::kept);
        return answer.is_late ? std::nullopt : std::optional(answer.text);
    };
    const Or<Json> paths = ask(command, {.verb = wire::Verb::paths});
    if (!paths) return;
    for (const Json& check : subnet_manager_checks(*paths, saquery)) checks.push_back(check);
}

void add_fence_device_checks(const Command& command, Json& checks) {
    const auto host = config::read_folder(command.etc);
    if (!host || host->cluster.devices.empty()) return;
    const Or<Json> status = ask(command, {.verb = wire::Verb::status});
    if (!status) return;
    for (const char* list : {"contradicted", "removed_machines"}) {
        for (const Json& one : list_of(*status, list))
            checks.push_back(doctor_check("fencing of " + text_of(one, "node"), "warning",
                                          text_of(one, "what"), text_of(one, "remedy")));
    }
    for (const FalsePowerOff& one : false_power_offs(*status, host->cluster.devices))
        checks.push_back(doctor_check("fencing of " + one.node, "warning", one.what, one.remedy));
    for (const BmcLossWarning& one : bmc_loss_warnings(*host, *status))
        checks.push_back(doctor_check("power cut", "warning", one.what, one.remedy));
}

void add_checks_of_root(const Command& command, Json& checks) {
    add_notify_checks(command, checks);
    add_switches(command, checks);
    add_subnet_managers(command, checks);
    add_ceph_checks(command, checks);
    add_migration_checks(command, checks);
    importing::add_unfinished_check(command, checks);
    if (const std::string shared = bmc_port_here(command); !shared.empty())
        checks.push_back(doctor_check("BMC port", "ok", shared));
}

/// The local checks, then the daemon's; where it cannot be asked, that is a check that failed.
wire::Exit run_doctor(const Command& command) {
    if (const auto why = no_node_here(command)) return refused(*why);
    const Findings findings = check_folder(command.etc);
    note_restorable_config(command, findings);
    Json report = {{"checks", findings_checks(findings)},
                   {"refused", Json::object()},
                   {"bus", Json::object()}};
    for (const Json& check : host_checks(host_signs())) report["checks"].push_back(check);
    for (const Json& fault : machine_faults(command.run))
        report["checks"].push_back(doctor_check("this machine", "warning", text_of(fault, "what"),
                                                text_of(fault, "remedy")));
    const bool is_privileged = !is_ordinary_user(command.etc);
    if (is_privileged) {
        for (const Json& check : proxmox_checks()) report["checks"].push_back(check);
        add_panic_check(command.etc, report["checks"]);
    } else {
        report["checks"].push_back(
            doctor_check("needs root", "skipped",
                         "keys, certificates, fence agents, notifications, netconsole, switches, "
                         "InfiniBand, Ceph and Proxmox VE",
                         "run `inquest doctor` as root to check these too"));
    }
    const Or<Json> reply = ask(command, {.verb = wire::Verb::doctor});
    if (reply) {
        for (const Json& check : list_of(*reply, "checks")) report["checks"].push_back(check);
        for (const char* counts : {"refused", "bus"}) report[counts] = object_of(*reply, counts);
        add_listener_check(command.etc, report["checks"]);
        add_fence_device_checks(command, report["checks"]);
        if (is_privileged) add_checks_of_root(command, report["checks"]);
    } else {
        const wire::ErrorMessage& error = reply.error().error;
        report["checks"].push_back(
            doctor_check("inquestd", "failed", error.what + ": " + error.why, error.remedy));
    }
    for (const Json& check : watchdog_checks(command.etc, command.state))
        report["checks"].push_back(check);
    print(command.json ? line(report) + "\n" : doctor_text(screen_here(), report));
    return doctor_exit(report);
}

wire::Exit dispatch(const Command& command) {
    switch (command.verb) {
        case Verb::status: return run_status(command);
        case Verb::check: return run_check(command);
        case Verb::paths: return run_simple(command, {.verb = wire::Verb::paths}, paths_text);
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
        case Verb::doctor: return run_doctor(command);
        case Verb::setup: return setup::run_wizard(command, run);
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
        case Verb::vm_list: return run_vms(command, vm_list_text, vm_list_exit);
        case Verb::vm_show: return run_vm_show(command);
        case Verb::vm_guard: return run_vm_guard(command);
        case Verb::vm_unguard: return run_vm_unguard(command);
        case Verb::vm_start: return run_vm_start(command);
        case Verb::vm_stop: return run_vm_stop(command);
        case Verb::vm_move: return run_vm_move(command);
        case Verb::vm_apply: return run_vm_apply(command);
        case Verb::vm_export: return run_vm_export(command);
        case Verb::capacity: return run_vms(command, capacity_text, capacity_exit);
        case Verb::rdma_selftest: return run_rdma_selftest(command);
    }
    return wire::Exit::failed;
}

}  // namespace

wire::Exit run(const Command& typed) {
    if (const auto refusal = permission_refusal(typed)) return refused(*refusal);
    Command command = typed;
    command.vm.name = proxmox_id(typed.vm.name);
    return dispatch(command);
}

std::vector<std::string> vm_names(const Command& command) {
    const Json reply = ask(command.run, {.verb = wire::Verb::vms}).value_or(Json());
    std::vector<std::string> names;
    for (const Json& vm : list_of(reply, "vms")) names.push_back(text_of(vm, "name"));
    return names;
}

}  // namespace inquest::cli
