#include "vmguard/migration/port_filter.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "vmguard/migration/tls_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::vmguard::migration {
namespace {

constexpr Duration nft_timeout = std::chrono::seconds(10);
constexpr Duration filter_check_interval = std::chrono::seconds(10);
/// Succeeds whether the table exists or not.
constexpr const char* delete_filter_table =
    "add table inet inquest_migration\ndelete table inet inquest_migration\n";

/// All commands of one call take effect together.
service::ProgramOutput run_nft(const std::string& commands) {
    return service::output_of({"/usr/sbin/nft", commands.c_str()}, nft_timeout,
                              service::Errors::kept);
}

bool has_all_hosts(const config::LocalAddress& subnet, const config::HostConfig& host,
                   PathId path) {
    return std::ranges::all_of(host.endpoints, [&](const config::Endpoint& end) {
        return end.path != path || host.member(end.member).role == Role::witness ||
               is_in_subnet(subnet, end.address.text);
    });
}

std::string path_rule(const config::LocalAddress& own, const config::HostConfig& host,
                      PathId path) {
    const char* family = own.address.find(':') == std::string::npos ? "ip" : "ip6";
    const std::string source =
        has_all_hosts(own, host, path)
            ? fmt::format(" {0} saddr & {1} == {2} & {1}", family, own.netmask, own.address)
            : "";
    return fmt::format("{} daddr {}{} accept\n", family, own.address, source);
}

}  // namespace

std::string port_filter_rules(const config::HostConfig& host,
                              const std::vector<config::LocalAddress>& here) {
    const RecoveryPolicy policy = host.cluster.recovery.value_or(RecoveryPolicy{});
    std::string admitted;
    for (const config::Endpoint& end : host.endpoints) {
        const PathConfig& path = host.cluster.paths.at(end.path.value);
        const auto own = std::ranges::find(here, end.address.text, &config::LocalAddress::address);
        if (end.member == host.self && is_ip(path.kind) && own != here.end() &&
            std::ranges::count(policy.migration_exclude, path.name) == 0)
            admitted += path_rule(*own, host, end.path);
    }
    return fmt::format(
        "{}table inet inquest_migration {{\n"
        "chain paths {{\niif lo accept\n{}drop\n}}\n"
        "chain input {{\ntype filter hook input priority filter\n"
        "tcp dport 16514 tcp flags & (syn | ack) == syn jump paths\n}}\n}}\n",
        delete_filter_table, admitted);
}

bool has_port_filter() { return !run_nft("list chain inet inquest_migration input").has_failed; }

void remove_port_filter() { run_nft(delete_filter_table); }

void PortFilter::follow(const config::HostConfig& host) {
    const auto here = config::addresses_here();
    if (!here) return;
    const bool is_foreign = TlsFiles().foreign_setup().has_value();
    const std::string rules = is_foreign ? delete_filter_table : port_filter_rules(host, *here);
    const bool is_same = std::exchange(rules_, rules) == rules;
    if (is_same && read_clocks().now < check_due_) return;
    check_due_ = read_clocks().now + filter_check_interval;
    if (is_same && logged_.empty() && (is_foreign || has_port_filter())) return;
    const service::ProgramOutput output = run_nft(rules);
    if (!output.has_failed) return logged_.clear();
    const std::string why = output.text.substr(0, output.text.find('\n'));
    const std::string error =
        "cannot filter port 16514: " + (why.empty() ? "install the package nftables" : why);
    if (std::exchange(logged_, error) != error) service::log_warning("inquest-migration", error);
}

}  // namespace inquest::vmguard::migration
