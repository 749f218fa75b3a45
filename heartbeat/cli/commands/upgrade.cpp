// inquest upgrade: one node's turn in a rolling upgrade.
//
// Every step may be repeated, so the command can be run again after any failure. STATE/upgrading
// records that this command, and not the administrator, began the maintenance mode.
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/upgrade_all.hpp"
#include "heartbeat/cli/commands/upgrade_disks.hpp"
#include "heartbeat/cli/commands/upgrade_notice.hpp"
#include "heartbeat/cli/commands/vm_drain.hpp"
#include "heartbeat/cli/text/versions.hpp"
#include "heartbeat/core/settings/level.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <functional>
#include <string>
#include <thread>
#include <vector>

namespace inquest::cli {
namespace {

class Upgrade {
 public:
    Upgrade(const Command& command, api::Status before)
        : command_(command),
          before_(std::move(before)),
          node_(before_.node),
          mark_(command.state / "upgrading"),
          drain_(command, node_) {}

    wire::Exit run() {
        if (const auto done = rehearse()) return *done;
        warn_of_findings(command_);
        using Step = wire::Exit (Upgrade::*)();
        const std::array<std::pair<const char*, Step>, 6> steps{{
            {"Checking the cluster", &Upgrade::check},
            {"Entering maintenance mode", &Upgrade::empty},
            {command_.no_install ? "Installing nothing" : "Installing", &Upgrade::install},
            {"Restarting the daemons", &Upgrade::restart},
            {"Waiting until this node is healthy", &Upgrade::await_health},
            {"Leaving maintenance mode", &Upgrade::refill},
        }};
        for (std::size_t i = 0; i < steps.size(); ++i) {
            say(fmt::format("[{}/{}] {}\n", i + 1, steps.size(), steps[i].first));
            const wire::Exit exit = (this->*steps[i].second)();
            if (exit == wire::Exit::healthy) continue;
            const auto status = ask<api::Status>(command_);
            if (status ? status->maintenance : std::filesystem::exists(mark_))
                say("note: " + node_ + " stays in maintenance mode\n");
            return exit;
        }
        await_versions();
        return conclude(after_);
    }

 private:
    /// The health check does not wait for a peer that was degraded, as it may never answer.
    void await_versions() {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(15);
        while (!unknown_versions(after_).empty() && std::chrono::steady_clock::now() < end) {
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
            if (const auto status = ask<api::Status>(command_)) after_ = *status;
        }
    }

    wire::Exit conclude(const api::Status& status) const {
        const std::vector<std::string> next = other_versions(status);
        const std::string& version = status.version;
        const std::vector<std::string> unknown = unknown_versions(status);
        if (!unknown.empty())
            say(fmt::format("warning: the version of {} is unknown; run `inquest status` there\n",
                            listing(unknown)));
        if (command_.json)
            print(line({{"version", version}, {"next", next}, {"unknown", unknown}}) + "\n");
        else if (next.empty())
            print(versions_sentence(status, version) + "\n");
        else
            print(fmt::format("{} runs {}. Next, upgrade {}.\n", node_, version,
                              join(next, ", then ")));
        return wire::Exit::healthy;
    }

    /// Without an answer it has no quorum, and guarded VMs may run.
    api::Status now() const { return ask_or_empty<api::Status>(command_); }

    wire::Exit stopped(const std::string& why, const std::string& remedy) const {
        return refused(node_ + " is not upgraded", why, remedy);
    }

    /// `lacking` returns nothing when the wait is over.
    wire::Exit await(const std::function<std::optional<std::string>()>& lacking) const {
        Waiting waiting(command_.life.timeout);
        while (const auto blocker = lacking()) {
            if (!waiting.goes_on(*blocker))
                return refused(waiting.ended("the upgrade of " + node_ + " is not finished",
                                             "see `inquest doctor`, then run the command again",
                                             wire::Exit::failed));
        }
        return wire::Exit::healthy;
    }

    wire::Exit set_maintenance(Maintenance wanted) const {
        const bool keeps_vms = wanted == Maintenance::on && command_.life.keep_vms;
        Waiting waiting(command_.life.timeout);
        const Or<Agreed> agreed = agree(command_, wire::MaintenanceChange{node_, wanted, keeps_vms},
                                        "maintenance mode is not changed", waiting);
        return agreed ? wire::Exit::healthy : refused(agreed.error());
    }

    wire::Exit check() {
        const auto obstacle = command_.life.anyway ? std::nullopt : upgrade_obstacle(now());
        if (!obstacle) return wire::Exit::healthy;
        return stopped(obstacle->message, "fix that first, or add --force");
    }

    wire::Exit empty() {
        if (!command_.life.keep_vms) {
            if (const auto refusal = drain_.confirm(Drain::Way::away, node_ + " is not upgraded"))
                return refused(*refusal);
        }
        if (!before_.maintenance) {
            if (const auto written = write_file({mark_, ""}); !written)
                return refused({written.error(), wire::Exit::failed});
        }
        if (const auto exit = set_maintenance(Maintenance::on); exit != wire::Exit::healthy)
            return exit;
        // Another node may have begun at the same moment.
        if (check() != wire::Exit::healthy) {
            if (!before_.maintenance) refill();
            return wire::Exit::failed;
        }
        if (command_.life.keep_vms) return wire::Exit::healthy;
        Waiting waiting(command_.life.timeout);
        return drain_.run(Drain::Way::away, waiting);
    }

