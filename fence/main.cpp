// inquest-fenced: runs the fence agents that switch lost nodes off, as inquestd orders.
#include "fence/run.hpp"
#include "heartbeat/service/log_line.hpp"

#include <CLI/CLI.hpp>

#include <exception>

int main(int argc, char** argv) {
    CLI::App app{
        "inquest-fenced: runs fence agents to power off lost nodes for inquestd.\n"
        "Normally started by systemd."};
    inquest::fence::Folders folders;
    app.add_option("--run", folders.run, "Socket directory")->capture_default_str();
    app.add_option("--etc", folders.etc, "Configuration directory; device secrets are in fence/")
        ->capture_default_str();
    app.add_option("--agents", folders.agents, "Fence agent directory, for tests")
        ->capture_default_str();
    app.set_version_flag("--version", INQUEST_VERSION);
    const CLI::App* const check =
        app.add_subcommand("check", "Read a JSON list of fence devices and report their problems");
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : 2;
    }
    try {
        return check->parsed() ? inquest::fence::check(folders) : inquest::fence::run(folders);
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-fenced", failure.what());
        return 1;
    }
}
