#include "heartbeat/cli/doctor.hpp"

#include "heartbeat/api/doctor.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/client/permissions.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/commands/bmc_port.hpp"
#include "heartbeat/cli/commands/ceph_host.hpp"
#include "heartbeat/cli/commands/detour_firewall.hpp"
#include "heartbeat/cli/commands/host_checks.hpp"
#include "heartbeat/cli/commands/local_checks.hpp"
#include "heartbeat/cli/commands/migration_host.hpp"
#include "heartbeat/cli/commands/notify.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/commands/watchdog_checks.hpp"
#include "heartbeat/cli/import/import.hpp"
#include "heartbeat/cli/panic_check.hpp"
#include "heartbeat/cli/text/doctor_findings.hpp"
#include "heartbeat/cli/text/doctor_text.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/lldp.hpp"
#include "heartbeat/cli/text/subnet_managers.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/health/checks.hpp"
#include "heartbeat/health/host/asking.hpp"
#include "heartbeat/health/host/machine.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <unistd.h>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

/// inquest-notifyd sets this variable. Its checks must change nothing, and nobody reads their rows.
bool is_unattended() { return std::getenv("INQUEST_UNATTENDED") != nullptr; }

void add_rows(api::Checks& checks, const api::Checks& more) {
    checks.insert(checks.end(), more.begin(), more.end());
}

/// At which switches this node's paths end, where lldpd listens.
void add_switches(const api::Paths& paths, api::Checks& checks) {
    const service::ProgramOutput answer = service::output_of(
        {"lldpcli", "-f", "json0", "show", "neighbors"}, std::chrono::seconds(2));
    if (answer.is_late)
        checks.push_back(api::Check{"lldpd", api::Check::warning,
                                    "lldpd does not answer, so shared switches cannot be detected",
                                    "run `systemctl restart lldpd`"});
    // Without lldpd the check does not apply; only a running one has this socket.
    else if (::access("/run/lldpd.socket", F_OK) == 0 &&
             (answer.has_failed || !parse_reply(answer.text)))
        checks.push_back(api::Check{"lldpd", api::Check::warning,
                                    "lldpcli has failed, so shared switches cannot be detected",
                                    "see `lldpcli show neighbors`"});
    if (answer.text.empty()) return;
    add_rows(checks, switch_checks(switch_ports(answer.text), paths));
}

void add_subnet_managers(const api::Paths& paths, api::Checks& checks) {
    const auto saquery = [](const std::vector<std::string>& arguments) {
        std::vector<const char*> words{"saquery"};
        for (const std::string& argument : arguments) words.push_back(argument.c_str());
        const service::ProgramOutput answer =
            service::output_of(words, std::chrono::seconds(10), service::Errors::kept);
        return answer.is_late ? std::nullopt : std::optional(answer.text);
    };
    add_rows(checks, subnet_manager_checks(paths, saquery));
}

void add_detour_firewall(const Command& command, const api::Paths& paths, api::Checks& checks) {
    const auto host = config::read_folder(command.etc);
    if (!host || !host->cluster.recovery || host->cluster.recovery->detour_over.empty()) return;
    const service::ProgramOutput answer =
        service::output_of({"nft", "-jt", "list", "ruleset"}, std::chrono::seconds(10));
    add_rows(checks, detour_firewall_checks(Json::parse(answer.text, nullptr, false), paths,
                                            host->cluster.recovery->detour_over));
}

/// inquestd has read node.toml at its start, and does not know of a later `trusted_because`.
void advise_reboot_for_trust(const Command& command, const api::Status& status,
                             api::Checks& checks) {
    const auto host = config::read_folder(command.etc);
    if (!host || !is_trusted_after_reboot(*host, status)) return;
    for (api::Check& check : checks) {
        const bool is_own = check.name == "watchdog" || check.subject == status.node;
        if (is_own && check.is_fault() && check.code == "power-cut-no-failover")
            check.remedy =
                "reboot the node in maintenance mode: its watchdog is trusted from the next boot";
    }
}

api::Checks checks_without_daemon(const Command& command, const Findings& of_files) {
    api::Checks checks = findings_checks(of_files);
    add_rows(checks, host_checks(host_signs()));
    for (const api::Finding& fault : health::machine_findings(command.run, "this node"))
        checks.push_back(
            {"this machine", api::Check::warning, fault.cause, fault.remedy, fault.code});
    if (is_ordinary_user(command.etc)) {
        checks.push_back({"needs root", api::Check::skipped,
                          "keys, certificates, fence agents, notifications, netconsole, switches, "
                          "InfiniBand, Ceph and Proxmox VE",
                          "run `inquest doctor` as root to check these too"});
    } else {
        add_rows(checks, proxmox_checks(command.etc, !is_unattended()));
        add_panic_check(command.etc, checks);
    }
    return checks;
}

