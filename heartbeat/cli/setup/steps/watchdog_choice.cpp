// Lists this machine's watchdogs, and loads the chosen one's driver now and at each boot.
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/setup/steps/node_facts.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/config/mux_times.hpp"
#include "heartbeat/watchdog/board.hpp"
#include "heartbeat/watchdog/drivers.hpp"
#include "heartbeat/watchdog/listing.hpp"
#include "heartbeat/watchdog/trust.hpp"

#include <algorithm>
#include <filesystem>
#include <vector>

namespace inquest::cli::setup {
namespace {

constexpr const char* mux_answer = "watchdog-mux";

struct WatchdogChoice {
    std::string name;
    std::string device;    ///< for node.toml
    std::string module{};  ///< that has to be loaded
};
/// The best comes first.
using WatchdogChoices = std::vector<WatchdogChoice>;

std::string by_identity(std::string_view identity) {
    return std::string(config::identity_prefix).append(identity);
}

WatchdogChoices choices_without_mux() {
    const std::vector<watchdog::Listed> listed = watchdog::listed();
    WatchdogChoices choices;
    for (const watchdog::Listed& one : listed) {
        if (one.identity != watchdog::softdog_identity)
            choices.push_back({one.identity, by_identity(one.identity)});
    }
    // This driver takes /dev/watchdog, which is free only where no other driver is loaded.
    if (listed.empty() && std::filesystem::exists("/dev/ipmi0"))
        choices.push_back({"IPMI", "/dev/watchdog", "ipmi_watchdog"});
    choices.push_back({"softdog", by_identity(watchdog::softdog_identity), "softdog"});
    return choices;
}

bool has_watchdog_mux() { return std::filesystem::exists("/run/watchdog-mux.sock"); }

/// In a virtual machine the board's watchdog would not be trusted.
WatchdogChoices choices_beside_mux() {
    WatchdogChoices choices;
    for (const watchdog::BoardWatchdog& one : watchdog::free_beside_mux())
        choices.push_back({one.identity, by_identity(one.identity), one.module});
    choices.insert(watchdog::can_be_paused() ? choices.begin() : choices.end(),
                   {mux_answer, mux_answer});
    return choices;
}

WatchdogChoices choices_here() {
    return has_watchdog_mux() ? choices_beside_mux() : choices_without_mux();
}

std::string answer_for(const config::WatchdogConfig& chosen) {
    if (chosen.door == WatchdogDoor::mux) return mux_answer;
    const WatchdogChoices choices = choices_here();
    const auto found = std::ranges::find(choices, chosen.path, &WatchdogChoice::device);
    return found == choices.end() ? chosen.path : found->name;
}

WatchdogChoice answered_choice(const AnswerFile& answers, const WatchdogChoices& choices) {
    std::vector<std::string> names;
    for (const WatchdogChoice& choice : choices) names.push_back(choice.name);
    const std::string name = answers.answer("watchdog", names.front(), one_of(names));
    return *std::ranges::find(choices, name, &WatchdogChoice::name);
}

bool load_driver(const WatchdogChoice& choice) {
    if (!service::succeeds({"modprobe", choice.module})) return false;
    write("/etc/modules-load.d/inquest.conf", choice.module + "\n", files::Readers::everybody);
    return true;
}

/// modules-load.d would not do: it obeys Proxmox's blacklist, and the mux would take the device.
bool load_driver_beside_mux(const WatchdogChoice& choice) {
    // The driver also loads where the firmware has switched the timer off.
    if (!service::succeeds({"modprobe", choice.module}) ||
        std::ranges::count(watchdog::listed(), choice.name, &watchdog::Listed::identity) == 0)
        return false;
    const std::filesystem::path folder = "/etc/systemd/system/inquestd.service.d";
    std::error_code ignored;
    std::filesystem::create_directories(folder, ignored);
    write(
        folder / "watchdog.conf",
        "# From inquest setup. watchdog-mux takes the first watchdog, so its driver loads first.\n"
        "[Service]\n"
        "Environment=WATCHDOG_MODULE=softdog\n"
        "EnvironmentFile=-/etc/default/pve-ha-manager\n"
        "ExecStartPre=-+/sbin/modprobe -a ${WATCHDOG_MODULE} " +
            choice.module + "\n",
        files::Readers::everybody);
    service::output_of({"systemctl", "daemon-reload"}, std::chrono::seconds(60));
    return true;
}

}  // namespace

WatchdogOffer configured_watchdog(const config::WatchdogConfig& chosen) {
    const Timing timing = Timing::founding();
    const std::string name = answer_for(chosen);
    wire::WatchdogIsOpen open{.kind = watchdog::expected_kind(chosen),
                              .timeout = chosen.door == WatchdogDoor::mux
                                             ? chosen.device_timeout
                                             : device_timeout(timing.watchdog, chosen.reset_time),
                              .reset_time = chosen.reset_time,
                              .behind = chosen.client_timeout};
    open.identity =
        open.kind == WatchdogKind::software ? std::string(watchdog::softdog_identity) : name;
    const bool counts = watchdog::expected_trust(chosen) == Trusted::yes;
    const Duration reset = watchdog::promised_reset(open, watchdog::driver_of_mux());
    const bool is_set = chosen.door != WatchdogDoor::mux && open.timeout > Duration::zero();
    return {.name = name,
            .counts = counts,
            .needs_sleep_masked =
                open.kind == WatchdogKind::hardware && !counts && !watchdog::can_be_paused(),
            .reset = reset,
            .timeouts = is_set ? (reset - open.reset_time) / open.timeout : 0};
}

std::vector<WatchdogOffer> watchdog_offers() {
    std::vector<WatchdogOffer> offers;
    for (const WatchdogChoice& choice : choices_here()) {
        config::WatchdogConfig chosen;
        chosen.path = choice.device;
        if (choice.name == mux_answer) {
            chosen.door = WatchdogDoor::mux;
            chosen.client_timeout = config::mux_client_timeout;
            chosen.device_timeout = config::mux_device_timeout;
        }
        WatchdogOffer& offer = offers.emplace_back(configured_watchdog(chosen));
        offer.counts = offer.counts || offer.needs_sleep_masked ||
                       (choice.name == mux_answer && !watchdog::is_softdog(WatchdogKind::shared));
    }
    return offers;
}

std::string load_watchdog(const AnswerFile& answers) {
    const bool has_mux = has_watchdog_mux();
    WatchdogChoices choices = choices_here();
    choices.push_back({"none", ""});
    for (;;) {
        const WatchdogChoice choice = answered_choice(answers, choices);
        if (choice.module.empty() ||
            (has_mux ? load_driver_beside_mux(choice) : load_driver(choice)))
            return choice.device;
        const std::string fault =
            "the driver " + choice.module + " does not load, or finds no watchdog";
        if (answers.has_answer("watchdog")) stop(fault, "choose another watchdog");
        tell("FAILED: " + fault + ". The firmware's settings may have switched it off.");
        std::erase_if(choices, [&](const WatchdogChoice& one) { return one.name == choice.name; });
    }
}

}  // namespace inquest::cli::setup
