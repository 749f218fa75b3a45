// inquest confirm-machine: the state folder belongs to this machine from now on.
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/machine/folder.hpp"
#include "heartbeat/machine/reading.hpp"
#include "heartbeat/watchdog/measurement.hpp"

#include <string>

namespace inquest::cli {
namespace {

constexpr const char* machine_refused = "the machine is not confirmed";

bool is_meant(const Command& command, const std::string& node, const std::string& difference) {
    if (command.life.yes) return true;
    return is_typed("This directory belongs to another machine: " + clean(difference) +
                        ".\nThe machine that ran as " + clean(node) +
                        " before must not run as that node any more.\nType \"" + clean(node) +
                        "\" to confirm that this machine takes its place: ",
                    node);
}

}  // namespace

wire::Exit run_confirm_machine(const Command& command) {
    const Folders where{command.etc, command.state, command.run};
    const Traces found = traces(where);
    if (const auto why = not_a_node(found)) return refused({*why, wire::Exit::failed});
    const std::string node = found.node.empty() ? "this node" : found.node;
    const machine::Marks marks = machine::read_marks(where.etc);
    const auto noted = machine::read_tie(where.state);
    std::string difference = "the directory does not say which";
    if (noted && *noted) {
        if (machine::is_same_machine((*noted)->marks, marks)) {
            say("this is the machine that " + node + " has run on: nothing to confirm\n");
            return wire::Exit::healthy;
        }
        difference = machine::difference((*noted)->marks, marks);
    }
    if (!is_meant(command, node, difference))
        return refused(machine_refused, "another word was typed", "run the command again");
    if (const auto tied = machine::tie(where.state, marks); !tied)
        return refused(machine_refused, tied.error(), "run this as root, and free space there");
    // The test measured the watchdog of the other machine.
    std::error_code error;
    std::filesystem::remove(where.state / watchdog::measurement_file, error);
    say("this machine is " + node +
        " from now on; next: `systemctl start inquestd`. It votes once it has the newest ledger, "
        "from a coordinator or from all voters. Guarded VMs of the previous machine start "
        "elsewhere once that one is proven off: `inquest explain " +
        node + "` on another node\n");
    say("If that one still owns VMs, run `inquest confirm-off " + node +
        "` on another node first. Otherwise its fencing may switch this machine off.\n");
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
