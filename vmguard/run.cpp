#include "vmguard/run.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/libvirt/hypervisor.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/migration/route.hpp"
#include "vmguard/proxmox/config/survey.hpp"
#include "vmguard/proxmox/format.hpp"
#include "vmguard/proxmox/hypervisor.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/system_state.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <systemd/sd-daemon.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <future>
#include <memory>
#include <string>

namespace inquest::vmguard {
namespace {

void log_event(const std::string& text) { service::log_line("inquest-guardd", text); }

/// The guard goes on with its work until systemd has answered.
template <typename Question>
auto ask_systemd(boost::asio::io_context& io, Question question) {
    using namespace std::chrono_literals;
    auto answer = std::async(std::launch::async, question);
    while (answer.wait_for(5ms) != std::future_status::ready) io.run_for(20ms);
    return answer.get();
}

/// A guess would either cut the guests' power or shut healthy ones down. So the guard goes on with
/// its work, and asks until systemd answers.
bool is_machine_stopping(boost::asio::io_context& io) {
    using namespace std::chrono_literals;
    io.restart();
    for (bool is_first = true;; is_first = false) {
        const SystemState state = ask_systemd(io, ask_system_state);
        if (state != SystemState::unknown) return state == SystemState::stopping;
        if (is_first)
            log_event("machine=unknown: systemd has not said whether it stops; asking again");
        io.run_for(200ms);
    }
}

/// The rules limit the time. systemd's own limit only ends a guard that hangs.
void hand_over(boost::asio::io_context& io, Guard& guard) {
    constexpr unsigned rounds_between_questions = 4;
    io.restart();
    ::sd_notify(0, "EXTEND_TIMEOUT_USEC=60000000");
    const MachineStop stop = ask_systemd(io, ask_machine_stop);
    log_event(std::string("machine=stopping: moving or shutting down the guarded VMs for a ") +
              (stop.is_reboot ? "reboot" : "power-off"));
    guard.shut_down(stop);
    unsigned round = 0;
    do {
        if (++round % rounds_between_questions == 0 &&
            ask_systemd(io, ask_system_state) == SystemState::staying_up) {
            log_event("machine=running: its shutdown was cancelled");
            guard.cancel_shutdown();
            if (!ask_systemd(io, queue_own_start))
                log_event("restart=refused: run systemctl start inquest-guardd");
            io.run_for(std::chrono::seconds(1));
            break;
        }
        ::sd_notify(0, "EXTEND_TIMEOUT_USEC=60000000\nSTATUS=handing the guarded VMs over");
        io.run_for(std::chrono::milliseconds(500));
    } while (!guard.is_shutdown_done());
    // `qm migrate` cleans up after its guest has left. It fails if the reader of its output exits.
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (proxmox::has_detached_tasks() && std::chrono::steady_clock::now() < end)
        io.run_for(std::chrono::milliseconds(100));
}

/// Tells systemd that the event loop turns. Without that systemd restarts the guard.
void keep_alive(boost::asio::steady_timer& timer, std::chrono::microseconds interval) {
    ::sd_notify(0, "WATCHDOG=1");
    timer.expires_after(interval);
    timer.async_wait([&timer, interval](boost::system::error_code error) {
        if (!error) keep_alive(timer, interval);
    });
}

}  // namespace

int run(const Settings& settings) {
    // A reader of the log that goes away, or a terminal that hangs up, is no reason to stop.
    for (const int signal : {SIGPIPE, SIGHUP}) ::signal(signal, SIG_IGN);
    boost::asio::io_context io;
    boost::asio::signal_set stop(io, SIGTERM, SIGINT);
    stop.async_wait([&](boost::system::error_code error, int) {
        if (!error) io.stop();
    });
    boost::asio::steady_timer alive(io);
    if (std::uint64_t limit_us = 0; ::sd_watchdog_enabled(1, &limit_us) > 0)
        keep_alive(alive, std::chrono::microseconds(limit_us / 4));
    const bool is_proxmox = proxmox::is_installed();
    if (!is_proxmox) run_libvirt_events();
    Guard guard(
        io, settings, is_proxmox ? proxmox::summary_format() : libvirt_xml(),
        [&](const Hypervisor::Callbacks& callbacks) -> std::unique_ptr<Hypervisor> {
            if (is_proxmox)
                return proxmox::make_hypervisor(io, callbacks, settings.etc, settings.run,
                                                log_event);
            if (const auto error =
                    files::write_private(settings.run / migration::move_option_file, settings.move))
                log_event(error->message);
            const auto route = [settings] { return migration::route(settings.etc, settings.move); };
            const LibvirtHypervisor::Settings libvirt{settings.libvirt, route, settings.state,
                                                      settings.run, log_event};
            return std::make_unique<LibvirtHypervisor>(io, libvirt, callbacks);
        },
        log_event);
    log_event("guardd=ready");
    ::sd_notify(0, "READY=1");
    io.run();
    ::sd_notify(0, "STOPPING=1");
    if (is_machine_stopping(io)) hand_over(io, guard);
    guard.leave();
    log_event("guardd=stopped");
    return 0;
}

}  // namespace inquest::vmguard
