#include "vmguard/migration/listener.hpp"

#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "vmguard/libvirt/peer.hpp"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <libvirt/libvirt-admin.h>
#include <memory>

namespace inquest::vmguard::migration {
namespace {

constexpr Duration systemctl_timeout = std::chrono::minutes(3);

bool is_active(const std::string& unit) {
    return !service::output_of({"systemctl", "is-active", unit.c_str()}, systemctl_timeout)
                .has_failed;
}

std::string daemon_name() {
    return has_systemd() && is_active("virtqemud.socket") ? "virtproxyd" : "libvirtd";
}

/// Empty for a client without TLS.
std::string client_subject(virAdmClientPtr client) {
    virTypedParameterPtr info = nullptr;
    int count = 0;
    if (virAdmClientGetInfo(client, &info, &count, 0) != 0) return "";
    const char* name = "";
    virTypedParamsGetString(info, count, VIR_CLIENT_INFO_X509_DISTINGUISHED_NAME, &name);
    std::string subject = name;
    virTypedParamsFree(info, count);
    return subject;
}

}  // namespace

bool has_systemd() { return std::filesystem::is_directory("/run/systemd/system"); }

void systemctl(std::vector<const char*> words) {
    const std::string command =
        std::string("`systemctl ") + words.front() + " " + words.back() + "`";
    words.insert(words.begin(), "systemctl");
    auto output = service::output_of(words, systemctl_timeout, service::Errors::kept);
    std::replace(output.text.begin(), output.text.end(), '\n', ' ');
    if (output.has_failed || output.is_late)
        throw service::Failure(command + " has failed: " + output.text);
}

bool is_port_open() { return is_active(daemon_name() + "-tls.socket"); }

/// systemd starts no socket while its service runs, and the guard reactivates a stopped daemon at
/// once. The dependency makes one transaction of stop, listen and start.
void open_port() {
    const std::string unit = daemon_name() + ".service", socket = daemon_name() + "-tls.socket";
    systemctl({"enable", "--no-reload", socket.c_str()});
    systemctl({"add-wants", unit.c_str(), socket.c_str()});
    systemctl({"restart", unit.c_str()});
    if (!is_port_open())
        throw service::Failure(socket + " does not listen; see `journalctl -u " + socket + "`");
}

void close_port() {
    const std::string unit = daemon_name() + ".service", socket = daemon_name() + "-tls.socket";
    const auto state = service::output_of(
        {"systemctl", "show", "--value", "-p", "LoadState", socket.c_str()}, systemctl_timeout);
    if (state.text.starts_with("not-found") || state.text.starts_with("masked")) return;
    const bool was_open = is_port_open();
    systemctl({"disable", "--now", socket.c_str()});
    // The daemon has its own copy of the socket.
    if (was_open) systemctl({"try-restart", unit.c_str()});
}

void require_no_jobs() {
    const auto connection = connect_to_peer("qemu:///system");
    if (!connection) return;
    const auto domains = all_domains(*connection, VIR_CONNECT_LIST_DOMAINS_ACTIVE);
    if (!domains) throw service::Failure("libvirt does not list its VMs: " + libvirt_error());
    for (const Domain& domain : *domains) {
        virDomainJobInfo job{};
        // The call fails for an incoming migration.
        if (virDomainGetJobInfo(domain.get(), &job) != 0 || job.type != VIR_DOMAIN_JOB_NONE)
            throw service::Failure(std::string(virDomainGetName(domain.get())) +
                                   " has a job that a restart of libvirtd would abort; try again "
                                   "when it has ended");
    }
}

void reload_tls(const std::set<std::string>& subjects) {
    const std::string name = daemon_name();
    const std::unique_ptr<virAdmConnect, decltype(&virAdmConnectClose)> admin(
        virAdmConnectOpen((name + ":///system").c_str(), 0), virAdmConnectClose);
    const std::unique_ptr<virAdmServer, decltype(&virAdmServerFree)> server(
        admin ? virAdmConnectLookupServer(admin.get(), name.c_str(), 0) : nullptr,
        virAdmServerFree);
    virAdmClientPtr* clients = nullptr;
    const bool has_reloaded = server && virAdmServerUpdateTlsFiles(server.get(), 0) == 0;
    const int count = has_reloaded ? virAdmServerListClients(server.get(), &clients, 0) : -1;
    if (count < 0)
        throw service::Failure(name + " has not loaded the certificate: " + libvirt_error());
    for (int i = 0; i < count; ++i) {
        const std::string subject = client_subject(clients[i]);
        if (!subject.empty() && !subjects.contains(subject)) virAdmClientClose(clients[i], 0);
        virAdmClientFree(clients[i]);
    }
    std::free(clients);
}

}  // namespace inquest::vmguard::migration
