#include "heartbeat/cli/arguments/health_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"

#include <chrono>
#include <string>

namespace inquest::cli {
namespace {

/// Returns zero for an invalid length. Unlike the timings, a mute may be given in days.
Duration mute_length(std::string typed) {
    const bool is_in_days = typed.ends_with('d');
    if (is_in_days) typed.back() = 'h';
    const Duration length =
        config::parse_duration(typed).value_or(Duration::zero()) * (is_in_days ? 24 : 1);
    const bool is_in_range = length >= std::chrono::seconds(1) && length <= std::chrono::days(365);
    return is_in_range ? length : Duration::zero();
}

std::string mute_length_problem(const std::string& typed) {
    if (mute_length(typed) > Duration::zero()) return "";
    return "write a duration from 1s to 365d, such as 30m, 12h or 7d";
}

}  // namespace

void describe_health(CLI::App& app, Command& command) {
    using Action = HealthOptions::Action;
    HealthOptions& options = command.health;
    CLI::App* parent =
        app.add_subcommand("health", "list what is wrong in the cluster, and what to do");
    parent->require_subcommand(0, 1);
    parent->callback([&command] { command.verb = Verb::health; });
    const auto verb = [&](const char* name, Action action, const char* what, const char* more) {
        CLI::App* added = add_verb(*parent, command, name, Verb::health, what, more);
        added->preparse_callback([&options, action](std::size_t) { options.action = action; });
        if (action == Action::codes) return added;
        added->add_option("code", options.code, "the item's code, as `inquest health` shows it")
            ->required();
        added->add_option("subject", options.subject,
                          "the item's node, VM, path or device (default: all)");
        return added;
    };
    verb("mute", Action::mute, "silence an item for some time, in the whole cluster",
         "`inquest health` still lists the item, as muted.")
        ->add_option_function<std::string>(
            "--for", [&options](const std::string& typed) { options.length = mute_length(typed); },
            "how long, from 1s to 365d")
        ->check(CLI::Validator(mute_length_problem, "LENGTH", "length"))
        ->required();
    verb("unmute", Action::unmute, "end a mute early", "");
    verb("codes", Action::codes, "list the codes of all possible items", "Needs no cluster.");
}

}  // namespace inquest::cli
