#include "heartbeat/cli/setup/wizard.hpp"

#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/setup/steps.hpp"

#include <unistd.h>

namespace inquest::cli::setup {

wire::Exit run_wizard(const Command& command, RunCommand run) {
    if (::geteuid() != 0)
        return refused("setup has not begun", "it changes this host", "run it as root",
                       wire::Exit::not_permitted);
    if (command.json)
        return refused("setup has not begun", "it prints no JSON", "use --answers in scripts",
                       wire::Exit::usage);
    try {
        return take_steps(Session(command, run));
    } catch (const Stop& stopped) {
        return stopped.exit;
    }
}

}  // namespace inquest::cli::setup
