// inquest-guardd: runs the guarded VMs of this node as inquestd says, and no other node's.
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/libvirt/undefining.hpp"
#include "vmguard/run.hpp"

#include <exception>

int main(int argc, char** argv) {
    inquest::options::Parser parser{
        "inquest-guardd: runs this node's guarded VMs for inquestd, and stops them when the node\n"
        "may no longer run them. Normally started by systemd."};
    inquest::vmguard::Settings settings;
    parser.add_option("--etc", settings.etc, "Configuration directory");
    parser.add_option("--run", settings.run, "Socket directory");
    parser.add_option("--state", settings.state, "Directory for VM definitions and firmware state");
    parser.add_option("--libvirt", settings.libvirt, "URI of libvirt's QEMU driver");
    parser.add_option("--move", settings.move,
                      "libvirt URI for live migration; {} is the target node's address");
    parser.add_option("--shutdown", settings.shutdown_seconds,
                      "Seconds that a guest has to shut down before a forced power-off");
    std::string kept;
    parser.add_option("--undefine-guarded", kept,
                      "Undefine the guarded VMs here, keep their XML in this folder, and exit");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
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
