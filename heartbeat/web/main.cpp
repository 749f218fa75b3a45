// inquest-webd: the status page and the metrics of this node, to be looked at and nothing else.
#include "heartbeat/service/log_line.hpp"
#include "heartbeat/web/run.hpp"

#include <CLI/CLI.hpp>

#include <exception>

int main(int argc, char** argv) {
    CLI::App app{
        "inquest-webd: serves this node's status page and its metrics for Prometheus.\n"
        "Normally started by systemd; `http` in node.toml sets the address."};
    inquest::web::Folders folders;
    app.add_option("--etc", folders.etc, "Directory of node.toml and cluster.toml")
        ->capture_default_str();
    app.add_option("--run", folders.run, "Directory of inquestd's sockets")->capture_default_str();
    app.add_option("--page", folders.page, "Directory of the status page's files")
        ->capture_default_str();
    app.set_version_flag("--version", INQUEST_VERSION);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : 2;
    }
    try {
        return inquest::web::run(folders);
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-webd", failure.what());
        return 1;
    }
}
