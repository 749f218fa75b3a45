// inquest-notifyd: tells people of incidents, by mail, webhook or a program.
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/notify/daemon/run.hpp"

#include <exception>

int main(int argc, char** argv) {
    inquest::options::Parser parser{
        "inquest-notifyd: sends a message when an incident begins, and one when it is over.\n"
        "Normally started by systemd; `inquest notify` sets the targets."};
    inquest::notify::Folders folders;
    parser.add_option("--etc", folders.etc, "Configuration directory; secrets are in notify/");
    parser.add_option("--state", folders.state, "Persistent state directory");
    parser.add_option("--run", folders.run, "Socket directory");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
    try {
        inquest::notify::run(folders);
        return 0;
    } catch (const std::exception& failure) {
        inquest::service::log_error(inquest::notify::program_name, failure.what());
        return 1;
    }
}
