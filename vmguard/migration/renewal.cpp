#include "vmguard/migration/renewal.hpp"

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "heartbeat/wire/bytes/keys.hpp"
#include "vmguard/migration/listener.hpp"
#include "vmguard/migration/port_filter.hpp"
#include "vmguard/migration/tls_files.hpp"

#include <systemd/sd-daemon.h>

#include <chrono>
#include <exception>
#include <set>
#include <thread>

namespace inquest::vmguard::migration {
namespace {

constexpr const char* program_name = "inquest-migration";
/// Well below the time for which connect_by_route() retries.
constexpr std::chrono::seconds renewal_interval{2};

std::set<std::string> host_subjects(const config::HostConfig& host) {
    std::set<std::string> subjects;
    for (const MemberConfig& member : host.cluster.members) {
        if (member.role != Role::witness) subjects.insert(subject_of(member.name));
    }
    return subjects;
}

/// `loaded`: what libvirtd is known to use.
void renew(const std::filesystem::path& etc, Credentials& loaded) {
    const Credentials wanted = current_credentials(etc);
    if (const TlsFiles tls; !tls.hold(wanted)) {
        tls.write(wanted);
        loaded = {};
        service::log_line(program_name, "certificate=renewed");
    }
    if (loaded == wanted) return;
    // At a boot libvirtd waits for this, and the reload waits for libvirtd.
    ::sd_notify(0, "READY=1");
    reload_tls(host_subjects(read_host(etc)));
    loaded = wanted;
    service::log_line(program_name, "certificate=loaded");
}

}  // namespace

config::HostConfig read_host(const std::filesystem::path& etc) {
    auto host = config::read_folder(etc);
    if (!host) throw service::Failure(to_string(host.error().front()));
    return std::move(*host);
}

std::vector<std::string> ip_addresses(const config::HostConfig& host, MemberId member) {
    const std::vector<PathId>& paths = host.member(member).paths;
    std::vector<std::string> addresses;
    for (const PathId path : std::set(paths.begin(), paths.end())) {
        const config::Endpoint* endpoint = host.endpoint(member, path);
        if (endpoint != nullptr && is_ip(host.cluster.paths.at(path.value).kind))
            addresses.push_back(endpoint->address.text);
    }
    return addresses;
}

/// Only the signing key counts: the other one is known to the node that was removed last.
Credentials current_credentials(const std::filesystem::path& etc) {
    using namespace std::chrono;
    const config::HostConfig host = read_host(etc);
    config::Text text = config::read_keys(etc);
    if (!text) throw service::Failure(to_string(text.error()));
    const auto keys = wire::parse_keys(*text, {});
    wire::wipe(*text);
    if (!keys) throw service::Failure(config::keys_path(etc).string() + ": " + keys.error().what);
    return issue(keys->key(0), host.member(host.self).name, ip_addresses(host, host.self),
                 year_month_day(floor<days>(system_clock::now())).year());
}

void keep_renewing(const std::filesystem::path& etc, const std::filesystem::path& run) {
    const service::InstanceLock lock(run / renewal_lock_file, program_name);
    lock.empty_on_stop_signals();
    Credentials loaded;
    PortFilter filter;
    files::FailedStep renewal(run, program_name, "cannot renew the certificate for migrations");
    files::FailedStep filtering(run, program_name, "cannot keep strangers from libvirt's port");
    while (config::has_managed_tls(etc)) {
        try {
            filter.follow(read_host(etc));
            if (filter.error().empty())
                filtering.succeed();
            else
                filtering.fail(filter.error());
            renew(etc, loaded);
            renewal.succeed();
        } catch (const std::exception& failure) {
            if (renewal.fail(failure.what())) service::log_warning(program_name, failure.what());
        }
        ::sd_notify(0, "READY=1\nWATCHDOG=1");
        std::this_thread::sleep_for(renewal_interval);
    }
    service::log_line(program_name, "renewal=off; `inquest setup` turns it on");
}

}  // namespace inquest::vmguard::migration
