#include "tests/sim/command.hpp"

#include "tests/sim/story/scenario.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <map>

namespace inquest::sim {
namespace {

/// Far more than anyone has time for: a number without a sign that was written with one is larger.
constexpr unsigned seeds_max = 1'000'000'000;

constexpr const char* footer =
    "Exit codes: 0 all checks passed, 1 a check failed, 2 wrong usage or a bad file, 3 (whatif) a "
    "single fault affects more than the faulty node.";

void describe_run(CLI::App& app, Command& command) {
    CLI::App* run = app.add_subcommand("run", "run scenario directories or timeline files");
    run->add_option("scenario", command.run.scenarios, "directories or files")->required();
    run->add_option("--seed", command.run.seed, "override the scenario's seed");
    run->add_option("--svg", command.run.svg, "draw the run into this file (one scenario)");
    run->add_flag("--json", command.run.json, "print one JSON object per scenario");
    run->add_flag("--log", command.run.log, "print the log");
    run->add_flag("--rewrite", command.run.rewrite,
                  "regenerate expect.log and print the differences");
    run->add_flag("--figures", command.run.figures, "print performance figures on stderr");
    run->callback([&command] { command.verb = Command::Verb::run; });
}

void describe_seeds(CLI::App& verb, SeedsOrder& seeds) {
    verb.add_option("--from", seeds.from, "the first seed")->capture_default_str();
    verb.add_option("--nodes", seeds.nodes, "number of nodes: 5, or 3..7")->capture_default_str();
    verb.add_option("--minutes", seeds.minutes,
                    "duration of fault injection in each run, before all faults clear")
        ->capture_default_str();
    verb.add_option("--level", seeds.level, "keep the ledger of every world at this level")
        ->check(CLI::Range(unsigned{oldest_level}, unsigned{supported_level}));
    verb.add_flag("--chassis", seeds.only_chassis, "only worlds whose nodes all go down and return")
        ->excludes("--level", "--nodes", "--minutes");
}

void describe_swarm(CLI::App& app, Command& command) {
    CLI::App* swarm = app.add_subcommand("swarm", "run random scenarios and check the invariants");
    swarm->add_option("--seeds", command.seeds.seeds, "number of seeds")
        ->required()
        ->check(CLI::Range(1U, seeds_max));
    describe_seeds(*swarm, command.seeds);
    swarm->add_option("--jobs", command.seeds.jobs, "number of seeds to run in parallel")
        ->check(CLI::Range(1U, 256U))
        ->capture_default_str();
    swarm->add_flag("--trace", command.seeds.trace, "print every log, and nothing else, on stdout");
    swarm->add_option("--keep", command.seeds.keep, "directory for the timelines of failed seeds")
        ->capture_default_str();
    swarm->add_option("--shrink", command.seeds.shrink, "number of failed seeds to shrink and keep")
        ->check(CLI::Range(0, 1000))
        ->capture_default_str();
    swarm->callback([&command] { command.verb = Command::Verb::swarm; });

    CLI::App* draw =
        app.add_subcommand("draw", "print the timeline that the swarm generates for a seed");
    draw->add_option("seed", command.seeds.from, "the seed")->required();
    draw->add_option("--nodes", command.seeds.nodes, "as for swarm")->capture_default_str();
    draw->add_option("--minutes", command.seeds.minutes, "as for swarm")->capture_default_str();
    draw->add_option("--level", command.seeds.level, "as for swarm")
        ->check(CLI::Range(unsigned{oldest_level}, unsigned{supported_level}));
    draw->add_flag("--chassis", command.seeds.only_chassis, "as for swarm")
        ->excludes("--level", "--nodes", "--minutes");
    draw->callback([&command] { command.verb = Command::Verb::draw; });
}

void describe_cells(CLI::App& app, Command& command) {
    CLI::App* cells = app.add_subcommand(
        "cells", "run a large cluster in which only the voters watch every node (a study)");
    CLI::Option* nodes = cells->add_option("--nodes", command.cells.nodes, "number of nodes")
                             ->check(CLI::Range(8U, 4000U))
                             ->capture_default_str();
    cells
        ->add_option("--compare", command.cells.compare,
                     "compare with a full mesh instead, on this many drawn worlds of 7 to 16 nodes")
        ->check(CLI::Range(1U, seeds_max))
        ->excludes(nodes);
    cells->callback([&command] { command.verb = Command::Verb::cells; });
}

void describe_soak(CLI::App& app, Command& command) {
    CLI::App* soak = app.add_subcommand(
        "soak", "repeat a scenario every day, and check that memory and ledger stop growing");
    soak->add_option("scenario", command.soak.day, "a directory or file")->required();
    // The world's own records grow by about 750 bytes for each day with a failover and a new key.
    soak->add_option("--days", command.soak.days, "number of days")
        ->check(CLI::Range(2U, 100U))
        ->capture_default_str();
    soak->add_flag("--skip-idle", command.soak.skips_idle, "end each day with its scenario");
    soak->callback([&command] { command.verb = Command::Verb::soak; });
}

void describe_whatif(CLI::App& app, Command& command) {
    CLI::App* whatif = app.add_subcommand(
        "whatif", "predict the effect of a fault on the cluster in a cluster.toml");
    whatif->add_option("--config", command.whatif.config, "the cluster.toml")->required();
    whatif->add_option("--cut", command.whatif.cut, "fail a node's link to a path: n1:lan-a");
    whatif->add_option("--switch-off", command.whatif.switch_off,
                       "fail a failure domain (fate): sw-a");
    whatif->add_option("--kill", command.whatif.kill, "cut a node's power");
    whatif->add_flag("--all-single-faults", command.whatif.all_single,
                     "fail each node, switch and link, one at a time (the default)");
    whatif->add_flag("--all-double-faults", command.whatif.all_double, "fail every pair of them");
    whatif->add_flag("--json", command.whatif.json, "print JSON");
    whatif->callback([&command] { command.verb = Command::Verb::whatif; });
}

void describe_replay(CLI::App& app, Command& command) {
    CLI::App* replay = app.add_subcommand(
        "replay", "replay a file from `inquest incident export` with its own and other timings");
    replay->add_option("incident", command.replay.file, "the exported file")->required();
    replay->add_option("--set", command.replay.timings, "override a timing: path_limit=1s");
    replay->add_flag("--log", command.replay.log, "print the log of the last run");
    replay->callback([&command] { command.verb = Command::Verb::replay; });
}

void describe(CLI::App& app, Command& command) {
    static const std::map<std::string, Authentication> ways = {
        {"every", Authentication::every}, {"sampled", Authentication::sampled}};
    app.require_subcommand(1);
    app.fallthrough();
    app.footer(footer);
    app.set_version_flag("--version", "inquest-sim " INQUEST_VERSION);
    app.add_option("--authenticate", command.authentication,
                   "check every datagram, or every 64th and all that are damaged; the runs are the "
                   "same (default: every; swarm: sampled)")
        ->transform(CLI::CheckedTransformer(ways).description("{every,sampled}"));
    describe_run(app, command);
    describe_swarm(app, command);
    describe_cells(app, command);
    describe_soak(app, command);
    describe_whatif(app, command);
    CLI::App* list = app.add_subcommand("invariants", "list the invariants checked in every run");
    list->callback([&command] { command.verb = Command::Verb::invariants; });
    describe_replay(app, command);
}

std::string one_line(std::string text) {
    while (!text.empty() && text.back() == '\n') text.pop_back();
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text;
}

}  // namespace

tl::expected<Command, Aside> parse_command(std::vector<std::string> words) {
    Command command;
    const bool swarms = std::find(words.begin(), words.end(), "swarm") != words.end();
    if (swarms) command.authentication = Authentication::sampled;
    CLI::App app("Run Inquest's decision logic in a simulated cluster.", "inquest-sim");
    describe(app, command);
    std::reverse(words.begin(), words.end());  // CLI11 takes them from the back
    try {
        app.parse(words);
    } catch (const CLI::CallForHelp&) {
        const CLI::App* asked = &app;
        while (!asked->get_subcommands().empty()) asked = asked->get_subcommands().front();
        return tl::unexpected(Aside{asked->help()});
    } catch (const CLI::CallForVersion& version) {
        return tl::unexpected(Aside{std::string(version.what()) + "\n"});
    } catch (const CLI::ParseError& error) {
        return tl::unexpected(Aside{
            "inquest-sim: wrong usage: " + one_line(error.what()) + ": see inquest-sim --help\n",
            Aside::Kind::wrong_usage});
    }
    return command;
}

}  // namespace inquest::sim
