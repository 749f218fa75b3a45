// inquest watchdog test: lets the watchdog reset this machine once, and records how long it took.
#include "heartbeat/cli/commands/watchdog_test.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/reboot_reason/boot_id.hpp"
#include "heartbeat/watchdog/board.hpp"
#include "heartbeat/watchdog/device.hpp"
#include "heartbeat/watchdog/drivers.hpp"
#include "heartbeat/watchdog/measurement.hpp"

#include <csignal>
#include <fstream>
#include <thread>
#include <unistd.h>

namespace inquest::cli {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
using Obstacle = std::optional<wire::ErrorMessage>;

constexpr const char* not_tested = "the watchdog is not tested";
constexpr Duration note_interval = 50ms;
constexpr Duration stop_limit = 30s;

// ---- Before the test ----------------------------------------------------------------------------

/// inquestd knows the guarded VMs only, and a reset ends the others too.
Obstacle running_qemu() {
    std::error_code error;
    for (const fs::directory_entry& process : fs::directory_iterator("/proc", error)) {
        std::string name;
        std::getline(std::ifstream(process.path() / "comm"), name);
        if (name.starts_with("qemu-system") || name == "qemu-kvm" || name == "kvm")
            return wire::ErrorMessage{
                not_tested, "a VM runs here (process " + process.path().filename().string() + ")",
                "move or stop all VMs first"};
    }
    return std::nullopt;
}

/// Maintenance mode keeps the cluster from starting a VM here after this check.
Obstacle obstacle(const Folders& where, const std::string& node) {
    if (daemon_pid(where) == 0) return running_qemu();
    const auto status = api::ask<api::Status>(where.run);
    if (!status) return status.error().error;
    const std::string remedy = "run `inquest maintenance on " + node + "` first";
    if (status->guests != RunningVms::none)
        return wire::ErrorMessage{
            not_tested, "guarded VMs may run here (guests: " + status->guests.text() + ")",
            status->guests == RunningVms::some ? remedy : "start libvirt and inquest-guardd"};
    if (status->armed && !status->maintenance)
        return wire::ErrorMessage{not_tested, "the cluster may start a VM here at any time",
                                  remedy};
    return running_qemu();
}

/// Ends inquestd by a signal, so that its unit stays enabled for the next boot. A watchdog that
/// inquestd has left armed is off limits: opening it would feed it without a lease.
Obstacle release_watchdog(const Folders& where, const std::string& boot_id) {
    const auto is_held = [&] {
        const auto mark = files::read_start(where.state / "watchdog.boot");
        return daemon_pid(where) != 0 || (mark && mark->starts_with(boot_id + "\n"));
    };
    if (const pid_t daemon = daemon_pid(where); daemon > 0) {
        say("stopping inquestd; without a reset, `systemctl start inquestd` brings it back\n");
        ::kill(daemon, SIGTERM);
        const auto end = Clock::now() + stop_limit;
        while (is_held() && Clock::now() < end) std::this_thread::sleep_for(note_interval);
    }
    if (!is_held()) return std::nullopt;
    return wire::ErrorMessage{not_tested, "inquestd has not released it",
                              "see `journalctl -u inquestd`"};
}

// ---- The test -----------------------------------------------------------------------------------

/// Blocks and returns the signals that cancel the test. None may end it with the watchdog armed.
sigset_t block_signals() {
    sigset_t signals;
    ::sigemptyset(&signals);
    for (const int signal : {SIGINT, SIGTERM, SIGQUIT, SIGHUP, SIGTSTP, SIGPIPE})
        ::sigaddset(&signals, signal);
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
    return signals;
}

/// Feeds once and rewrites the record until the machine stops. Returns no obstacle where the
/// machine has survived. Each record names the time at which the next one is due.
Obstacle await_reset(int device, watchdog::Measurement& test, const fs::path& file,
                     const sigset_t& cancelling) {
    if (!watchdog::feed_watchdog(device))
        return wire::ErrorMessage{not_tested, "it cannot be fed", "see the kernel's log"};
    const auto fed = Clock::now();
    for (auto previous = fed; !test.survived;) {
        const timespec pause{0, note_interval / 1ns};
        if (::sigtimedwait(&cancelling, nullptr, &pause) > 0)
            return wire::ErrorMessage{not_tested, "the test was cancelled",
                                      "run the command again"};
        const auto now = Clock::now();
        test.took = (now - fed) + (now - previous);
        test.survived = now - fed > 2 * test.promised;
        previous = now;
        if (const auto written = write_file({file, to_text(test)}); !written)
            return written.error();
    }
    return std::nullopt;
}

wire::Exit measure(const wire::OpenWatchdog& order, const fs::path& file,
                   const std::string& boot_id) {
    const auto earlier = files::read_start(file);
    ::sync();
    const sigset_t cancelling = block_signals();
    auto device = watchdog::open_watchdog(order);
    if (!device) return refused(not_tested, device.error(), "then run the command again");
    watchdog::Measurement test{
        .boot_id = boot_id,
        .settings = watchdog::settings_of(order),
        .identity = device->told.identity,
        .timeout = device->told.timeout,
        .promised = watchdog::promised_reset(device->told, watchdog::driver_of_mux())};
    say(clean(test.identity) + " should reset this machine within " +
        format_duration(test.allowed()) +
        "; Ctrl-C cancels. `inquest doctor` shows the result after the boot.\n");
    const Obstacle cancelled = await_reset(device->fd.get(), test, file, cancelling);
    watchdog::close_watchdog(device->fd);
    if (!cancelled)
        return refused("the watchdog has failed",
                       "this machine still runs after " + format_duration(test.took),
                       "enable the watchdog in the firmware, or name another one in node.toml");
    // The next boot would read the unfinished record as a reset.
    std::error_code error;
    if (!earlier || !write_file({file, *earlier})) fs::remove(file, error);
    if (error || !files::sync_folder_of(file))
        say("warning: " + file.string() + " is not restored; the next boot may report a reset\n");
    return refused({*cancelled, wire::Exit::failed});
}

bool is_test_meant(const Command& command, const std::string& node) {
    return command.life.yes ||
           is_typed("The watchdog will reset this machine without a shutdown.\nType \"" +
                        clean(node) + "\" to continue: ",
                    node);
}

}  // namespace

