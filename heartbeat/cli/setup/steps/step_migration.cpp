// Sets up TLS between the libvirt daemons, unless the administrator has a way already.
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/commands/migration_host.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"

#include <chrono>
#include <string>

namespace inquest::cli::setup {
namespace {

/// The guard starts a moment after inquestd, and only it knows its `--move`.
void await_guard_start(const Session& session) {
    const auto is_starting = [] {
        return service::output_of({"systemctl", "list-jobs", "inquest-guardd.service"},
                                  std::chrono::seconds(10))
                   .text.find("inquest-guardd") != std::string::npos;
    };
    Waiting waiting(session.command.life.timeout);
    while (is_starting() && waiting.goes_on("inquest-guardd to start")) continue;
}

void tell_migration_tests(const Session& session) {
    for (const api::Check& check : migration_checks(tested_migration_report(session.command))) {
        // In `inquest doctor`, the health list gives the remedy for a dead path.
        const std::string remedy =
            clean(check.code == "path-down" ? "repair " + check.subject + ": see `inquest paths`"
                                            : check.remedy);
        tell("Live migration: " + check.what + (remedy.empty() ? "" : "; " + remedy) + ".");
    }
}

}  // namespace

void set_up_live_migration(const Session& session) {
    if (migration_report(session.command).empty()) return;
    await_guard_start(session);
    const Json report = migration_report(session.command);
    heading("Live migration");
    const std::string found = text_of(report, "setup");
    if (found == "own") {
        tell("This node keeps the way that it has (" + text_of(report, "own") + ").");
    } else if (!flag_of(report, "guard")) {
        return tell(
            "Not set up, since inquest-guardd of this release does not run. Start or restart it, "
            "then run `inquest setup` again.");
    } else if (found == "none" &&
               service::output_of({"systemctl", "is-active", "pacemaker"}, std::chrono::seconds(10))
                       .text == "active\n") {
        return tell(
            "Not set up, since Pacemaker might take a restart of libvirtd for a failure of "
            "its VMs. Run `inquest setup` again after the switch.");
    } else if (found == "none" || report.contains("problem")) {
        if (found == "none" && !session.says_yes("live_migration"))
            return tell("It stays off without `live_migration = true`.");
        if (!switch_managed_tls(session.command, "on")) {
            if (session.has_answer("live_migration"))
                stop("live migration is not set up", "correct the error above, and run it again");
            return tell(
                "Live migration is not set up. Correct that, and run `inquest setup` again.");
        }
        if (!session.says_yes("live_migration")) open_firewall(session);
    }
    tell_migration_tests(session);
}

}  // namespace inquest::cli::setup
