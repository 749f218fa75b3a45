#include "heartbeat/cli/arguments/vm_command_line.hpp"

#include "heartbeat/cli/arguments/grammar.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/vm_options/options.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <optional>

namespace inquest::cli {
namespace {

/// An unset variable of a script must not choose the default.
std::string name_problem(const std::string& typed) { return typed.empty() ? "names no node" : ""; }

const CLI::Validator is_named(name_problem, "", "node");

CLI::Option* add_name(CLI::App* verb, VmOptions& typed) {
    return verb->add_option("name", typed.name, "the VM's name; on Proxmox VE also its ID")
        ->required();
}

/// CLI11 would take a further name in brackets for a list of other VMs.
void add_names(CLI::App* verb, VmOptions& typed) {
    add_name(verb, typed);
    verb->validate_positionals();
    verb->add_option("more", typed.more_names, "further VMs")
        ->check([](const std::string& name) -> std::string {
            return name.starts_with('[') && name.ends_with(']') ? "must be the first name" : "";
        });
}

void add_timeout(CLI::App* verb, VmOptions& typed) {
    verb->add_option("--timeout", typed.timeout, "maximum time to wait")
        ->check(is_length)
        ->each([&typed](const std::string&) { typed.has_timeout = true; })
        ->capture_default_str();
}

CLI::Option* add_vm_flag(CLI::App& guard, const vm_options::Option& row, vm_options::Texts& patch) {
    using Number = std::optional<std::uint16_t>;
    const auto keep = [&patch, &row](const std::string& text) { patch[row.name] = text; };
    const auto keep_number = [keep](const Number& number) {
        if (number) keep(std::to_string(*number));
    };
    const auto keep_all = [keep](const vm_options::Values& items) { keep(join(items, ",")); };
    if (row.type == vm_options::Option::Type::number)
        return guard.add_option_function<Number>(row.flag(), keep_number, row.help);
    if (!row.is_repeated) return guard.add_option_function<std::string>(row.flag(), keep, row.help);
    return guard.add_option_function<vm_options::Values>(row.flag(), keep_all, row.help)
        ->take_all()
        ->allow_extra_args(false);
}

/// The daemon checks the rest, since many values name VMs or nodes.
void check_usage(CLI::Option& flag, const vm_options::Option& row) {
    if (vm_options::Values words = row.choices; !words.empty()) {
        if (std::ranges::count(words, row.default_value) == 0)
            words.emplace_back(row.default_value);
        flag.check(CLI::IsMember(words));
    }
    // The empty variables of a script must not clear the list.
    if (row.is_repeated)
        flag.check([](const std::string& text) -> std::string {
            return text.find_first_not_of(", ") == std::string::npos
                       ? "a value is empty; `none` removes all"
                       : "";
        });
    if (row.syntax == nullptr) return;
    flag.check([&row](const std::string& text) {
        const vm_options::Normalized normal = row.syntax(text);
        return normal || row.is_unset_by(text) ? std::string() : normal.error();
    });
}

void describe_guard(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* guard = add_verb(
        vm, command, "guard", Verb::vm_guard, "make a VM highly available",
        "A guarded VM runs on one node at a time and restarts elsewhere if that node fails.\n"
        "Root's ssh reaches a VM of another node. A running VM keeps running. Example:\n"
        "  inquest vm guard web --priority 10 --probe 192.0.2.80\n"
        "Its disks must be on storage that the other nodes reach under the same names.\n"
        "The cluster starts the VM from a copy of its inactive XML, without passwords, which "
        "follows\n"
        "snapshots and edits. Run it again, on any node, to change options; omitted ones are "
        "kept.\n"
        "The hypervisor then refuses to start the VM where the cluster has not placed it:\n"
        "use `inquest vm start` and `inquest vm stop`. See docs/vms.md.");
    add_name(guard, typed);
    for (const vm_options::Option& row : vm_options::all_options())
        check_usage(*add_vm_flag(*guard, row, typed.patch)->type_name(row.value_name), row);
    add_timeout(guard, typed);
}

void describe_unguard(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* unguard = add_verb(
        vm, command, "unguard", Verb::vm_unguard,
        "stop guarding a VM and leave it to the hypervisor",
        "Run this on the VM's node, where the VM keeps running, or on any node after\n"
        "`inquest vm stop`. One node keeps its libvirt definition. The others undefine theirs\n"
        "and save the XML; disks, NVRAM and TPM state stay.");
    CLI::Option* name = add_name(unguard, typed)->required(false);
    unguard
        ->add_option("--keep-on", typed.keep_on,
                     "the node that keeps a stopped VM (default: this one)")
        ->type_name("NODE")
        ->check(is_named);
    unguard->add_flag("--all", typed.all, "every guarded VM; root's ssh reaches their nodes")
        ->excludes(name)
        ->excludes("--keep-on");
    add_timeout(unguard, typed);
    unguard->callback([&command, name] {
        if (name->count() == 0 && !command.vm.all) throw CLI::RequiredError("name");
        command.verb = Verb::vm_unguard;
    });
}

void describe_running(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* start = add_verb(
        vm, command, "start", Verb::vm_start, "start guarded VMs on the most suitable nodes",
        "Reports what delays the start: lack of capacity, unconfirmed fencing, or a guest that "
        "still\n"
        "answers. Also restarts a VM that has exceeded its restart limit, and restores a saved "
        "one.\n"
        "--override-veto starts a VM whose address answers or whose disk shows activity.\n"
        "First verify that it runs nowhere: two instances corrupt their disk.\n"
        "--from-agreed starts a VM that switched to disks which no running node can reach. All "
        "data\n"
        "written to them is lost. To keep it, bring the VM's node back, or see "
        "docs/reference/vms.md.");
    start->add_option("--on", typed.to, "start it on this node; refused if it does not fit there")
        ->check(is_named);
    start->add_flag("--override-veto", typed.override_veto,
                    "start despite signs that the VM runs elsewhere; asks for its name");
    start->add_flag("--from-agreed", typed.discard_drift,
                    "start from the last agreed disks even if the VM has newer ones");
    start->add_option("--confirm", command.life.confirm,
                      "with --override-veto: the VM's name, to skip the confirmation prompt");
    CLI::App* stop = add_verb(
        vm, command, "stop", Verb::vm_stop, "shut down guarded VMs and keep them stopped",
        "Asks the guest to shut down, and powers it off after its --shutdown-timeout.\n"
        "The VM stays stopped until `inquest vm start`, even after a failure.\n"
        "Several VMs stop at the same time. Without --timeout it also waits for their shutdown.");
    for (CLI::App* one : {start, stop}) add_names(one, typed);
    start->callback([&command] {
        if (!command.vm.more_names.empty() &&
            (command.vm.override_veto || command.vm.discard_drift))
            throw CLI::ValidationError("--override-veto and --from-agreed take one VM");
        command.verb = Verb::vm_start;
    });
    for (CLI::App* one : {start, stop}) add_timeout(one, typed);
}

void describe_move(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* move = add_verb(
        vm, command, "move", Verb::vm_move, "move a guarded VM to another node",
        "Migrates the VM live, and shows the progress. If that fails, the VM runs on where it is.\n"
        "Where only a restart can move the VM, the command says so and asks at a terminal;\n"
        "a script needs --restart for that. Without --timeout it waits as long as the\n"
        "migration makes progress. The VM never runs on two nodes at once.");
    add_name(move, typed);
    add_timeout(move, typed);
    CLI::Option* node = move->add_option("node", typed.to, "the node's name")->check(is_named);
    add_move_flags(*move, typed);
    move->add_flag("--cancel", typed.cancel, "abort the VM's move, and leave it where it runs")
        ->excludes(node)
        ->excludes("--live")
        ->excludes("--restart");
    move->add_flag("--incoming", typed.incoming,
                   "for the hook script: admit the migration that Proxmox VE has begun")
        ->needs("--live");
    move->callback([&command] {
        if (command.vm.to.empty() && !command.vm.cancel) throw CLI::RequiredError("node");
        command.verb = Verb::vm_move;
    });
}

void describe_rebalance(CLI::App& vm, Command& command) {
    CLI::App* rebalance = add_verb(
        vm, command, "rebalance", Verb::vm_rebalance, "even out the nodes' memory by live moves",
        "Shows up to ten moves that follow the rules of placement and keep room for a failover.\n"
        "--for-real makes them one after the other, and ends at the first that fails.\n"
        "It never restarts a guest. Run it again for further moves.");
    rebalance->add_flag("--for-real", command.life.for_real, "make the moves");
    add_timeout(rebalance, command.vm);
}

void describe_vm_file(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* apply = add_verb(
        vm, command, "apply", Verb::vm_apply, "make the guarded VMs and their options match a file",
        "The file has a table [vm.NAME] for each VM. Its keys are the options of `vm guard`, with\n"
        "_ for -; an omitted one has its default. Only `state = \"started\"` or `\"stopped\"`\n"
        "starts or stops a VM. Checks the whole file first, and prints the changes as a diff.\n"
        "A VM is guarded and unguarded on its own node, so apply the same file on each node.\n"
        "Exits with 3 if differences remain, also with --check. See docs/reference/vms.md.");
    apply->add_option("file", typed.file, "the VM file, or - for standard input")->required();
    apply->add_flag("--check", typed.check, "only show what would change");
    apply->add_flag("--prune", typed.prune,
                    "unguard the VMs that the file lacks, without asking; they keep running");
    apply->add_flag("--keep-unlisted", typed.keep_unlisted, "leave those VMs as they are")
        ->excludes("--prune");
    apply->add_flag("--assume-stopped")
        ->description("has no effect: the hosts report which VMs they run");
    CLI::App* exporting =
        add_verb(vm, command, "export", Verb::vm_export, "print the guarded VMs for `vm apply`",
                 "Leaves out the options that have their default. Example:\n"
                 "  inquest vm export > vms.toml");
    exporting->add_flag("--with-state", typed.with_state,
                        "add `state`, so that `vm apply` also starts and stops the VMs");
    for (CLI::App* one : {apply, exporting}) add_timeout(one, typed);
}

void describe_cluster(CLI::App& app, Command& command) {
    CLI::App* cluster = app.add_subcommand("cluster", "stop or start all guarded VMs");
    cluster->require_subcommand(1);
    CLI::App* stop = add_verb(
        *cluster, command, "stop", Verb::cluster_stop,
        "shut down all guarded VMs, and remember which ran",
        "They stop in the reverse of their start order, and stay off until `inquest "
        "cluster start`.\n"
        "The hosts stay on. The cluster goes on if you interrupt the command; run it "
        "again to wait.\n"
        "Without --timeout it also waits for each shutdown, but not for a silent\n"
        "host or a lost quorum once no host that answers has a guest. See docs/chores.md.");
    CLI::App* start =
        add_verb(*cluster, command, "start", Verb::cluster_start,
                 "start the VMs that `cluster stop` has stopped",
                 "They start in their order. Without --timeout it waits as long as VMs come up.");
    for (CLI::App* one : {stop, start}) add_timeout(one, command.vm);
}

}  // namespace

void add_move_flags(CLI::App& verb, VmOptions& typed) {
    CLI::Option* live =
        verb.add_flag("--live", typed.live, "only migrate live; never restart a VM to move it");
    verb.add_flag("--restart", typed.restart, "restart a VM that cannot migrate, without asking")
        ->excludes(live);
    verb.get_option("--timeout")->each([&typed](const std::string&) { typed.has_timeout = true; });
}

void describe_vms(CLI::App& app, Command& command) {
    CLI::App* vm = app.add_subcommand("vm", "manage highly available VMs");
    vm->require_subcommand(1);
    add_verb(*vm, command, "list", Verb::vm_list, "list guarded VMs with their node and state",
             "Exits with 3 if a VM that should be running is not.");
    CLI::App* show =
        add_verb(*vm, command, "show", Verb::vm_show, "show the details of one VM", "");
    add_name(show, command.vm);
    describe_guard(*vm, command);
    describe_unguard(*vm, command);
    describe_running(*vm, command);
    describe_move(*vm, command);
    describe_rebalance(*vm, command);
    describe_vm_file(*vm, command);
    describe_cluster(app, command);
    CLI::App* capacity = app.add_subcommand(
        "capacity", "show whether and how soon the VMs of a failed node run again");
    capacity->footer(
        "Lists, for each node, the VMs that could not be placed without it, given memory, groups,\n"
        "allowed nodes and what each node lacks. Exits with 3 if there are any.\n\n"
        "Then forecasts how long each node's VMs would be down after each of four faults, or why\n"
        "they would stay down, and which changes would help most. A time ends when the last VM is\n"
        "started elsewhere; the guest's own boot follows. The forecast changes no exit code.");
    capacity->callback([&command] { command.verb = Verb::capacity; });
}

}  // namespace inquest::cli