    std::vector<std::string> apt(const char* option) const {
        std::vector<std::string> words{"apt-get", "install", option, "--no-remove",
                                       "--only-upgrade"};
        for (const std::string& file : command_.packages)
            words.push_back(std::filesystem::absolute(file));
        if (command_.packages.empty()) words.emplace_back("?installed?source-package(^inquest$)");
        return words;
    }

    /// With --json, stdout holds only the result. needrestart would stop for a question.
    bool apt_succeeds(std::vector<std::string> words) const {
        words.insert(words.begin(), {"env", "NEEDRESTART_SUSPEND=1"});
        if (command_.json) words.insert(words.begin(), {"sh", "-c", R"(exec "$@" >&2)", "sh"});
        return service::succeeds(words);
    }

    /// A plain `apt-get update` also succeeds without a network.
    void warn_of_unread_sources() const {
        if (service::output_of({"apt-get", "update", "--error-on=any"}, std::chrono::minutes(5))
                .has_failed)
            say("warning: apt on " + node_ +
                " cannot read all its sources, so it may miss a newer version\n");
    }

    /// No VM moves for packages that apt would not install. Nothing: there is work to do.
    std::optional<wire::Exit> rehearse() const {
        if (command_.no_install) return std::nullopt;
        if (command_.packages.empty() && !apt_succeeds({"apt-get", "update"}))
            return stopped("apt-get update failed", "check apt's sources");
        const std::vector<std::string> words = apt("--simulate");
        std::vector<const char*> call{"env", "LC_ALL=C"};
        for (const std::string& word : words) call.push_back(word.c_str());
        const std::string plan =
            "\n" + service::output_of(call, std::chrono::minutes(5), service::Errors::kept).text;
        if (plan == "\n" || plan.find("\nE: ") != std::string::npos ||
            plan.find("DOWNGRADED") != std::string::npos) {
            say(plan);
            return stopped("apt-get would not upgrade to these packages",
                           "give all installed packages of Inquest, in a newer version");
        }
        const bool is_pending =
            before_.version != INQUEST_VERSION || std::filesystem::exists(mark_);
        if (is_pending || plan.find("\nInst ") != std::string::npos) return std::nullopt;
        if (command_.packages.empty()) warn_of_unread_sources();
        say("apt has no newer version. --no-install restarts the daemons without one.\n");
        return conclude(before_);
    }

    wire::Exit install() {
        if (command_.no_install || apt_succeeds(apt("--yes"))) return wire::Exit::healthy;
        return stopped("apt-get failed",
                       "fix that and run the command again, or end with `inquest maintenance off`");
    }

    /// inquestd stops first: it disarms the watchdog only while the guard reports no guests.
    wire::Exit restart() {
        const wire::Exit idle = await([&]() -> std::optional<std::string> {
            const bool may_stop = command_.life.keep_vms || !before_.watchdog.open ||
                                  now().guests == RunningVms::none;
            if (may_stop) return std::nullopt;
            return "inquest-guardd to report that no guarded VM runs here";
        });
        if (idle != wire::Exit::healthy || check() != wire::Exit::healthy)
            return wire::Exit::failed;
        // A pattern passes where the guard is not installed.
        if (service::succeeds({"systemctl", "restart", "inquestd.service"}) &&
            service::succeeds({"systemctl", "try-restart", "inquest-fenced.service",
                               "inquest-guardd*", "inquest-migration*", "inquest-notifyd*"}))
            return wire::Exit::healthy;
        return stopped("a daemon does not restart", "see `journalctl -u 'inquest*'`");
    }

    wire::Exit await_health() {
        return await([&]() -> std::optional<std::string> {
            const auto status = ask<api::Status>(command_);
            if (!status) return "inquestd to answer";
            after_ = *status;
            return lacking_after_restart(before_, after_, ask_or_empty<api::Vms>(command_));
        });
    }

    wire::Exit refill() {
        if (!std::filesystem::exists(mark_)) {
            say(node_ + " was in maintenance mode before, and stays in it\n");
            return wire::Exit::healthy;
        }
        if (const auto exit = set_maintenance(Maintenance::off); exit != wire::Exit::healthy)
            return exit;
        std::filesystem::remove(mark_);
        Waiting waiting(command_.life.timeout);
        return drain_.run(Drain::Way::back, waiting, Drain::MayStay::all);
    }

    const Command& command_;
    const api::Status before_;
    const std::string node_;
    const std::filesystem::path mark_;
    Drain drain_;
    api::Status after_;
};

}  // namespace

wire::Exit run_upgrade(const Command& command) {
    const Or<Json> known = ledger(command);
    if (!known) return refused(known.error());
    const bool has_joined = !text_of(*known, "cluster").empty();
    if (has_joined && number_of(*known, "level").value_or(0) < oldest_running_level)
        return refused("nothing is upgraded", "this cluster is below level 4",
                       "upgrade all nodes to 0.5 first, and wait for that level");
    const auto status = ask<api::Status>(command);
    if (!status) return refused(status.error());
    say_upgrade_notices(command);
    warn_of_unshared_disks(command, *status);
    if (command.life.dry_run) return wire::Exit::healthy;
    if (command.all_nodes) return upgrade_all_nodes(command, *status);
    // A lost ssh connection must not stop dpkg, or leave half of the daemons restarted.
    for (const int signal : {SIGHUP, SIGPIPE}) std::signal(signal, SIG_IGN);
    return Upgrade(command, *status).run();
}

}  // namespace inquest::cli
