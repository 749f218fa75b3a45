#include "vmguard/proxmox/migrate_calls.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <utility>

namespace inquest::proxmox {
namespace {

using wire::MigrationPath;

/// This is qm, but the target's address is its first argument. It uses an internal interface of
/// Proxmox VE. ssh checks the host key by the node's name, so each address will do. systemd-run
/// would expand a dollar sign, and qm_arguments() looks for the second argument.
constexpr const char* qm_with_address =
    "use PVE::CLI::qm; my @ip = shift; shift; "
    "*PVE::SSHInfo::get_ssh_info = sub { +{name => shift, network => shift, ip => @ip} }; "
    "PVE::CLI::qm->run_cli_handler();";

bool is_ipv6(const std::string& address) { return address.find(':') != std::string::npos; }

/// A `network` without a prefix length is one address.
bool is_in_network(const std::string& address, const std::string& network) {
    const int family = is_ipv6(address) ? AF_INET6 : AF_INET;
    const std::size_t slash = network.find('/');
    std::array<std::uint8_t, 16> host{};
    std::array<std::uint8_t, 16> base{};
    if (::inet_pton(family, address.c_str(), host.data()) != 1 ||
        ::inet_pton(family, network.substr(0, slash).c_str(), base.data()) != 1)
        return false;
    if (slash == std::string::npos) return host == base;
    const std::size_t bits = std::strtoul(network.substr(slash + 1).c_str(), nullptr, 10);
    for (std::size_t bit = 0; bit < std::min(bits, 8 * host.size()); ++bit) {
        if (((host[bit / 8] ^ base[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
    }
    return true;
}

bool is_broken_path(const MigrationPath& path) {
    return path.grade == MigrationPath::Grade::broken;
}

/// Returns a path without a name if Inquest has none there, and so knows nothing against it.
MigrationPath path_in(const wire::MigrationPaths& paths, const std::string& network) {
    const auto found = std::ranges::find_if(
        paths, [&](const MigrationPath& path) { return is_in_network(path.address, network); });
    return found == paths.end() ? MigrationPath{} : *found;
}

/// Proxmox's own network takes the place of Inquest's first path.
wire::MigrationPaths paths_to_try(wire::MigrationPaths paths, const MigrationPath& usual) {
    using Rank = MigrationPath::Rank;
    for (MigrationPath& path : paths) {
        if (path.rank == Rank::usual || path.rank == Rank::other)
            path.rank = path.name == usual.name ? Rank::usual : Rank::other;
    }
    if (usual.name.empty()) paths.push_back(usual);
    wire::sort_best_first(paths);
    return wire::allowed_paths(std::move(paths));
}

/// The settings of datacenter.cfg hold on the usual network. Only the target looks for an address
/// in `--migration_network`, so that may be the address alone.
MigrateCall call_over(const MigrationPath& path, const MigrationPath& usual, const std::string& id,
                      const std::string& target) {
    std::vector<std::string> words{"qm", "migrate", id, target};
    if (path.name != usual.name)
        words.insert(words.end(), {"--migration_type", "secure", "--migration_network",
                                   path.address + (is_ipv6(path.address) ? "/128" : "/32")});
    words.emplace_back("--online");
    return {path.name, std::move(words), is_broken_path(path)};
}

}  // namespace

std::vector<MigrateCall> migrate_calls(const Survey& cluster, const std::string& id,
                                       const std::string& target,
                                       const wire::MigrationPaths& paths) {
    const MigrationPath own = path_in(paths, value_of(cluster.addresses, target));
    const MigrationPath usual =
        cluster.migration_network.empty() ? own : path_in(paths, cluster.migration_network);
    const wire::MigrationPaths ordered = paths_to_try(paths, usual);
    const bool may_own_be_dead = is_broken_path(own) || own.name.empty();
    std::vector<MigrateCall> plain;
    std::vector<MigrateCall> with_address;
    for (const MigrationPath& path : ordered) {
        MigrateCall call = call_over(path, usual, id, target);
        plain.push_back(call);
        if (!may_own_be_dead || path.name.empty() || is_broken_path(path)) continue;
        call.words.insert(call.words.begin(), {"perl", "-e", qm_with_address, path.address});
        with_address.push_back(std::move(call));
    }
    if (is_broken_path(own) && !with_address.empty()) return with_address;
    plain.insert(plain.end(), with_address.begin(), with_address.end());
    return plain;
}

std::string why_unreachable(const wire::MigrationPaths& paths, const std::string& target) {
    const auto spare = std::ranges::find_if(paths, [](const MigrationPath& path) {
        return path.rank == MigrationPath::Rank::excluded && !is_broken_path(path);
    });
    if (spare == paths.end()) return "no path to " + target + " works; see `inquest paths`";
    return "no allowed path to " + target + " works; " + spare->name + " is in `migration_exclude`";
}

bool has_failed_alone(const wire::MigrationPaths& paths, const std::string& name) {
    const wire::MigrationPaths allowed = wire::allowed_paths(paths);
    const auto path = std::ranges::find(paths, name, &MigrationPath::name);
    return path != paths.end() && is_broken_path(*path) &&
           !std::ranges::all_of(allowed, is_broken_path);
}

}  // namespace inquest::proxmox
