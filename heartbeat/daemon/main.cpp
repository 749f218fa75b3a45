// inquestd: the daemon that beats, listens and judges on each node.
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/daemon/run.hpp"
#include "heartbeat/daemon/supervisor/supervisor.hpp"

#include <exception>
#include <utility>

int main(int argc, char** argv) {
    inquest::options::Parser parser{
        "inquestd: exchanges heartbeats with the other nodes and detects node failures.\n"
        "Normally started by systemd; query it with `inquest status`."};
    inquest::daemon::Folders folders;
    parser.add_option("--etc", folders.etc, "Directory of node.toml, cluster.toml and keys/");
    parser.add_option("--state", folders.state, "Persistent state directory");
    parser.add_option("--run", folders.run, "Socket directory");
    bool alone = false;
    parser.add_flag("--no-keeper", alone,
                    "Run without the supervisor process that restarts inquestd after a crash");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
    try {
        if (alone) return inquest::daemon::run(folders, inquest::Descriptor());
        return inquest::daemon::keep(folders.run, [&](inquest::Descriptor supervisor) {
            return inquest::daemon::run(folders, std::move(supervisor));
        });
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquestd", failure.what());
        return 1;
    }
}
