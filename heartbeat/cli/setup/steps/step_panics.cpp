// Turns on the panic messages, and offers a delay for crash dumps.
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/netconsole/targets.hpp"

#include <string>

namespace inquest::cli::setup {
namespace {

void explain_panic_messages(const config::HostConfig& host, const std::string& port) {
    if (host.member(host.self).role == Role::witness)
        return tell(
            "A witness can listen for the kernel panics of the other nodes, so that their "
            "VMs fail over sooner. Allow UDP port " +
            port + ".");
    const std::string obstacle = netconsole::why_unannounced(host, netconsole::this_host());
    if (!obstacle.empty())
        return tell("This node cannot announce a kernel panic: " + obstacle +
                    ". Its panic takes as long as a hang. With a yes it listens for the other "
                    "nodes on UDP port " +
                    port +
                    ", and broadcasts its own crash messages, unencrypted, once it can. That "
                    "would cost the crash dump.");
    tell(
        "netconsole can tell the other nodes of a kernel panic. They then fence this node at once, "
        "without waiting for condemn_after. The kernel broadcasts its crash messages unencrypted "
        "on the IP paths. Allow UDP port " +
        port + ".");
    tell(
        "This costs the crash dump: the host is switched off about two seconds after the panic, "
        "unless you set a delay.");
}

void explain_panic_delay(const std::string& obstacle) {
    if (!obstacle.empty())
        return tell("`panic_delay` has no effect while this node announces no panic: " + obstacle +
                    ". Fencing cuts a dump short, unless the node has a `delay` in cluster.toml.");
    tell(
        "A delay lets kdump finish before this node is switched off. Its VMs stay down until the "
        "node has rebooted or the delay has ended.");
    tell(
        "The delay does not stop a hardware watchdog, which the level self relies on. It does not "
        "apply to an oops with panic_on_oops either, which enters the crash kernel without the "
        "message.");
}

}  // namespace

void offer_panic_messages(const Session& session) {
    if (config::netconsole_port(session.command.etc)) return;
    const std::string port = std::to_string(config::netconsole_port_default);
    const bool is_running = session.is_daemon_running();
    // Release 0.3 rejects the table, and a node may go back to it until the level has risen.
    if (is_running) {
        const auto state = agreed_state(session.command);
        if (state && state->founded() && state->level < 3)
            return tell("Run `inquest setup` again for kernel panics once all nodes are upgraded.");
    }
    heading("Kernel panics");
    explain_panic_messages(session.host(), port);
    if (is_running) tell("inquestd restarts for this. The VMs keep running.");
    if (session.offers("announce_panics", "Use netconsole for kernel panics?"))
        session.add_to_node_file("[netconsole]\nport = " + port + "\n");
}

void offer_panic_delay(const Session& session) {
    const netconsole::Host machine = netconsole::this_host();
    const bool is_due = session.is_scripted()
                            ? session.has_answer("panic_delay")
                            : session.is_at_terminal() && netconsole::has_kdump(machine);
    if (!is_due || !config::netconsole_port(session.command.etc)) return;
    const ClusterState state = session.state();
    const AgreedMember* self = state.member(session.host().self);
    if (self == nullptr || self->fence.panic_delay != Duration::zero()) return;
    heading("Crash dumps");
    if (state.level < 3) return tell("A delay for crash dumps needs all nodes upgraded.");
    const std::string obstacle = netconsole::why_unannounced(session.host(), machine);
    explain_panic_delay(obstacle);
    if (!obstacle.empty() && !session.is_scripted()) return;
    FenceTopology plan = self->fence;
    plan.panic_delay =
        *config::parse_duration(session.ask({"panic_delay", "Delay, such as 5m", "0s"}));
    if (plan != self->fence) session.change(FencePlanSet{self->id, plan});
}

}  // namespace inquest::cli::setup
