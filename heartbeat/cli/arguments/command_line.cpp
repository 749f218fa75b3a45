#include "heartbeat/cli/arguments/command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"
#include "heartbeat/cli/arguments/health_command_line.hpp"
#include "heartbeat/cli/arguments/help_groups.hpp"
#include "heartbeat/cli/arguments/host_command_line.hpp"
#include "heartbeat/cli/arguments/import_command_line.hpp"
#include "heartbeat/cli/arguments/life_command_line.hpp"
#include "heartbeat/cli/arguments/notify_command_line.hpp"
#include "heartbeat/cli/arguments/vm_command_line.hpp"
#include "heartbeat/config/suggestion.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>

namespace inquest::cli {
namespace {

constexpr const char* footer =
    "Exit codes: 0 healthy, 1 failed, 2 wrong usage, 3 degraded, 4 no quorum, 5 not permitted.";

void describe_since(CLI::App& verb, Command& command) {
    verb.add_option("--since", command.since,
                    "limit output by age (10m) or start time (2026-11-22T10:00:00Z)");
}

void describe_past(CLI::App& app, Command& command) {
    CLI::App* events = app.add_subcommand("events", "show the event log");
    events->add_flag("--follow", command.follow, "keep printing new events until Ctrl-C");
    describe_since(*events, command);
    events->callback([&command] { command.verb = Verb::events; });

    CLI::App* incident =
        app.add_subcommand("incident", "show related events grouped into incidents");
    incident->require_subcommand(1);
    CLI::App* list = incident->add_subcommand("list", "list stored incidents, newest last");
    describe_since(*list, command);
    list->callback([&command] { command.verb = Verb::incident_list; });
    CLI::App* show = incident->add_subcommand("show", "show the events of one incident");
    show->add_option("incident", command.incident,
                     "incident name from the list (default: the newest)");
    show->callback([&command] { command.verb = Verb::incident_show; });
    CLI::App* exported = incident->add_subcommand(
        "export", "export an incident to try other timings with `inquest-sim replay`");
    exported->add_option("incident", command.incident,
                         "incident name from the list (default: the newest)");
    exported->callback([&command] { command.verb = Verb::incident_export; });

    CLI::App* history = app.add_subcommand("history", "show the event history of one node");
    history->add_option("node", command.node, "node name, or self")->capture_default_str();
    describe_since(*history, command);
    history->callback([&command] { command.verb = Verb::history; });

    CLI::App* report = app.add_subcommand(
        "report", "show each VM's availability, and what an armed cluster would have done");
    describe_since(*report, command);
    report->callback([&command] { command.verb = Verb::report; });

    CLI::App* why = app.add_subcommand(
        "why-rebooted", "show why this node last rebooted and why inquestd last stopped");
    why->callback([&command] { command.verb = Verb::why_rebooted; });
}

void describe_rdma(CLI::App& app, Command& command) {
    CLI::App* rdma = app.add_subcommand("rdma", "test the adapters of RDMA paths");
    rdma->require_subcommand(1);
    CLI::App* selftest = rdma->add_subcommand(
        "selftest", "measure RDMA latency and test reads from a stalled process");
    selftest->footer("Start it on the peer first, with --answer and this node's name.\n" +
                     selftest->get_footer());
    selftest->add_option("node", command.node, "the peer node")->required();
    selftest->add_flag("--answer", command.answering, "act as the node under test");
    selftest->callback([&command] { command.verb = Verb::rdma_selftest; });
}

void describe_check(CLI::App& app, Command& command) {
    CLI::App* check = add_verb(
        app, command, "check", Verb::check, "report the cluster's health as a Nagios plugin",
        "Prints one line with performance data, for Icinga, Zabbix or Checkmk. Needs no root.\n"
        "Exit codes: 0 OK, 1 WARNING, 2 CRITICAL, 3 UNKNOWN.");
    const auto with_unit = [](const std::string& typed) {
        return typed.find_first_not_of("0123456789") == std::string::npos ? typed + "s" : typed;
    };
    check->preparse_callback([&command](std::size_t) { command.life.timeout = "10s"; });
    check
        ->add_option("-t,--timeout", command.life.timeout,
                     "time to wait for inquestd; a bare number means seconds")
        ->transform(with_unit)
        ->check(is_length)
        ->default_str("10s");
}

/// CLI11's message on one line.
std::string one_line(std::string text) {
    while (!text.empty() && text.back() == '\n') text.pop_back();
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text;
}

Aside wrong_usage(const std::string& why, const std::string& remedy) {
    return {"inquest: wrong usage: " + why + ": " + remedy + "\n", Aside::Kind::wrong_usage};
}

/// The verb that was typed, as far as it is known: its help says more than that of all.
const CLI::App* asked_of(const CLI::App& app) {
    const CLI::App* asked = &app;
    while (!asked->get_subcommands().empty()) asked = asked->get_subcommands().front();
    return asked;
}

std::string help_of(const CLI::App& app) {
    std::string words;
    for (const CLI::App* asked = asked_of(app); asked != nullptr; asked = asked->get_parent())
        words = asked->get_name() + " " + words;
    return "see " + words + "--help";
}

/// CLI11 only says what is missing, although an unknown word may stand in its place.
Aside missing_word(const CLI::App& app, const CLI::RequiredError& error) {
    std::vector<std::string> unknown = app.remaining(true);
    std::erase(unknown, "--");
    const std::string word = unknown.empty() ? "" : unknown.front();
    if (word.starts_with('-'))
        return wrong_usage("\"" + one_line(word) + "\" is not an option of this command",
                           help_of(app));
    std::vector<std::string> names;
    for (const CLI::App* verb : asked_of(app)->get_subcommands({}))
        names.push_back(verb->get_name());
    if (unknown.empty() || names.empty()) return wrong_usage(one_line(error.what()), help_of(app));
    return wrong_usage("\"" + one_line(word) + "\" is not a command",
                       config::suggestion(word, {names.begin(), names.end()}));
}

}  // namespace

void describe(CLI::App& app, Command& command) {
    app.require_subcommand(1);
    app.fallthrough();
    app.footer(footer);
    app.set_version_flag("--version", "inquest " INQUEST_VERSION);
    app.add_option("--etc", command.etc, "configuration directory")->capture_default_str();
    app.add_option("--state", command.state, "persistent state directory")->capture_default_str();
    app.add_option("--run", command.run, "directory of inquestd's socket")->capture_default_str();
    app.add_flag("--json", command.json, "print JSON, one object per line");

    describe_setup(app, command);

    CLI::App* status = app.add_subcommand("status", "show cluster status");
    status->add_flag("--matrix", command.matrix, "also show the connectivity matrix");
    status->add_flag("--watch", command.watch, "refresh every second; press q to quit");
    status->callback([&command] { command.verb = Verb::status; });

    describe_health(app, command);
    describe_check(app, command);

    CLI::App* paths = app.add_subcommand("paths", "show each heartbeat path and its peers");
    paths->callback([&command] { command.verb = Verb::paths; });

    CLI::App* explain = app.add_subcommand("explain", "explain a node's verdict or a VM's state");
    explain->add_option("node", command.node, "node name, guarded VM name, or self")
        ->capture_default_str();
    explain->callback([&command] { command.verb = Verb::explain; });

    describe_past(app, command);

    CLI::App* config = app.add_subcommand("config", "check, show and change the configuration");
    config->require_subcommand(1);
    CLI::App* check =
        config->add_subcommand("check", "validate the configuration files and suggest fixes");
    check->add_option("dir", command.checked, "directory to check instead of --etc");
    check->callback([&command] { command.verb = Verb::config_check; });
    config->add_subcommand("keys", "list the keys of the configuration files")
        ->callback([&command] { command.verb = Verb::config_keys; });

    describe_life(app, *config, command);
    describe_rdma(app, command);
    describe_vms(app, command);
    describe_notify(app, command);
    describe_import(app, command);
    describe_upkeep(app, command);

    CLI::App* doctor = app.add_subcommand("doctor", "check this node's health and suggest fixes");
    doctor->callback([&command] { command.verb = Verb::doctor; });

    group_help(app);
}

tl::expected<Command, Aside> parse_command(std::vector<std::string> words) {
    Command command;
    CLI::App app("Monitor and manage the cluster through this node's inquestd.", "inquest");
    describe(app, command);
    if (words.empty()) return tl::unexpected(Aside{app.help(), Aside::Kind::wrong_usage});
    std::reverse(words.begin(), words.end());  // CLI11 takes them from the back
    try {
        app.parse(words);
    } catch (const CLI::CallForHelp&) {
        return tl::unexpected(Aside{asked_of(app)->help()});
    } catch (const CLI::CallForAllHelp&) {
        return tl::unexpected(Aside{app.help("", CLI::AppFormatMode::All)});
    } catch (const CLI::CallForVersion& version) {
        return tl::unexpected(Aside{std::string(version.what()) + "\n"});
    } catch (const CLI::RequiredError& error) {
        return tl::unexpected(missing_word(app, error));
    } catch (const CLI::ParseError& error) {
        if (app.got_subcommand("check"))
            return tl::unexpected(Aside{one_line(error.what()), Aside::Kind::wrong_check});
        return tl::unexpected(wrong_usage(one_line(error.what()), help_of(app)));
    }
    return command;
}

}  // namespace inquest::cli
