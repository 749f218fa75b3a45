#include "heartbeat/cli/commands/migration_host.hpp"

#include "heartbeat/api/paths.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/local/migration_path.hpp"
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

bool carries_no_heartbeats(const api::Paths& paths, const std::string& name,
                           const std::string& node) {
    const auto path = std::ranges::find(paths.paths, name, &api::Path::name);
    if (path == paths.paths.end()) return false;
    const auto peer = std::ranges::find(path->peers, node, &api::PathPeer::name);
    return peer != path->peers.end() && peer->state != PathState::fresh &&
           peer->state != PathState::late;
}

/// Another line of `doctor` names a path that is down.
void add_closed_paths(const Json& peer, bool is_managed, api::Checks& checks) {
    for (const Json& failed : list_of(peer, "failed_paths")) {
        if (flag_of(failed, "is_down")) continue;
        const std::string what = "cannot use " + text_of(failed, "path") + " to " +
                                 text_of(peer, "node") + " (" + text_of(failed, "error") + ")";
        if (is_managed)
            checks.push_back(
                api::Check{migration_check_name, api::Check::warning, what,
                           "allow TCP port 16514 on that path, or name it in `migration_exclude`"});
        else
            checks.push_back(api::Check{migration_check_name, api::Check::ok, what});
    }
}

api::Check unreached_peer_check(const Json& peer, bool is_managed) {
    const std::string node = text_of(peer, "node");
    const std::string what = "not available to " + node + ", so a move there restarts the VM (" +
                             text_of(peer, "error") + ")";
    if (!is_managed)
        return api::Check{migration_check_name, api::Check::ok,
                          what + "; see docs/reference/placement.md"};
    if (text_of(peer, "error") == wire::no_migration_path)
        return api::Check{migration_check_name, api::Check::warning, what,
                          "allow one: see docs/reference/placement.md"};
    for (const Json& failed : list_of(peer, "failed_paths")) {
        if (!flag_of(failed, "is_down")) continue;
        return api::Check{migration_check_name, api::Check::warning, what}.coded(
            "path-down", text_of(failed, "path"));
    }
    return api::Check{migration_check_name, api::Check::warning, what,
                      "run `inquest setup` on " + node + ", and allow TCP port 16514"};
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
    const auto vms = api::ask<api::Vms>(command.run).value_or(api::Answer<api::Vms>{});
    std::vector<std::string> ready;
    for (const api::Room& room : vms.rooms) {
        if (room.ready) ready.push_back(room.node);
    }
    Json report = migration_report(command, join(ready, ","));
    if (list_of(report, "peers").empty()) return report;
    const auto paths = api::ask<api::Paths>(command.run).value_or(api::Answer<api::Paths>{});
    for (Json& peer : report["peers"]) {
        for (Json& failed : peer["failed_paths"])
            failed["is_down"] =
                carries_no_heartbeats(paths, text_of(failed, "path"), text_of(peer, "node"));
    }
    return report;
}

bool switch_managed_tls(const Command& command, const char* word) {
    return service::succeeds({migration_program(), "--etc", command.etc.string(), word});
}

api::Checks migration_checks(const Json& report) {
    api::Checks checks;
    const auto add = [&](api::Check::State state, const std::string& what,
                         const std::string& remedy) {
        checks.push_back(api::Check{migration_check_name, state, what, remedy});
    };
    const bool is_managed = text_of(report, "setup") == "managed";
    if (report.contains("problem"))
        add(api::Check::warning, text_of(report, "problem"), text_of(report, "remedy"));
    if (!flag_of(report, "guard")) return checks;
    if (text_of(report, "setup") == "none")
        add(api::Check::ok, "not set up, so a move restarts the VM; `inquest setup` offers it", "");
    std::vector<std::string> reached;
    for (const Json& peer : list_of(report, "peers")) {
        if (text_of(peer, "error").empty()) {
            reached.push_back(text_of(peer, "node"));
            add_closed_paths(peer, is_managed, checks);
        } else {
            checks.push_back(unreached_peer_check(peer, is_managed));
        }
    }
    if (!reached.empty())
        add(api::Check::ok,
            "the hypervisor connects to " + join(reached, ", ") +
                (is_managed ? " by TLS, which carries the guests' memory too" : ""),
            "");
    if (is_managed && checks.empty())
        add(api::Check::ok, "set up; no other node is ready for a test", "");
    return checks;
}

void add_migration_checks(const Command& command, api::Checks& checks) {
    const auto of_daemon = std::find_if(checks.begin(), checks.end(), [](const api::Check& check) {
        return check.name == migration_check_name;
    });
    const bool is_managed = config::has_managed_tls(command.etc);
    // The guard's own test counts for more where the caller's SSH agent could open the way.
    if (::geteuid() != 0 || (of_daemon != checks.end() && !is_managed)) return;
    if (of_daemon != checks.end()) checks.erase(of_daemon);
    const Json report = tested_migration_report(command);
    if (report.empty() && is_managed)
        checks.push_back(api::Check{migration_check_name, api::Check::warning,
                                    "the test gives no result",
                                    "run `inquest-migration check` to see why"});
    for (const api::Check& check : migration_checks(report)) checks.push_back(check);
}

}  // namespace inquest::cli
