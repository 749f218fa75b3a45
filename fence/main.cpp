// inquest-fenced: runs the fence agents that switch lost nodes off, as inquestd orders.
#include "fence/ipmitool_relay.hpp"
#include "fence/run.hpp"
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"

#include <exception>

int main(int argc, char** argv) {
    const std::span arguments(argv, static_cast<std::size_t>(argc));
    if (inquest::fence::is_ipmitool_call(arguments))
        return inquest::fence::relay_to_ipmitool(arguments);
    inquest::options::Parser parser{
        "inquest-fenced: runs fence agents to power off lost nodes for inquestd.\n"
        "Normally started by systemd."};
    inquest::fence::Folders folders;
    parser.add_option("--run", folders.run, "Socket directory");
    parser.add_option("--etc", folders.etc,
                      "Configuration directory; device secrets are in fence/");
    parser.add_option("--agents", folders.agents, "Fence agent directory, for tests");
    bool check = false;
    parser.add_subcommand("check", check,
                          "Read a JSON list of fence devices and report their problems");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
    try {
        return check ? inquest::fence::check(folders) : inquest::fence::run(folders);
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-fenced", failure.what());
        return 1;
    }
}
