#include "heartbeat/cli/arguments/import_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"

namespace inquest::cli {
namespace {

void describe_pacemaker(CLI::App& from, Command& command) {
    CLI::App* verb = add_verb(
        from, command, "pacemaker", Verb::import_pacemaker,
        "convert a Pacemaker cluster's VMs, constraints and fencing",
        "Shows what the CIB and corosync.conf become, and what has no counterpart. With --output\n"
        "it writes files for `setup`, `config push` and `vm apply`. It changes neither cluster;\n"
        "docs/reference/import.md shows how to switch while the guests run.\n"
        "Exit codes: 0 converted, 1 failed, 3 converted, with something to do before the switch.");
    ImportOptions& typed = command.importing;
    verb->add_option("--cib", typed.cib, "the CIB as XML (default: ask the running Pacemaker)")
        ->type_name("FILE");
    verb->add_option("--corosync", typed.corosync, "corosync's configuration")
        ->type_name("FILE")
        ->capture_default_str();
    verb->add_option("--output", typed.output, "write the files into this new folder")
        ->type_name("FOLDER");
}

void add_import_options(CLI::App& verb, Command& command) {
    verb.add_option("vm", command.importing.vms, "only these VMs (default: all)");
    verb.add_flag("--for-real", command.life.for_real, "carry the plan out");
    verb.add_flag("--undo", command.importing.undo, "give the imported VMs back");
    verb.add_flag("--local", command.importing.local, "only the VMs of this node; needs no ssh");
    verb.preparse_callback([&command](std::size_t) { command.life.timeout = "2m"; });
    verb.add_option("--timeout", command.life.timeout, "maximum time to wait for each step")
        ->check(is_length)
        ->default_str("2m");
}

}  // namespace

void describe_import(CLI::App& app, Command& command) {
    CLI::App* from = app.add_subcommand("import", "take over the VMs of another cluster manager");
    from->require_subcommand(1);
    CLI::App* proxmox = add_verb(
        *from, command, "proxmox", Verb::import_proxmox,
        "take over the VMs of Proxmox's ha-manager, or give them back",
        "Shows what each resource, group, rule and start order becomes, and changes nothing\n"
        "without --for-real. No guest is stopped. Run it on any node: it reaches the others by\n"
        "ssh. After an interruption, run it again. See docs/reference/import.md.\n"
        "Exit codes: 0 nothing is blocked, 1 failed, 3 something is blocked.");
    add_import_options(*proxmox, command);
    describe_pacemaker(*from, command);
}

}  // namespace inquest::cli
