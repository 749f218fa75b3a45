// inquest upgrade: one node's turn in a rolling upgrade.
//
// Every step may be repeated, so the command can be run again after any failure. STATE/upgrading
// records that this command, and not the administrator, began the maintenance mode.
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/vm_drain.hpp"
#include "heartbeat/cli/text/versions.hpp"
#include "heartbeat/core/settings/phrase.hpp"
#include "heartbeat/service/program_output.hpp"

#include <fmt/format.h>

#include <array>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

class Upgrade {
 public:
    Upgrade(const Command& command, Json before)
        : command_(command),
          before_(std::move(before)),
          node_(text_of(before_, "node")),
          mark_(command.state / "upgrading") {}

    wire::Exit run() {
        using Step = wire::Exit (Upgrade::*)();
        const std::array<std::pair<const char*, Step>, 6> steps{{
            {"Checking the cluster", &Upgrade::check},
            {"Entering maintenance mode", &Upgrade::empty},
            {"Installing", &Upgrade::install},
            {"Restarting the daemons", &Upgrade::restart},
            {"Waiting until this node is healthy", &Upgrade::await_health},
            {"Leaving maintenance mode", &Upgrade::refill},
        }};
        for (std::size_t i = 0; i < steps.size(); ++i) {
            say(fmt::format("[{}/{}] {}\n", i + 1, steps.size(), steps[i].first));
            if (const wire::Exit exit = (this->*steps[i].second)(); exit != wire::Exit::healthy)
                return exit;
        }
        const std::vector<std::string> next = other_versions(after_);
        const std::string version = text_of(after_, "version");
        if (command_.json)
            print(line({{"version", version}, {"next", next}}) + "\n");
        else if (next.empty())
            print(versions_sentence(after_, version) + "\n");
        else
            print(fmt::format("{} runs {}. Next, upgrade {}.\n", node_, version,
                              join(next, ", then ")));
        return wire::Exit::healthy;
    }

 private:
    Json now(wire::Verb verb) const { return ask(command_, {.verb = verb}).value_or(Json()); }

    wire::Exit stopped(const std::string& why, const std::string& remedy) const {
        return refused(node_ + " is not upgraded", why, remedy);
    }

    /// `lacking` returns an empty text when the wait is over.
    wire::Exit await(const std::function<std::string()>& lacking) const {
        Waiting waiting(command_.life.timeout);
        for (std::string blocker = lacking(); !blocker.empty(); blocker = lacking()) {
            if (!waiting.goes_on(blocker))
                return refused(waiting.ended("the upgrade of " + node_ + " is not finished",
                                             "see `inquest doctor`, then run the command again",
                                             wire::Exit::failed));
        }
        return wire::Exit::healthy;
    }

    wire::Exit set_maintenance(Maintenance wanted) const {
        Waiting waiting(command_.life.timeout);
        const Or<Agreed> agreed = agree(command_, wire::MaintenanceChange{node_, wanted},
                                        "maintenance mode is not changed", waiting);
        return agreed ? wire::Exit::healthy : refused(agreed.error());
    }

    wire::Exit check() {
        if (command_.life.keep_vms && text_of(before_, "version").starts_with("0.1."))
            return stopped("a restart of 0.1 resets a node that runs guarded VMs",
                           "leave out --keep-vms");
        const std::string why =
            command_.life.anyway ? "" : upgrade_obstacle(now(wire::Verb::status));
        return why.empty() ? wire::Exit::healthy : stopped(why, "fix that first, or add --force");
    }

    wire::Exit empty() {
        if (!flag_of(before_, "maintenance")) {
            if (const auto written = write_file({mark_, ""}); !written)
                return refused({written.error(), wire::Exit::failed});
        }
        if (const auto exit = set_maintenance(Maintenance::on); exit != wire::Exit::healthy)
            return exit;
        // Another node may have begun at the same moment.
        if (check() != wire::Exit::healthy) {
            if (!flag_of(before_, "maintenance")) refill();
            return wire::Exit::failed;
        }
        if (command_.life.keep_vms) return wire::Exit::healthy;
        Waiting waiting(command_.life.timeout);
        return drain(command_, node_, waiting);
    }

    wire::Exit install() {
        if (command_.no_install) return wire::Exit::healthy;
        std::vector<std::string> apt{"apt-get", "install", "--yes", "--no-remove",
                                     "--only-upgrade"};
        for (const std::string& file : command_.packages)
            apt.push_back(std::filesystem::absolute(file));
        if (command_.packages.empty()) apt.emplace_back("?installed?source-package(^inquest$)");
        const bool is_listed =
            !command_.packages.empty() || service::succeeds({"apt-get", "update"});
        if (is_listed && service::succeeds(apt)) return wire::Exit::healthy;
        return stopped("apt-get failed",
                       "fix that and run the command again, or end with `inquest maintenance off`");
    }

    /// inquestd stops first: it disarms the watchdog only while the guard reports no guests.
    wire::Exit restart() {
        const wire::Exit idle = await([&] {
            const bool may_stop = command_.life.keep_vms ||
                                  !flag_of(object_of(before_, "watchdog"), "open") ||
                                  text_of(now(wire::Verb::status), "guests") == "none";
            return may_stop ? "" : "inquest-guardd to report that no guarded VM runs here";
        });
        if (idle != wire::Exit::healthy || check() != wire::Exit::healthy)
            return wire::Exit::failed;
        // A pattern passes where the guard is not installed.
        if (service::succeeds({"systemctl", "restart", "inquestd.service"}) &&
            service::succeeds(
                {"systemctl", "try-restart", "inquest-fenced.service", "inquest-guardd*"}))
            return wire::Exit::healthy;
        return stopped("a daemon does not restart", "see `journalctl -u 'inquest*'`");
    }

    wire::Exit await_health() {
        return await([&]() -> std::string {
            after_ = now(wire::Verb::status);
            if (after_.is_null()) return "inquestd to answer";
            return lacking_after_restart(before_, after_, now(wire::Verb::vms));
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
        return take_back(command_, node_, waiting);
    }

    const Command& command_;
    const Json before_;
    const std::string node_;
    const std::filesystem::path mark_;
    Json after_;
};

}  // namespace

wire::Exit run_upgrade(const Command& command) {
    const Or<Json> status = ledger(command).and_then(
        [&](const Json&) { return ask(command, {.verb = wire::Verb::status}); });
    return status ? Upgrade(command, *status).run() : refused(status.error());
}

}  // namespace inquest::cli
