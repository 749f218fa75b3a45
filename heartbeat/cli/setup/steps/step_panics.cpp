// Turns on the panic messages, and sets a delay for crash dumps.
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/netconsole/targets.hpp"

#include <string>

namespace inquest::cli::setup {

void set_up_panic_messages(const Session& session) {
    if (!session.says_yes("announce_panics") || config::netconsole_port(session.command.etc))
        return;
    const std::string port = std::to_string(config::netconsole_port_default);
    heading("Kernel panics");
    tell("This node listens for the kernel panics of the others. Allow UDP port " + port + ".");
    if (is_vm_host(session)) {
        const std::string obstacle =
            netconsole::why_unannounced(session.host(), netconsole::this_host());
        tell(obstacle.empty() ? "It broadcasts its own crash messages unencrypted. That costs the "
                                "crash dump, unless you set `panic_delay`."
                              : "It cannot announce a kernel panic: " + obstacle +
                                    ". Once it can, that costs the crash dump.");
    }
    session.add_to_node_file("[netconsole]\nport = " + port + "\n");
}

void set_panic_delay(const Session& session) {
    if (!session.has_answer("panic_delay") || !config::netconsole_port(session.command.etc)) return;
    const ClusterState state = session.state();
    const AgreedMember* self = state.member(session.host().self);
    if (self == nullptr || self->fence.panic_delay != Duration::zero()) return;
    heading("Crash dumps");
    const std::string obstacle =
        netconsole::why_unannounced(session.host(), netconsole::this_host());
    if (!obstacle.empty())
        tell(
            "Warning: `panic_delay` has no effect while this node announces no panic: " + obstacle +
            ". Fencing cuts a dump short, unless the node has a `delay` in cluster.toml.");
    FenceTopology plan = self->fence;
    plan.panic_delay = *config::parse_duration(session.answer("panic_delay"));
    if (plan != self->fence) session.change(FencePlanSet{self->id, plan});
}

}  // namespace inquest::cli::setup
