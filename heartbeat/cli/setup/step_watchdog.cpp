// Chooses the timings of a new cluster, and this node's watchdog.
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/setup/hardware.hpp"
#include "heartbeat/cli/setup/steps.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/service/program_output.hpp"
#include "heartbeat/watchdog/listing.hpp"

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

namespace inquest::cli::setup {
namespace {

using namespace std::chrono_literals;

constexpr const char* softdog_identity = "Software Watchdog";
/// watchdog-mux waits 60 s for a client and then 10 s for its device; each may pass twice.
constexpr Duration mux_reset_within = 141s;

struct WatchdogChoice {
    std::string name;
    std::string device;    ///< for node.toml
    std::string module{};  ///< that has to be loaded
};

/// The best one comes first.
std::vector<WatchdogChoice> watchdog_choices() {
    if (std::filesystem::exists("/run/watchdog-mux.sock"))
        return {{"watchdog-mux", "watchdog-mux"}};
    const std::string prefix(config::identity_prefix);
    const std::vector<watchdog::Listed> listed = watchdog::listed();
    std::vector<WatchdogChoice> choices;
    for (const watchdog::Listed& one : listed) {
        if (one.identity != softdog_identity)
            choices.push_back({one.identity, prefix + one.identity});
    }
    // This driver takes /dev/watchdog, which is free only where no other driver is loaded.
    if (listed.empty() && std::filesystem::exists("/dev/ipmi0"))
        choices.push_back({"IPMI", "/dev/watchdog", "ipmi_watchdog"});
    choices.push_back({"softdog", prefix + softdog_identity, "softdog"});
    return choices;
}

void prepare_watchdog(const Session& session, const WatchdogChoice& choice) {
    if (!choice.module.empty()) {
        if (!service::succeeds({"modprobe", choice.module}))
            stop("the driver " + choice.module + " does not load", "choose another watchdog");
        write("/etc/modules-load.d/inquest.conf", choice.module + "\n", files::Readers::everybody);
    }
    Timing timing = session.state().timing;
    if (choice.device != "watchdog-mux" || timing.watchdog >= mux_reset_within) return;
    timing.watchdog = mux_reset_within;
    tell("Setting timing.watchdog to 141s, which watchdog-mux needs.");
    session.change(TimingSet{timing});
}

}  // namespace

void choose_timing(const Session& session) {
    const ClusterState state = session.state();
    const bool is_new =
        state.members.size() == 1 && state.armed == Armed::no && state.timing == Timing::founding();
    if (!is_new || !(session.is_scripted() ? session.has_answer("timing") : is_virtual_machine()))
        return;
    heading("Timing");
    tell(
        "Virtual machines pause more often than servers. Slow timing waits 30 s instead of 10 s "
        "before it fences a silent node.");
    if (session.ask({"timing", "Timing (default/slow)", "slow"}) != "slow") return;
    Timing slow = state.timing;
    slow.beat_interval = 1s;
    slow.path_limit = 5s;
    slow.condemn_after = 30s;
    slow.lease = 60s;
    slow.watchdog = 41s;
    session.change(TimingSet{slow});
}

void choose_watchdog(const Session& session) {
    if (session.host().watchdog) return;
    heading("Watchdog");
    tell(
        "A watchdog resets this node if it runs guarded VMs and loses the cluster. It stays off "
        "until the cluster is armed. Without one, no guarded VM runs here.");
    std::vector<WatchdogChoice> choices = watchdog_choices();
    choices.push_back({"none", ""});
    std::vector<std::string> names;
    for (const WatchdogChoice& choice : choices) names.push_back(choice.name);
    const auto place_of = [&](const std::string& name) {
        return static_cast<std::size_t>(std::find(names.begin(), names.end(), name) -
                                        names.begin());
    };
    tell("Choices: " + join(names, ", "));
    const WatchdogChoice& choice =
        choices[place_of(session.ask({"watchdog", "Watchdog", names.front(),
                                      [&](const std::string& name) -> std::optional<Error> {
                                          if (place_of(name) < names.size()) return std::nullopt;
                                          return Error{"choose from " + join(names, ", ")};
                                      }}))];
    if (choice.device.empty()) return;
    prepare_watchdog(session, choice);
    const std::string text = config::read_texts(session.command.etc).node.value_or("") +
                             "\n[watchdog]\ndevice = " + line(choice.device) + "\n";
    if (const auto read = config::read({text, config::render(session.state())}); !read)
        stop(to_string(read.error().front()), "");
    // inquestd stops first: a wizard that is interrupted leaves none running with the old file.
    Waiting waiting(session.command.life.timeout);
    must(stop_daemon(folders(session.command), waiting, AtBoot::starts));
    write(session.command.etc / "node.toml", text, files::Readers::everybody);
    must(start_daemon(folders(session.command), waiting));
    while (text_of(session.report(wire::Verb::status), "coordinator").empty()) {
        if (!waiting.goes_on("a coordinator"))
            stop("the cluster has no coordinator", "see `inquest status`");
    }
}

}  // namespace inquest::cli::setup
