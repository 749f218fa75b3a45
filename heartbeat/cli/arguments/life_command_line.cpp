#include "heartbeat/cli/arguments/life_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"
#include "heartbeat/cli/arguments/vm_command_line.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <CLI/CLI.hpp>

namespace inquest::cli {
namespace {

void add_timeout(CLI::App* verb, LifeOptions& typed) {
    verb->add_option("--timeout", typed.timeout, "maximum time to wait")
        ->check(is_length)
        ->each([&typed](const std::string&) { typed.has_timeout = true; })
        ->capture_default_str();
}

void add_start(CLI::App* verb, LifeOptions& typed) {
    verb->add_flag("--no-start", typed.no_start, "write the files but do not start inquestd");
}

void add_addresses(CLI::App* verb, LifeOptions& typed, const char* what) {
    verb->add_option("--address", typed.addresses, what)
        ->required()
        ->take_all()
        ->allow_extra_args(false);  // else it would swallow the node's name behind it
}

void add_devices(CLI::App* verb, LifeOptions& typed) {
    verb->add_option("--device", typed.devices,
                     "PATH=DEVICE, once per disk path: the shared disk's device on this host")
        ->take_all()
        ->allow_extra_args(false);
}

void add_role(CLI::App* verb, LifeOptions& typed) {
    verb->add_option("--role", typed.role, "a witness votes and runs no virtual machines")
        ->check(CLI::IsMember(words_of<Role, std::string>()))
        ->capture_default_str();
}

void describe_init(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* init = add_verb(
        app, command, "init", Verb::init, "create a cluster with this node as its first member",
        "Example, with two networks that depend on the switches sw-a and sw-b:\n"
        "  inquest init --cluster prod --node n1 --address lan-a=192.0.2.1@sw-a --address "
        "lan-b=198.51.100.1@sw-b\n"
        "Then invite the other nodes: inquest invite --help\n"
        "If interrupted, the command is safe to run again.");
    init->add_option("--cluster", typed.cluster, "the cluster's name, such as prod")->required();
    init->add_option("--node", typed.name, "this node's name, such as n1")->required();
    add_addresses(init, typed,
                  "PATH=ADDR[@FATE], once per network: path name, this node's address\n"
                  "and failure domain (the switch, NIC or cable that the path depends on);\n"
                  "for a shared disk the address is a slot, as in san=slot-1@san");
    add_devices(init, typed);
    add_role(init, typed);
    init->add_option("--profile", typed.profile,
                     "timing profile: detect a lost node in 0.5 s or 50 ms")
        ->check(CLI::IsMember({"default", "fast"}))
        ->capture_default_str();
    add_start(init, typed);
    add_timeout(init, typed);
}

void describe_invite(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* invite = add_verb(
        app, command, "invite", Verb::invite, "create a join token for a new node",
        "Example:\n"
        "  inquest invite n2 --address lan-a=192.0.2.2 --address lan-b=198.51.100.2 --output "
        "n2.token\n"
        "Copy the token to n2 securely (the first machine to use it joins), and run there:\n"
        "  inquest join n2.token\n"
        "Until the node joins, repeating the command issues a new token and revokes the old one.\n"
        "Do so if the token is lost, has expired, or predates `inquest rekey` or `inquest "
        "remove`.");
    invite->add_option("node", typed.name, "the new node's name")->required();
    add_addresses(invite, typed,
                  "PATH=ADDR, once per path; for a disk an unused slot, as in san=slot-2");
    add_role(invite, typed);
    invite->add_flag("--force", typed.anyway,
                     "do not warn if two paths share a subnet or an interface");
    invite->add_flag("--no-vote", typed.no_vote, "add the node as a non-voting member");
    invite->add_option("--expires", typed.expires, "lifetime of the token")
        ->check(is_length)
        ->capture_default_str();
    invite->add_option("--output", typed.output,
                       "write the token to this root-only file instead of printing it");
    add_timeout(invite, typed);
}

void describe_join(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* join =
        add_verb(app, command, "join", Verb::join, "join this node to a cluster with a token",
                 "Checks each path and waits until this node is a member.\n"
                 "If interrupted, the command is safe to run again with the same token.");
    join->add_option("token", typed.file,
                     "token file from `inquest invite`, or - for standard input")
        ->required();
    add_devices(join, typed);
    add_start(join, typed);
    add_timeout(join, typed);
}

void describe_readdress(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* readdress = add_verb(app, command, "readdress", Verb::readdress,
                                   "change a member's address on one path",
                                   "Example:\n  inquest readdress n2 lan-b=198.51.100.22\n"
                                   "Run it on any member, before or after you configure the "
                                   "address on the node. Another network "
                                   "must\nconnect the node meanwhile. It also gives a member its "
                                   "first address on a new path.");
    readdress->add_option("node", typed.name, "the node's name")->required();
    readdress->add_option("address", typed.addresses, "PATH=ADDR")->required()->expected(1);
    add_timeout(readdress, typed);
}

void describe_going(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    add_timeout(add_verb(app, command, "leave", Verb::leave, "remove this node from its cluster",
                         "Afterwards, run `inquest reset-node` to delete its cluster state."),
                typed);
    CLI::App* remove = add_verb(
        app, command, "remove", Verb::remove, "remove another node from the cluster",
        "Also removes a node that is permanently lost, or was invited and never joined.\n"
        "All members get a new key. If the node returns, the cluster rejects and notifies it;\n"
        "run `inquest reset-node` there to delete its cluster state.");
    remove->add_option("node", typed.name, "the node's name")->required();
    add_timeout(remove, typed);
    CLI::App* reset = add_verb(app, command, "reset-node", Verb::reset_node,
                               "delete all cluster configuration, keys and state from this host",
                               "Lists the files and keys to delete and asks for confirmation. Does "
                               "not notify the cluster:\n"
                               "if this node is still a member, first run `inquest leave`, or "
                               "`inquest remove` elsewhere.");
    reset->add_flag("--yes", typed.yes, "skip the confirmation prompt");
    add_timeout(reset, typed);
    CLI::App* confirm = add_verb(
        app, command, "confirm-machine", Verb::confirm_machine,
        "confirm that this node has moved to other hardware",
        "inquestd refuses to start if its state directory was copied or moved to another machine.\n"
        "Run this command after replacing the mainboard or moving the disk to a spare machine.\n"
        "The old machine must be off: its guarded VMs start elsewhere once fencing is confirmed.");
    confirm->add_flag("--yes", typed.yes, "skip the confirmation prompt");
}

/// For what cannot be taken back: the plan alone unless it is meant.
void add_for_real(CLI::App* verb, LifeOptions& typed) {
    CLI::Option* real = verb->add_flag("--for-real", typed.for_real,
                                       "apply the change; asks for the cluster's name");
    verb->add_flag("--dry-run", typed.dry_run,
                   "only show the plan (the default without --for-real)")
        ->excludes(real);
    verb->add_option("--confirm", typed.confirm,
                     "the cluster's name, to skip the confirmation prompt")
        ->needs(real);
}

void describe_recovery(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* recover = add_verb(
        app, command, "recover-quorum", Verb::recover_quorum,
        "continue with this node alone after a permanent loss of quorum",
        "Without --for-real, only shows the plan: which nodes stay, which are removed and must be\n"
        "off, and what may be lost. inquestd must be running here: it holds the ledger and "
        "listens\n"
        "for other members. The command refuses while it hears one. If several nodes survive,\n"
        "run it on the one with the highest last entry, and power the others off.\n"
        "All other nodes are removed and the key is replaced, so they cannot vote or be heard.\n"
        "A node that returns is notified: run `inquest reset-node` there and invite it again.\n"
        "Power off the other nodes first: if they are only unreachable, this causes a split "
        "brain.");
    add_for_real(recover, typed);
    add_timeout(recover, typed);
}

void describe_ledger(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* ledger =
        app.add_subcommand("ledger", "back up and restore the replicated cluster state");
    ledger->require_subcommand(1);
    CLI::App* backup = add_verb(
        *ledger, command, "backup", Verb::ledger_backup, "write the cluster state to a file",
        "Includes the cluster's name, ID and generation, paths, timings, members, their addresses\n"
        "and removed nodes. Excludes keys, invitations and all other secrets.\n"
        "The file is root-only (0600), has a checksum, and is written atomically.");
    backup->add_option("file", typed.file, "the file to write")->required();
    CLI::App* restore = add_verb(
        *ledger, command, "restore", Verb::ledger_restore,
        "start a new generation from a backup after losing every ledger",
        "Use this if the ledger is lost or damaged and no other member survives. If one survives,\n"
        "reset, remove and invite this node again instead: a backup lacks the node's later votes,\n"
        "so it cannot continue the old generation. Restores the backup with this node as the only\n"
        "member, as after `inquest recover-quorum`. Without --for-real, only shows the plan.\n"
        "Never replaces an existing ledger.db: move a damaged one aside first.");
    restore->add_option("file", typed.file, "backup file from `inquest ledger backup`")->required();
    restore->add_option("--node", typed.name,
                        "this host's node name in the backup, if its own files do not give it");
    add_for_real(restore, typed);
    add_timeout(restore, typed);
}

void describe_settings(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    add_timeout(
        add_verb(app, command, "rekey", Verb::rekey, "rotate the cluster key",
                 "The new key takes effect once every member has it, so no heartbeat is lost."),
        typed);
    CLI::App* arm = add_verb(
        app, command, "arm", Verb::arm, "enable fencing and automatic failover",
        "A new cluster only observes. An armed cluster condemns a node that is silent for\n"
        "condemn_after: it stops renewing the node's lease and powers it off through its fence\n"
        "devices in cluster.toml. Refuses if a fence device is known to fail from this node, or "
        "if\n"
        "a reboot of the only switch would outlast the lease.");
    arm->add_flag("--force,--anyway", command.life.anyway,
                  "arm despite a fence device that is not ready, or a single switch");
    add_timeout(arm, typed);
    add_timeout(
        add_verb(
            app, command, "disarm", Verb::disarm,
            "disable fencing and automatic failover; keep monitoring",
            "The nodes also stop enforcing their leases, so running VMs outlive a loss of all "
            "networks.\n"
            "The command waits up to 5 s for that, and warns of each node that still enforces."),
        typed);
    CLI::App* maintenance = add_verb(
        app, command, "maintenance", Verb::maintenance,
        "put a node into maintenance mode, or end it",
        "Example:\n"
        "  inquest maintenance on n2\n"
        "Moves the node's guarded VMs to other nodes and places no new ones on it; `off` moves "
        "them\n"
        "back. Once its VMs have left, the node may be powered off at any time.\n"
        "At a terminal it asks before it restarts a VM, and when the cluster needs the node's "
        "vote.\n"
        "In a script it restarts a VM only with --restart.");
    maintenance->add_flag("--keep-vms", typed.keep_vms,
                          "leave guarded VMs where they are; they are not recovered");
    maintenance
        ->add_option_function<std::string>(
            "state", [&typed](const std::string& word) { typed.on = word == "on"; }, "on or off")
        ->check(CLI::IsMember({"on", "off"}))
        ->required();
    maintenance->add_option("node", typed.name, "the node's name (default: this node)");
    add_timeout(maintenance, typed);
    add_move_flags(*maintenance, command.vm);
    maintenance
        ->add_flag("--restart-containers", command.vm.restart_containers,
                   "still move containers, by a restart")
        ->needs("--live");
}

void describe_condemned(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* confirm = add_verb(
        app, command, "confirm-off", Verb::confirm_off,
        "confirm that a condemned node, or one in maintenance mode, is off",
        "Use this if nothing else can confirm that a lost node is off. Check the machine first:\n"
        "if it is still running, its VMs run twice and corrupt their disks. The confirmation\n"
        "applies to this condemnation only and lapses as soon as the node is heard.\n"
        "--revoke withdraws it: the cluster waits for fencing again.");
    confirm->add_option("node", typed.name, "the node's name")->required();
    confirm->add_option("--confirm", typed.confirm,
                        "the node's name, to skip the confirmation prompt");
    confirm->add_flag("--revoke", typed.revoke, "withdraw the confirmation");
    confirm
        ->add_flag("--removed", typed.removed,
                   "the removed machine of that name, not its successor")
        ->excludes("--revoke");
    add_timeout(confirm, typed);
    CLI::App* release = add_verb(
        app, command, "release", Verb::release, "resume fencing that is on hold",
        "When several nodes vanish together, the cluster condemns them but puts fencing on hold:\n"
        "the likely cause is a failed switch, and powering them off would make the outage worse.\n"
        "Release a node once you know that it should be fenced.");
    release->add_option("node", typed.name, "the node's name")->required();
    add_timeout(release, typed);
}

void describe_fence(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* fence = app.add_subcommand("fence", "manage and test fencing");
    fence->require_subcommand(1);
    add_verb(*fence, command, "status", Verb::fence_status,
             "show the readiness of each fence device, as seen by all nodes", "");
    CLI::App* test = add_verb(*fence, command, "test", Verb::fence_test,
                              "test fencing of a node from here, without powering it off",
                              "Changes nothing by default. With --for-real, asks for the node's "
                              "name, powers the node off\n"
                              "and reports how long each step took.");
    CLI::Option* real = test->add_flag("--for-real", typed.for_real, "power off the node");
    CLI::App* off = add_verb(
        *fence, command, "off", Verb::fence_off, "fence a node manually",
        "Powers the node off through its fence levels and records the confirmation, even if the\n"
        "cluster is not armed. Everything on the node stops without a shutdown.\n"
        "The node rejoins when it boots.");
    for (CLI::App* one : {test, off}) {
        one->add_option("node", typed.name, "the node's name")->required();
        CLI::Option* yes = one->add_flag("--yes", typed.yes, "skip the confirmation prompt");
        if (one == test) yes->needs(real);
        add_timeout(one, typed);
    }
    CLI::App* on = add_verb(*fence, command, "on", Verb::fence_on, "power a node on",
                            "Powers the node on with the devices that have switched it off, or "
                            "with those of its first\n"
                            "level. Waits until its VMs are free and all earlier orders have "
                            "ended, but not for its boot.");
    on->add_option("node", typed.name, "the node's name")->required();
    add_timeout(on, typed);
    CLI::App* confirm =
        add_verb(*fence, command, "confirm", Verb::fence_confirm,
                 "use a node's contradicted power devices again",
                 "Run it once you have checked that these devices switch that very machine.\n"
                 "They count again when they report the running node as on.");
    confirm->add_option("node", typed.name, "the node's name")->required();
    add_timeout(confirm, typed);
}

void describe_config(CLI::App& config, Command& command) {
    LifeOptions& typed = command.life;
    add_verb(config, command, "show", Verb::config_show, "print the active cluster configuration",
             "");
    CLI::App* diff =
        add_verb(config, command, "diff", Verb::config_diff,
                 "show how a file would change the cluster's behaviour",
                 "Exits with 0 whether or not there are changes; --json lists them in `effects`.");
    CLI::App* push = add_verb(config, command, "push", Verb::config_push,
                              "apply a file's timings, paths and fencing to the cluster",
                              "Example:\n"
                              "  inquest config show > new.toml; edit it\n"
                              "  inquest config diff new.toml\n"
                              "  inquest config push new.toml");
    for (CLI::App* one : {diff, push})
        one->add_option("file", typed.file, "a cluster.toml (default: the one under --etc)");
    add_timeout(push, typed);
}

void describe_disk(CLI::App& app, Command& command) {
    LifeOptions& typed = command.life;
    CLI::App* disk = app.add_subcommand("disk", "manage shared heartbeat disks");
    disk->require_subcommand(1);
    CLI::App* init = add_verb(
        *disk, command, "init", Verb::disk_init, "initialize a heartbeat disk for this cluster",
        "Run once, on one node, on a dedicated disk: a LUN or partition of 1 MiB is enough.\n"
        "If the disk holds data, describes it and asks for the disk's name before overwriting it.\n"
        "Never overwrites a disk that is mounted or that a node is writing to.");
    CLI::App* status = add_verb(*disk, command, "status", Verb::disk_status,
                                "show the disk's contents and which nodes wrote in the last second",
                                "Reads the disk directly, without inquestd.");
    for (CLI::App* one : {init, status})
        one->add_option("disk", typed.file, "a device, or the name of a path")->required();
    init->add_option("--cluster", typed.cluster,
                     "the cluster's name, if this node's files do not give it");
    init->add_flag("--yes", typed.yes, "skip the confirmation prompt");
}

void describe_watchdog(CLI::App& app, Command& command) {
    CLI::App* watchdog = app.add_subcommand("watchdog", "test this node's watchdog");
    watchdog->require_subcommand(1);
    add_verb(
        *watchdog, command, "test", Verb::watchdog_test,
        "let the watchdog reset this machine, and measure how long it takes",
        "Asks for the node's name, stops inquestd and waits for the reset. Refuses while a VM "
        "runs here; in an\narmed cluster the node must be in maintenance mode. `inquest doctor` "
        "shows the result after the boot.")
        ->add_flag("--yes", command.life.yes, "skip the confirmation prompt");
}

}  // namespace

void describe_life(CLI::App& app, CLI::App& config, Command& command) {
    describe_init(app, command);
    describe_invite(app, command);
    describe_join(app, command);
    describe_readdress(app, command);
    describe_going(app, command);
    describe_recovery(app, command);
    describe_ledger(app, command);
    describe_settings(app, command);
    describe_condemned(app, command);
    describe_fence(app, command);
    describe_watchdog(app, command);
    describe_config(config, command);
    describe_disk(app, command);
}

}  // namespace inquest::cli
