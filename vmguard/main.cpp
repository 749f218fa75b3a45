// inquest-guardd: runs the guarded VMs of this node as inquestd says, and no other node's.
#include "heartbeat/service/instance_lock.hpp"
#include "heartbeat/service/log_line.hpp"
#include "vmguard/libvirt/undefining.hpp"
#include "vmguard/run.hpp"

#include <CLI/CLI.hpp>

#include <exception>

int main(int argc, char** argv) {
    CLI::App app{
        "inquest-guardd: runs this node's guarded VMs for inquestd, and stops them when the node\n"
        "may no longer run them. Normally started by systemd."};
    inquest::vmguard::Settings settings;
    app.add_option("--run", settings.run, "Socket directory")->capture_default_str();
    app.add_option("--state", settings.state, "Directory for VM definitions and firmware state")
        ->capture_default_str();
    app.add_option("--libvirt", settings.libvirt, "URI of libvirt's QEMU driver")
        ->capture_default_str();
    app.add_option("--move", settings.move,
                   "libvirt URI for live migration; {} is the target node's address")
        ->capture_default_str();
    app.add_option("--shutdown", settings.shutdown_seconds,
                   "Seconds that a guest has to shut down before a forced power-off")
        ->capture_default_str();
    std::string kept;
    app.add_option("--undefine-guarded", kept,
                   "Undefine the guarded VMs here, keep their XML in this folder, and exit");
    app.set_version_flag("--version", INQUEST_VERSION);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : 2;
    }
    try {
        if (kept.empty()) return inquest::vmguard::run(settings);
        const inquest::service::InstanceLock stopped(settings.run / "guardd.lock",
                                                     "inquest-guardd");
        inquest::vmguard::undefine_guarded(settings.libvirt, kept);
        return 0;
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-guardd", failure.what());
        return 1;
    }
}
