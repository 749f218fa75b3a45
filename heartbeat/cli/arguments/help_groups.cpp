#include "heartbeat/cli/arguments/help_groups.hpp"

#include <CLI/CLI.hpp>

#include <array>
#include <memory>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

struct HelpGroup {
    const char* title;  ///< packaging/manual/make.py expects one word
    const char* commands;
};

constexpr std::array help_groups{
    HelpGroup{"Daily", "status health vm cluster maintenance capacity explain"},
    HelpGroup{"Diagnostic",
              "doctor check paths incident events history report why-rebooted bundle"},
    HelpGroup{"Setup", "setup config notify import drill arm disarm upgrade"},
    HelpGroup{"Hardware", "fence watchdog disk rdma"},
    HelpGroup{"Membership",
              "init invite join readdress leave remove reset-node confirm-machine rekey"},
    HelpGroup{"Recovery", "confirm-off release recover-quorum ledger"},
};

/// CLI11's own groups would follow the order in which the grammar defines the commands.
class GroupedHelp : public CLI::Formatter {
 public:
    std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode /*mode*/) const override {
        std::vector<const CLI::App*> left = app->get_subcommands({});
        std::string help;
        for (const HelpGroup& group : help_groups) {
            help.append("\n").append(group.title).append(" commands:\n");
            for (const std::string& name : CLI::detail::split(group.commands, ' ')) {
                const CLI::App* verb = app->get_subcommand(name);
                help += make_subcommand(verb);
                std::erase(left, verb);
            }
        }
        if (!left.empty()) help += "\nOther commands:\n";
        for (const CLI::App* verb : left) help += make_subcommand(verb);
        return help;
    }
};

}  // namespace

void group_help(CLI::App& app) { app.formatter(std::make_shared<GroupedHelp>()); }

}  // namespace inquest::cli
