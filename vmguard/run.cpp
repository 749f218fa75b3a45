#include "vmguard/run.hpp"

#include "heartbeat/service/log_line.hpp"
#include "heartbeat/service/program_output.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/libvirt/hypervisor.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/proxmox/config/survey.hpp"
#include "vmguard/proxmox/format.hpp"
#include "vmguard/proxmox/hypervisor.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <systemd/sd-daemon.h>

#include <chrono>
#include <csignal>
#include <memory>
#include <string>

namespace inquest::vmguard {
namespace {

void say(const std::string& text) { service::log_line("inquest-guardd", text); }

/// A restart, a stop and an upgrade send the same SIGTERM as a shutdown. Only systemd knows which.
bool is_machine_stopping() {
    return service::output_of({"systemctl", "is-system-running"}, std::chrono::seconds(20)).text ==
           "stopping\n";
}

/// The rules limit the time. systemd's own limit only ends a guard that hangs.
void hand_over(boost::asio::io_context& io, Guard& guard) {
    say("machine=stopping: moving or shutting down the guarded VMs");
    guard.shut_down();
    io.restart();
    do {
        ::sd_notify(0, "EXTEND_TIMEOUT_USEC=60000000\nSTATUS=handing the guarded VMs over");
        io.run_for(std::chrono::milliseconds(500));
    } while (!guard.has_handed_over());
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
    const bool is_proxmox = proxmox::is_installed();
    if (!is_proxmox) run_libvirt_events();
    Guard guard(
        io, settings, is_proxmox ? proxmox::summary_format() : libvirt_xml(),
        [&](const Hypervisor::Hearers& hearers) -> std::unique_ptr<Hypervisor> {
            if (is_proxmox) return proxmox::make_hypervisor(io, hearers, say);
            const LibvirtHypervisor::Settings libvirt{settings.libvirt, settings.move,
                                                      settings.state};
            return std::make_unique<LibvirtHypervisor>(io, libvirt, hearers);
        },
        say);
    say("guardd=ready");
    ::sd_notify(0, "READY=1");
    io.run();
    ::sd_notify(0, "STOPPING=1");
    if (is_machine_stopping()) hand_over(io, guard);
    guard.leave();
    say("guardd=stopped");
    return 0;
}

}  // namespace inquest::vmguard
