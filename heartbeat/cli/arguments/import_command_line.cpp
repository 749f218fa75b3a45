#include "heartbeat/cli/arguments/import_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"

namespace inquest::cli {
namespace {

/// The same for each cluster manager.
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
        "ssh. After an interruption, run it again. See docs/guides/from-ha-manager.md.\n"
        "Exit codes: 0 nothing is blocked, 1 failed, 3 something is blocked.");
    add_import_options(*proxmox, command);
}

}  // namespace inquest::cli
