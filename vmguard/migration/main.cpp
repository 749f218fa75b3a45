// inquest-migration: sets up, renews and tests the TLS between the libvirt daemons of a cluster.
#include "heartbeat/base/options/options.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/config/files.hpp"
#include "vmguard/libvirt/connection.hpp"
#include "vmguard/migration/check.hpp"
#include "vmguard/migration/renewal.hpp"
#include "vmguard/migration/switching.hpp"

#include <csignal>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

int main(int argc, char** argv) {
    namespace migration = inquest::vmguard::migration;
    inquest::options::Parser parser{
        "inquest-migration: manages libvirt's TLS certificates for live migration. Without a\n"
        "subcommand it keeps renewing them. Normally run by `inquest setup` and systemd."};
    std::filesystem::path etc = inquest::config::folder_default, run = "/run/inquest";
    std::string peers = "*";
    bool on = false, off = false, check = false;
    parser.add_option("--etc", etc, "Configuration directory");
    parser.add_option("--run", run, "Socket directory");
    parser.add_option("--peers", peers, "Nodes that check connects to, with commas between them");
    parser.add_subcommand("on", on, "Issue the certificates, open port 16514, restart libvirtd");
    parser.add_subcommand("off", off, "Close the port, restart libvirtd, remove the certificates");
    parser.add_subcommand("check", check, "Connect to the other nodes, and print JSON");
    if (const auto code = parser.parse(argc, argv)) return *code;
    inquest::service::abort_without_memory();
    try {
        if (::geteuid() != 0) throw inquest::service::Failure("run it as root");
        ::umask(022);
        std::signal(SIGPIPE, SIG_IGN);
        inquest::vmguard::run_libvirt_events();
        if (check)
            std::puts(migration::check(etc, run, peers)
                          .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)
                          .c_str());
        else if (off)
            migration::turn_off(etc);
        else if (on)
            migration::turn_on(etc);
        else
            migration::keep_renewing(etc, run);
        // Taking and dropping the lock makes `status` forget a renewal that has died.
        if (off) inquest::service::try_instance_lock(run / migration::renewal_lock_file);
        return 0;
    } catch (const std::exception& failure) {
        inquest::service::log_error("inquest-migration", failure.what());
        return 1;
    }
}
