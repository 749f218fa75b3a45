#include "heartbeat/cli/client/vm_command_line.hpp"

#include "heartbeat/cli/client/grammar.hpp"
#include "heartbeat/config/duration.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <charconv>
#include <optional>

namespace inquest::cli {
namespace {

constexpr Duration window_max = std::chrono::hours(24 * 365);

std::optional<unsigned> whole_number(std::string_view text) {
    unsigned number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const bool whole = !text.empty() && error == std::errc() && end == text.data() + text.size();
    return whole ? std::optional(number) : std::nullopt;
}

std::string limit_problem(const std::string& typed) {
    const auto limit = restart_limit(typed);
    return limit ? "" : limit.error();
}

const CLI::Validator is_limit(limit_problem, "K/TIME", "limit");

std::string day_problem(const std::string& typed) {
    const auto length = config::parse_duration(typed);
    return length && *length > shutdown_timeout_max ? "is longer than 24h" : "";
}

const CLI::Validator fits_a_day(day_problem, "", "day");

void add_name(CLI::App* verb, VmOptions& typed) {
    verb->add_option("name", typed.name, "the VM's name")->required();
}

void add_timeout(CLI::App* verb, VmOptions& typed) {
    verb->add_option("--timeout", typed.timeout, "wait no longer than this")
        ->check(is_length)
        ->capture_default_str();
}

void describe_guard(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* guard = add_verb(
        vm, command, "guard", Verb::vm_guard,
        "guard a VM of this node: it runs on one node at a time, and again when that one is lost",
        "Run it on a node whose libvirt has the VM; one that runs already goes on running. "
        "Example:\n"
        "  inquest vm guard web --priority 10 --probe 192.0.2.80\n"
        "Its disks must be on storage that the other nodes reach under the same names. The cluster "
        "keeps a copy of\nthe VM's inactive XML, without passwords, and starts it from that. The "
        "copy follows snapshots and\nedits. Run the command again to change its options; those not "
        "given stay as they were.\nFrom now on libvirt refuses to start it "
        "where the cluster has not placed it, and Inquest starts and stops it:\n`inquest vm "
        "start`, "
        "`inquest vm stop`. docs/guides/vms.md has the picture.");
    add_name(guard, typed);
    guard->add_option("--priority", typed.priority,
                      "higher ones are started first after a failure; 0 at first");
    guard->add_option("--group", typed.group,
                      "a word of your choice: no two VMs of one group on one node; \"\" for none");
    guard->add_option("--nodes", typed.nodes,
                      "the only nodes that it may run on, such as n1,n2; all at first");
    guard
        ->add_option("--on-isolation", typed.on_isolation,
                     "what its node does with it when it has lost the others for too long: `stop`, "
                     "`pause` until the watchdog resets the node, `keep-running`, which is allowed "
                     "only where nothing but a fence device can prove a node off, or `auto`, which "
                     "chooses the safest of them; auto at first")
        ->check(CLI::IsMember(words_of<OnIsolation, std::string>()));
    guard
        ->add_option(
            "--max-restarts", typed.max_restarts,
            "if it fails more often than this in the time, it waits for you; 3/1h at first")
        ->check(is_limit);
    guard
        ->add_option("--probe", typed.probes,
                     "an address of the guest itself, once for each: it is not started while one "
                     "answers; `none` for none")
        ->take_all()
        ->allow_extra_args(false);
    guard
        ->add_option("--shutdown-timeout", typed.shutdown_timeout,
                     "time from the power button to the power cut, at most 24h; 60s at first")
        ->check(is_length)
        ->check(fits_a_day);
    add_timeout(guard, typed);
}

void describe_running(CLI::App& vm, Command& command) {
    VmOptions& typed = command.vm;
    CLI::App* start = add_verb(
        vm, command, "start", Verb::vm_start,
        "have a guarded VM run, on the node that suits it best",
        "Says what it waits for: a node with room, a proof that a lost node is off, a guest that "
        "still answers.\nIt also ends the wait of a VM that has failed too often.\n"
        "--override-veto is for a VM that is not started because its address answers, or its disk "
        "shows life:\nonly when you have seen yourself that it runs nowhere. Two that run destroy "
        "their disk.\n"
        "--from-agreed is for a VM that went on to disks which no running node reaches. It loses "
        "all "
        "that it\nwrote there. To keep that, bring its node back; docs/guides/vms.md has the other "
        "ways.");
    start->add_flag("--override-veto", typed.override_veto,
                    "start it though there are signs that it runs elsewhere; its name is typed");
    start->add_flag("--from-agreed", typed.from_agreed,
                    "start it from the disks that were agreed on last, though it has newer ones");
    start->add_option("--confirm", command.life.confirm,
                      "with --override-veto: the VM's name once more, for scripts");
    CLI::App* stop =
        add_verb(vm, command, "stop", Verb::vm_stop, "shut a guarded VM down, and keep it so",
                 "The guest is asked to shut down, and is switched off after its "
                 "--shutdown-timeout. It stays "
                 "stopped\nwhatever fails, until `inquest vm start`.");
    CLI::App* move = add_verb(
        vm, command, "move", Verb::vm_move, "have a guarded VM run on another node",
        "Where libvirt can move it as it runs, its guest notices little (inquest-guardd --move); "
        "else it is shut\ndown and started there, and is away for as long as that takes.\nAt no "
        "instant does it run in two places, whatever fails on the way.");
    for (CLI::App* one : {start, stop, move}) add_name(one, typed);
    for (CLI::App* one : {start, stop, move}) add_timeout(one, typed);
    move->add_option("node", typed.to, "the node's name")->required();
}

}  // namespace

tl::expected<RestartLimit, std::string> restart_limit(std::string_view typed) {
    const auto wrong = [](const std::string& why) {
        return tl::unexpected(why + "; write how often in how long, such as 3/1h");
    };
    const std::size_t slash = typed.find('/');
    if (slash == std::string_view::npos) return wrong("there is no / in it");
    const auto most = whole_number(typed.substr(0, slash));
    if (!most || *most > vm_failures_max)
        return wrong("the first part is no number from 0 to " + std::to_string(vm_failures_max));
    const std::string_view rest = typed.substr(slash + 1);
    const auto hours = whole_number(rest);
    const auto length = config::parse_duration(std::string(rest));
    const Duration window = hours    ? Duration(std::chrono::hours(std::min(*hours, 1'000'000U)))
                            : length ? *length
                                     : Duration::zero();
    if (window <= Duration::zero() || window > window_max)
        return wrong("the second part is no length of time of at most a year");
    return RestartLimit{static_cast<std::uint8_t>(*most), window};
}

void describe_vms(CLI::App& app, Command& command) {
    CLI::App* vm = app.add_subcommand("vm", "guarded VMs: one node at a time, and soon again");
    vm->require_subcommand(1);
    add_verb(*vm, command, "list", Verb::vm_list, "every guarded VM: where it runs, and how it is",
             "Exit code 3 where one that is wanted does not run.");
    CLI::App* show =
        add_verb(*vm, command, "show", Verb::vm_show, "all that is known of one VM", "");
    add_name(show, command.vm);
    describe_guard(*vm, command);
    CLI::App* unguard = add_verb(
        *vm, command, "unguard", Verb::vm_unguard, "guard a VM no more: libvirt alone has it again",
        "On the node that owns it, where it then runs on; or anywhere, once "
        "it is stopped (`inquest vm "
        "stop`).");
    add_name(unguard, command.vm);
    add_timeout(unguard, command.vm);
    describe_running(*vm, command);
    CLI::App* capacity =
        app.add_subcommand("capacity", "would every guarded VM find a place if one node was lost?");
    capacity->footer(
        "For each node: which VMs would fit nowhere without it, by memory, groups and allowed "
        "nodes.\nExit code 3 if there is one.");
    capacity->callback([&command] { command.verb = Verb::capacity; });
}

}  // namespace inquest::cli
