// Sets the timings of a new cluster, and this node's watchdog.
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/watchdog/trust.hpp"

#include <algorithm>
#include <string>

namespace inquest::cli::setup {
namespace {

constexpr const char* trust_line =
    "trusted_because = \"a person has accepted the risk of a late reset in inquest setup\"\n";

/// inquestd stops first: a wizard that is interrupted leaves none running with the old file.
void restart_with(const Session& session, const std::string& text) {
    Waiting waiting(session.command.life.timeout);
    must(stop_daemon(folders(session.command), waiting, AtBoot::starts));
    write(session.command.etc / "node.toml", text, files::Readers::everybody);
    must(start_daemon(folders(session.command), waiting));
    while (!session.status().coordinator) {
        if (!waiting.goes_on("a coordinator"))
            stop("the cluster has no coordinator", "see `inquest status`");
    }
}

/// An open watchdog keeps its device and its trust until the next boot.
void apply_watchdog(const Session& session, const std::string& text) {
    const bool is_running = session.is_daemon_running();
    if (is_running && !session.status().watchdog.open) return restart_with(session, text);
    if (text != session.node_text())
        write(session.command.etc / "node.toml", text, files::Readers::everybody);
    if (is_running)
        tell(
            "Left to do: the watchdog is open, so the change counts only from the next boot. "
            "Reboot this node in maintenance mode, then run `inquest setup` again.");
}

bool is_untrusted_mux(const config::WatchdogConfig& chosen) {
    return chosen.door == WatchdogDoor::mux && !watchdog::overrules_doubt(chosen.trusted_because);
}

bool trusts_mux(const Session& session, const config::HostConfig& host) {
    if (watchdog::is_softdog(WatchdogKind::shared)) {
        tell(
            "Warning: watchdog-mux feeds softdog, which can hang while the guests write on. So "
            "only a fence device or `inquest confirm-off` lets the VMs of this node fail over.");
        return false;
    }
    if (!session.says_yes("trust_watchdog")) {
        tell(
            "watchdog-mux is not trusted, so only a fence device or `inquest confirm-off` lets the "
            "VMs of this node fail over.");
        return false;
    }
    const Duration wait = host.cluster.timing.lease + configured_watchdog(*host.watchdog).reset;
    tell("The other nodes trust watchdog-mux to reset this node within " + format_duration(wait) +
         ". If the clock is set back, or the host freezes and resumes, a VM may run twice.");
    return true;
}

/// A suspended machine's watchdog stands still. False: the answers leave sleep.target as it is.
bool mask_sleep(const Session& session) {
    if (!session.is_yes("forbid_sleep")) return false;
    tell("Masking sleep.target, so that the other nodes can rely on the watchdog.");
    if (!service::succeeds({"systemctl", "mask", "sleep.target"}))
        stop("sleep.target cannot be masked", "see the message of systemctl above");
    return true;
}

/// `text`: node.toml without a watchdog.
void add_watchdog(const Session& session, std::string text) {
    heading("Watchdog");
    const std::string device = load_watchdog(session);
    if (device.empty() && !session.host().watchdog) return;
    if (device.empty() && session.is_daemon_running() && session.status().watchdog.open)
        stop("an open watchdog cannot be removed", "name another one, or disarm and reboot first");
    if (device.empty()) return apply_watchdog(session, text);
    text += "\n[watchdog]\ndevice = " + line(device) + "\n";
    const config::HostConfig host = session.host_with(text);
    if (is_untrusted_mux(*host.watchdog) && trusts_mux(session, host)) text += trust_line;
    if (configured_watchdog(*host.watchdog).needs_sleep_masked) mask_sleep(session);
    if (host.watchdog->door != WatchdogDoor::mux &&
        host.cluster.timing.watchdog == config::old_mux_watchdog)
        tell(
            "This cluster has timing.watchdog = 141s, which slows this watchdog down and which "
            "watchdog-mux no longer needs. Lower it by docs/reference/proxmox.md.");
    apply_watchdog(session, text);
}

/// node.toml with the reason below its line `[watchdog]`.
std::string with_trust(const Session& session) {
    const std::string header = "\n[watchdog]";
    std::string text = session.node_text();
    const std::string former = "trusted_because = " + line(watchdog::former_default_reason) + "\n";
    if (const std::size_t at = text.find(former); at != std::string::npos)
        text.erase(at, former.size());
    const std::size_t line_end = text.find('\n', std::min(text.find(header), text.size()) + 1);
    if (line_end != std::string::npos) text.insert(line_end + 1, trust_line);
    const auto read = config::read({text, config::read_texts(session.command.etc).cluster});
    if (!read || is_untrusted_mux(*read->watchdog))
        stop("the wizard cannot edit this node.toml", "set `watchdog.trusted_because` there");
    return text;
}

/// For a watchdog that node.toml names already, and that does not count.
void make_trusted(const Session& session, const config::HostConfig& host) {
    const bool is_mux =
        is_untrusted_mux(*host.watchdog) && !watchdog::is_softdog(WatchdogKind::shared);
    if (!is_mux && !configured_watchdog(*host.watchdog).needs_sleep_masked) return;
    heading("Watchdog");
    if (!(is_mux ? trusts_mux(session, host) : mask_sleep(session))) return;
    const std::string text = is_mux ? with_trust(session) : session.node_text();
    apply_watchdog(session, text);
}

bool wants_another_watchdog(const Session& session, const config::WatchdogConfig& present) {
    if (!session.says_yes("replace_watchdog")) return false;
    if (!session.has_answer("watchdog"))
        stop("replace_watchdog needs watchdog", "name the new one");
    const WatchdogOffer now = configured_watchdog(present);
    const bool ends_trust = present.door == WatchdogDoor::mux && now.counts &&
                            session.has_answer("trust_watchdog") &&
                            !session.says_yes("trust_watchdog");
    return ends_trust || session.written_answer("watchdog") != now.name;
}

std::string without_watchdog(const Session& session) {
    std::string text = session.node_text();
    if (const std::size_t begin = text.find("\n[watchdog]"); begin != std::string::npos)
        text.erase(begin, text.find("\n[", begin + 1) - begin);
    if (session.host_with(text).watchdog)
        stop("the wizard cannot edit this node.toml", "change `watchdog.device` there");
    return text;
}

}  // namespace

void set_timing(const Session& session) {
    const ClusterState state = session.state();
    const bool is_new = state.members.size() == 1 && state.armed == Armed::no &&
                        has_timing(state, Timing::founding());
    if (is_new && session.written_answer("timing") == "slow")
        session.change(TimingSet{with_boot_grace(for_hosts_of(state, slow_timing), "")});
}

void set_up_watchdog(const Session& session) {
    const config::HostConfig host = session.host();
    if (!host.watchdog)
        add_watchdog(session, session.node_text());
    else if (wants_another_watchdog(session, *host.watchdog))
        add_watchdog(session, without_watchdog(session));
    else
        make_trusted(session, host);
}

}  // namespace inquest::cli::setup
