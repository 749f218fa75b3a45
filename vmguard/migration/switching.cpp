#include "vmguard/migration/switching.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "vmguard/migration/listener.hpp"
#include "vmguard/migration/port_filter.hpp"
#include "vmguard/migration/renewal.hpp"
#include "vmguard/migration/tls_files.hpp"

#include <fmt/format.h>

#include <exception>

namespace inquest::vmguard::migration {
namespace {

constexpr const char* renewal_unit = "inquest-migration.service";

/// The port closes first: libvirtd does not start with a TLS port and no certificate.
void take_down(const std::filesystem::path& etc) {
    const TlsFiles tls;
    const bool is_ours = !tls.foreign_file();
    if (has_systemd()) {
        if (is_ours) close_port();
        systemctl({"disable", "--now", renewal_unit});
    }
    if (is_ours) tls.remove();
    remove_port_filter();
    files::remove_own_file(etc / config::managed_tls_file);
}

}  // namespace

void turn_on(const std::filesystem::path& etc) {
    const TlsFiles tls;
    const bool was_on = config::has_managed_tls(etc);
    if (const auto foreign = tls.foreign_setup())
        throw service::Failure(*foreign + ", so libvirt's TLS stays as it is");
    const Credentials credentials = current_credentials(etc);
    const bool needs_restart = has_systemd() && !is_port_open();
    if (needs_restart) require_no_jobs();
    if (const auto error = files::write_own_file(
            etc / config::managed_tls_file,
            "Inquest manages libvirt's TLS on this node. To end that: inquest-migration off\n",
            files::Readers::everybody))
        throw service::Failure(error->message);
    try {
        if (!tls.hold(credentials)) tls.write(credentials);
        PortFilter().follow(read_host(etc));
        if (needs_restart) open_port();
        if (has_systemd()) return systemctl({"enable", "--now", renewal_unit});
    } catch (const std::exception&) {
        if (!was_on) take_down(etc);
        throw;
    }
    fmt::print("Without systemd, run `inquest-migration` and `libvirtd --listen` at each boot.\n");
}

void turn_off(const std::filesystem::path& etc) {
    if (!config::has_managed_tls(etc)) return;
    if (const TlsFiles tls; tls.foreign_file() && tls.has_own_authority())
        throw service::Failure(
            tls.foreign_file()->string() +
            " is not from Inquest, and libvirt would go on trusting this cluster's "
            "key; remove Inquest's certificate and its comment from "
            "/etc/pki/CA/cacert.pem first");
    if (has_systemd() && is_port_open()) require_no_jobs();
    take_down(etc);
    if (const auto file = TlsFiles().foreign_file())
        fmt::print("{} is not from Inquest, so libvirt keeps its TLS files and port.\n",
                   file->string());
    else if (!has_systemd())
        fmt::print("The certificates are removed. Restart libvirtd without `--listen`.\n");
}

}  // namespace inquest::vmguard::migration
