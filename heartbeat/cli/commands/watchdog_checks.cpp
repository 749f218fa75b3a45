#include "heartbeat/cli/commands/watchdog_checks.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/reboot_reason/boot_id.hpp"
#include "heartbeat/watchdog/board.hpp"
#include "heartbeat/watchdog/device.hpp"
#include "heartbeat/watchdog/measurement.hpp"

#include <fmt/format.h>

#include <sstream>

namespace inquest::cli {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr const char* systemd_name = "systemd watchdog";
constexpr const char* test_name = "watchdog test";
constexpr const char* test_again = "run `inquest watchdog test` again";

/// `occasion`: "Reboot", "KExec" or "Runtime". Empty: systemd has not said it.
std::string timeout_at(const std::string& occasion, const std::string& shown) {
    const std::string key = occasion + "WatchdogUSec=";
    std::istringstream lines(shown);
    for (std::string each; std::getline(lines, each);) {
        if (each.starts_with(key)) return clean(each.substr(key.size()));
    }
    return "";
}

api::Check recorded_check(const fs::path& file, const wire::OpenWatchdog& order,
                          const std::string& boot_id) {
    auto record = files::read_start(file);
    if (const auto test = watchdog::parse_measurement(record.value_or("")))
        record = to_text(with_present_promise(*test, order, watchdog::driver_of_mux()));
    if (record) return measurement_check(*record, watchdog::settings_of(order), boot_id);
    if (record.error() == std::errc::no_such_file_or_directory)
        return api::Check{test_name, api::Check::ok,
                          "not run yet; `inquest watchdog test` measures how long a reset takes"};
    if (record.error() == std::errc::permission_denied)
        return api::Check{test_name, api::Check::skipped, "only root may read its result"};
    return api::Check{test_name, api::Check::warning,
                      file.string() + ": " + record.error().message(), test_again};
}

}  // namespace

api::Check systemd_watchdog_check(const std::string& shown) {
    if (timeout_at("Reboot", shown).empty())
        return api::Check{systemd_name, api::Check::warning,
                          "systemd does not report RebootWatchdogSec",
                          "check that `systemctl show -p RebootWatchdogUSec` says 0"};
    for (const std::string occasion : {"Reboot", "KExec", "Runtime"}) {
        const std::string timeout = timeout_at(occasion, shown);
        if (timeout.empty() || timeout == "0") continue;
        const bool is_unsafe = occasion != "Runtime";
        return api::Check{
            systemd_name, is_unsafe ? api::Check::failed : api::Check::warning,
            fmt::format("{}WatchdogSec is {}: {}", occasion, timeout,
                        is_unsafe ? "systemd takes the watchdog over at a shutdown, so a VM may "
                                    "still run here when other nodes start it"
                                  : "systemd holds a watchdog, and inquestd cannot open that one"),
            fmt::format("set {}WatchdogSec=0 (`systemd-analyze cat-config systemd/system.conf` "
                        "shows the files), then run `systemctl daemon-reload`",
                        occasion)}
            .coded(is_unsafe ? "watchdog-unsafe" : "");
    }
    return api::Check{systemd_name, api::Check::ok, "systemd does not use the watchdog"};
}

api::Check measurement_check(const std::string& record, const std::string& settings,
                             const std::string& boot_id) {
    const auto test = watchdog::parse_measurement(record);
    if (!test)
        return api::Check{test_name, api::Check::warning, "the record of the test is damaged",
                          test_again};
    if (test->settings != settings)
        return api::Check{test_name, api::Check::warning,
                          "the watchdog's settings have changed since the test", test_again};
    const std::string device =
        fmt::format("{}, set to {},", clean(test->identity), format_duration(test->timeout));
    if (test->survived)
        return api::Check{
            test_name, api::Check::failed,
            fmt::format("{} did not reset this machine in {}", device, format_duration(test->took)),
            "enable the watchdog in the firmware, or name another one in node.toml"}
            .coded("watchdog-unsafe");
    if (test->boot_id == boot_id)
        return api::Check{test_name, api::Check::warning,
                          "a test has started and has not reset this machine",
                          std::string("wait for it, or ") + test_again};
    if (test->took < test->timeout * 3 / 4)
        return api::Check{test_name, api::Check::warning,
                          fmt::format("{} had not expired when the test ended after {}", device,
                                      format_duration(test->took)),
                          test_again};
    const std::string result =
        fmt::format("{} reset this machine after {}; other nodes rely on {}", device,
                    format_duration(test->took), format_duration(test->allowed()));
    if (test->took <= test->allowed()) return api::Check{test_name, api::Check::ok, result};
    const auto missing =
        std::chrono::ceil<std::chrono::seconds>(2 * (test->took - test->allowed()));
    return api::Check{
        test_name, api::Check::failed, result + ", so a VM may run twice",
        fmt::format(
            "add {}s to `watchdog` in cluster.toml and to `reset_time` in node.toml, then {}",
            missing.count(), test_again)}
        .coded("watchdog-unsafe");
}

api::Checks watchdog_checks(const fs::path& etc, const fs::path& state) {
    api::Checks checks;
    const auto config = config::read_folder(etc);
    if (!config || !config->watchdog) return checks;
    const auto boot = reboot_reason::read_boot_id(etc).value_or(reboot_reason::BootId{});
    std::error_code error;
    if (boot.kernel == reboot_reason::Kernel::own && fs::is_directory("/run/systemd/system", error))
        checks.push_back(
            systemd_watchdog_check(service::output_of({"systemctl", "show"}, 10s).text));
    const auto order = watchdog::order_for(*config->watchdog, config->cluster.timing);
    checks.push_back(recorded_check(state / watchdog::measurement_file, order, boot.text));
    return checks;
}

}  // namespace inquest::cli
