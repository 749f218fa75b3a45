// inquestd: the daemon that beats, listens and judges on each node.
#include "heartbeat/daemon/run.hpp"
#include "heartbeat/daemon/supervisor/supervisor.hpp"
#include "heartbeat/service/log_line.hpp"

#include <CLI/CLI.hpp>

#include <exception>
#include <utility>

int main(int argc, char** argv) {
    CLI::App app{
        "inquestd: exchanges heartbeats with the other nodes and detects node failures.\n"
        "Normally started by systemd; query it with `inquest status`."};
    inquest::daemon::Folders folders;
    app.add_option("--etc", folders.etc, "Directory of node.toml, cluster.toml and keys/")
        ->capture_default_str();
    app.add_option("--state", folders.state, "Persistent state directory")->capture_default_str();
    app.add_option("--run", folders.run, "Socket directory")->capture_default_str();
    bool alone = false;
    app.add_flag("--no-keeper", alone,
                 "Run without the supervisor process that restarts inquestd after a crash");
    app.set_version_flag("--version", INQUEST_VERSION);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : 2;
    }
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