std::optional<wire::ErrorMessage> watchdog_test_obstacle(const Command& command,
                                                         const std::string& node) {
    return obstacle(Folders{command.etc, command.state, command.run}, node);
}

wire::Exit run_watchdog_test(const Command& command) {
    const Folders where{command.etc, command.state, command.run};
    const Traces found = traces(where);
    if (const auto why = not_a_node(found)) return refused({*why, wire::Exit::failed});
    const auto config = config::read_folder(where.etc);
    if (!config)
        return refused(not_tested, "the configuration has errors", "see `inquest config check`");
    if (!config->watchdog)
        return refused(not_tested, "node.toml names none", "add [watchdog] to it");
    if (::access(where.state.c_str(), W_OK) != 0)
        return refused(not_tested, where.state.string() + " is not writable", "run this as root");
    const auto boot = reboot_reason::read_boot_id(where.etc);
    if (!boot) return refused(not_tested, boot.error(), "then run the command again");

    Obstacle why = obstacle(where, found.node);
    if (!why && !is_test_meant(command, found.node))
        return refused(not_tested, "another word was typed", "run the command again");
    if (!why) why = obstacle(where, found.node);  // the prompt may have been open for long
    if (!why) why = release_watchdog(where, boot->text);
    if (why) return refused({*why, wire::Exit::failed});
    return measure(watchdog::order_for(*config->watchdog, config->cluster.timing),
                   where.state / watchdog::measurement_file, boot->text);
}

}  // namespace inquest::cli
