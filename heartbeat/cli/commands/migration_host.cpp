#include "heartbeat/cli/commands/migration_host.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/text/doctor_text.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/service/program_output.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <algorithm>
#include <chrono>
#include <unistd.h>
#include <vector>

namespace inquest::cli {
namespace {

constexpr const char* migration_check_name = "live migration";

/// cron and `su` leave /usr/sbin out of PATH.
const char* migration_program() {
    constexpr const char* packaged = "/usr/sbin/inquest-migration";
    return ::access(packaged, X_OK) == 0 ? packaged : "inquest-migration";
}

Json unreached_peer_check(const Json& peer, bool is_managed) {
    const std::string node = text_of(peer, "node");
    const std::string what = "not available to " + node + ", so a move there restarts the VM (" +
                             text_of(peer, "error") + ")";
    if (!is_managed)
        return doctor_check(migration_check_name, "ok", what + "; see docs/guides/moves.md");
    return doctor_check(migration_check_name, "warning", what,
                        "run `inquest setup` on " + node + ", and allow TCP port 16514");
}

}  // namespace

Json migration_report(const Command& command, const std::string& peers) {
    if (proxmox::is_installed()) return Json::object();
    const std::string list = peers + ",";  // never an empty argument
    const auto output =
        service::output_of({migration_program(), "--etc", command.etc.c_str(), "--run",
                            command.run.c_str(), "--peers", list.c_str(), "check"},
                           std::chrono::seconds(45));
    const Json report = Json::parse(output.text, nullptr, false);
    return report.is_object() ? report : Json::object();
}

Json tested_migration_report(const Command& command) {
    const Json vms = ask(command, {.verb = wire::Verb::vms}).value_or(Json::object());
    std::vector<std::string> ready;
    for (const Json& room : list_of(vms, "rooms")) {
        if (flag_of(room, "ready")) ready.push_back(text_of(room, "node"));
    }
    return migration_report(command, join(ready, ","));
}

bool switch_managed_tls(const Command& command, const char* word) {
    return service::succeeds({migration_program(), "--etc", command.etc.string(), word});
}

Json migration_checks(const Json& report) {
    Json checks = Json::array();
    const auto add = [&](const char* state, const std::string& what, const std::string& remedy) {
        checks.push_back(doctor_check(migration_check_name, state, what, remedy));
    };
    const bool is_managed = text_of(report, "setup") == "managed";
    if (report.contains("problem"))
        add("warning", text_of(report, "problem"), text_of(report, "remedy"));
    if (!flag_of(report, "guard")) return checks;
    if (text_of(report, "setup") == "none")
        add("ok", "not set up, so a move restarts the VM; `inquest setup` offers it", "");
    std::vector<std::string> reached;
    for (const Json& peer : list_of(report, "peers")) {
        if (text_of(peer, "error").empty())
            reached.push_back(text_of(peer, "node"));
        else
            checks.push_back(unreached_peer_check(peer, is_managed));
    }
    if (!reached.empty())
        add("ok",
            "the hypervisor connects to " + join(reached, ", ") +
                (is_managed ? " by TLS, which carries the guests' memory too" : ""),
            "");
    if (is_managed && checks.empty()) add("ok", "set up; no other node is ready for a test", "");
    return checks;
}

void add_migration_checks(const Command& command, Json& checks) {
    const auto of_daemon = std::find_if(checks.begin(), checks.end(), [](const Json& check) {
        return text_of(check, "name") == migration_check_name;
    });
    const bool is_managed = config::has_managed_tls(command.etc);
    // The guard's own test counts for more where the caller's SSH agent could open the way.
    if (::geteuid() != 0 || (of_daemon != checks.end() && !is_managed)) return;
    if (of_daemon != checks.end()) checks.erase(of_daemon);
    const Json report = tested_migration_report(command);
    if (report.empty() && is_managed)
        checks.push_back(doctor_check(migration_check_name, "warning", "the test gives no result",
                                      "run `inquest-migration check` to see why"));
    for (const Json& check : migration_checks(report)) checks.push_back(check);
}

}  // namespace inquest::cli
