// inquest-webd: the status page and the metrics of this node, to be looked at and nothing else.
#include "dashboards/webd/run.hpp"
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"

#include <exception>

int main(int argc, char** argv) {
    inquest::options::Parser parser{
        "inquest-webd: serves this node's status page and its metrics for Prometheus.\n"
        "Normally started by systemd; `http` in node.toml sets the address."};
    inquest::web::Folders folders;
    parser.add_option("--etc", folders.etc, "Directory of node.toml and cluster.toml");
    parser.add_option("--run", folders.run, "Directory of inquestd's sockets");
    parser.add_option("--page", folders.page, "Directory of the status page's files");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
    try {
        return inquest::web::run(folders);
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-webd", failure.what());
        return 1;
    }
}
