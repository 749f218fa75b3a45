#include "heartbeat/cli/arguments/host_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"
#include "heartbeat/cli/arguments/vm_command_line.hpp"

namespace inquest::cli {
namespace {

void add_step_timeout(CLI::App* verb, Command& command, const char* usual) {
    verb->preparse_callback([&command, usual](std::size_t) { command.life.timeout = usual; });
    verb->add_option("--timeout", command.life.timeout, "maximum time to wait for each step")
        ->check(is_length)
        ->default_str(usual);
}

void describe_drill(CLI::App& app, Command& command) {
    CLI::App* verb = add_verb(
        app, command, "drill", Verb::drill, "test cables, switches and fencing, step by step",
        "Says which cable to pull or switch to turn off, and checks what the cluster\n"
        "notices. Then leads through the RDMA, fence and watchdog tests, and writes a\n"
        "report. It changes nothing without asking. Run it on each node in turn.\n"
        "Exit codes: 0 all proven, 1 failed or stopped, 3 not all proven.");
    verb->add_option("file", command.life.file,
                     "report to create; default: inquest-drill-NODE-TIME.txt");
    verb->add_option("--only", command.parts, "run only these parts, separated by commas")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->check(CLI::IsMember({"cables", "switches", "rdma", "fence", "watchdog"}));
    add_step_timeout(verb, command, "15m");
}

}  // namespace

void describe_setup(CLI::App& app, Command& command) {
    CLI::App* setup =
        add_verb(app, command, "setup", Verb::setup, "set up the cluster, or add or replace a node",
                 "Run it once, on one node. It reaches the others by ssh, and shows a plan.\n"
                 "Stop it with Ctrl-C at any question; the next run continues from there.");
    setup->add_option("--answers", command.life.file, "take all answers from this TOML file");
    setup->add_flag("--this-node", command.life.this_node,
                    "set up only this node, with tokens instead of ssh");
    setup->add_option("--part", command.life.part)->group("");
    add_step_timeout(setup, command, "90s");
}

void describe_upkeep(CLI::App& app, Command& command) {
    describe_drill(app, command);

    CLI::App* upgrade = add_verb(
        app, command, "upgrade", Verb::upgrade, "upgrade this node, or all, while the cluster runs",
        "Moves the guarded VMs away, installs the packages, restarts the daemons, waits until the "
        "node is\n"
        "healthy, takes the VMs back, and names the next node. After a failure, run it again.");
    CLI::Option* files = upgrade
                             ->add_option("package", command.packages,
                                          ".deb files; without them, apt's newest version")
                             ->check(CLI::ExistingFile);
    upgrade
        ->add_flag("--no-install", command.no_install, "restart into the version that is installed")
        ->excludes(files);
    upgrade->add_flag("--dry-run", command.life.dry_run,
                      "only name the settings that change, and what loses its failover");
    upgrade->add_flag("--all", command.all_nodes,
                      "each node in turn, by root's ssh; stops at the first trouble");
    upgrade->add_flag("--keep-vms", command.life.keep_vms,
                      "let the guarded VMs run here meanwhile");
    upgrade->add_flag("--force", command.life.anyway, "go on even if the cluster is not healthy");
    add_step_timeout(upgrade, command, "10m");
    add_move_flags(*upgrade, command.vm);

    add_verb(app, command, "bundle", Verb::bundle, "write one file for support, without secrets",
             "The text file holds this node's status, configuration, events and logs, with names "
             "and addresses.\n"
             "It holds no keys, tokens or passwords.")
        ->add_option("file", command.life.file, "file to create; default: inquest-NODE-TIME.txt");
}

}  // namespace inquest::cli
