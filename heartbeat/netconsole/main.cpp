// inquest-netconsole: makes the kernel announce a panic to the other nodes.
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/netconsole/sender.hpp"

#include <exception>

int main(int argc, char** argv) {
    inquest::options::Parser parser{
        "inquest-netconsole: makes the kernel announce a panic to the other nodes.\n"
        "Started by systemd with inquestd; the table [netconsole] in node.toml turns it on."};
    std::filesystem::path etc = inquest::config::folder_default;
    parser.add_option("--etc", etc, "Directory of node.toml and cluster.toml");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
    try {
        // Two senders would remove each other's targets.
        const inquest::service::InstanceLock lock("/run/inquest/netconsole.lock",
                                                  "inquest-netconsole");
        lock.empty_on_stop_signals();
        return inquest::netconsole::run_sender(etc);
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-netconsole", failure.what());
        return 1;
    }
}