std::vector<std::string> hosts_of_guests(const ClusterConfig& cluster) {
    std::vector<std::string> names;
    for (const MemberConfig& member : cluster.members) {
        if (member.joined && member.role != Role::witness) names.push_back(member.name);
    }
    return names;
}

void add_checks_with_daemon(const Command& command, const health::Answers& answers,
                            api::Checks& checks) {
    const api::Status& status = answers.status;
    add_listener_check(command.etc, checks);
    if (const auto host = config::read_folder(command.etc)) {
        add_rows(checks, false_power_offs(status, host->cluster.devices));
        // The rules judge this from the forecast of an armed cluster.
        if (!status.armed || answers.vms.forecast.empty())
            add_rows(checks, bmc_loss_warnings(*host, status));
        add_rows(checks, missing_member_checks(hosts_of_guests(host->cluster)));
    }
    if (is_ordinary_user(command.etc)) return;
    add_notify_checks(command, checks);
    add_switches(answers.paths, checks);
    add_subnet_managers(answers.paths, checks);
    add_detour_firewall(command, answers.paths, checks);
    add_ceph_checks(command, checks);
    add_migration_checks(command, checks);
    importing::add_unfinished_check(command, checks);
    if (const std::string shared = is_unattended() ? "" : bmc_port_here(command); !shared.empty())
        checks.push_back({"BMC port", api::Check::ok, shared});
}

/// Root's probes replace the last ones, in this list and in that of inquestd.
health::Assessment assess_with_probes(const Command& command, health::Answers& answers,
                                      const api::Checks& probes) {
    if (::geteuid() == 0) {
        const api::HostReport report = checked_report(probes, answers.status.node);
        answers.findings.checked = report.findings;
        answers.findings.check_age = Duration::zero();
        const auto taken = api::ask_text(
            command.run, {.verb = wire::Verb::checked, .findings = api::to_json(report)});
        if (!taken)
            say("note: the cluster's list lacks this check: " + clean(taken.error().error.why) +
                "\n");
    }
    return health::assess({answers.status, answers.vms, answers.paths, answers.findings});
}

/// The counters keep the daemon's own fields.
std::string doctor_json(const api::Answer<api::Doctor>& doctor, const api::Health& list) {
    const Json reply = parse_reply(doctor.json).value_or(Json::object());
    return line({{"checks", Json::parse(api::to_json(doctor.checks))},
                 {"refused", object_of(reply, "refused")},
                 {"bus", object_of(reply, "bus")},
                 {"health", Json::parse(api::to_json(list))}}) +
           "\n";
}

}  // namespace

/// inquestd restores only a file that it cannot read, not one whose devices lack a password here.
void note_restorable_config(const Command& command) {
    const auto host = config::read_folder(command.etc);
    if (host) return;
    const auto is_restorable = [](const config::Complaint& one) {
        return one.severity == config::Severity::error && one.file.ends_with("cluster.toml");
    };
    std::error_code hidden;
    if (std::ranges::any_of(host.error(), is_restorable) &&
        std::filesystem::exists(command.etc / "cluster.toml", hidden) &&
        std::filesystem::exists(command.state / "ledger.db", hidden))
        say("note: if cluster.toml is damaged, restart inquestd, which restores it\n");
}

wire::Exit run_doctor(const Command& command) {
    if (const auto why = no_node_here(command)) return refused(*why);
    const Findings of_files = check_folder(command.etc);
    note_restorable_config(command);
    api::Checks checks = checks_without_daemon(command, of_files);
    // After one request has failed, no other one waits for inquestd.
    const auto reply = api::ask<api::Doctor>(command.run);
    auto answers = reply.and_then([&](const auto&) { return health::ask_all(command.run); });
    auto doctor = reply.value_or(api::Answer<api::Doctor>{});
    add_rows(checks, doctor.checks);
    if (answers) add_checks_with_daemon(command, *answers, checks);
    add_rows(checks, watchdog_checks(command.etc, command.state));
    // A probe may have waited long for another node.
    if (answers) answers = health::ask_all(command.run);
    const api::Status status =
        answers ? static_cast<const api::Status&>(answers->status) : api::Status{};
    complete_codes(checks, status);

    const std::string node = of_files.node.empty() ? "this node" : of_files.node;
    const health::Assessment assessment =
        answers ? assess_with_probes(command, *answers, checks)
                : health::assess_silence(node, wall_phrase(wall_now()), answers.error().error);
    const api::Health& list = assessment.list;
    doctor.checks = health::judged_checks(std::move(checks), status, assessment);
    advise_reboot_for_trust(command, status, doctor.checks);
    if (command.json)
        print(doctor_json(doctor, list));
    else if (!command.life.guided)
        print(doctor_text(screen_here(), doctor) + "\n" + health_text(screen_here(), list));
    return doctor_exit(doctor.checks, list);
}

}  // namespace inquest::cli
