#include "vmguard/migration/check.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/try_lock.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "vmguard/libvirt/peer.hpp"
#include "vmguard/migration/listener.hpp"
#include "vmguard/migration/port_filter.hpp"
#include "vmguard/migration/renewal.hpp"
#include "vmguard/migration/route.hpp"
#include "vmguard/migration/tls_files.hpp"

#include <algorithm>
#include <cstdlib>
#include <future>
#include <map>
#include <optional>
#include <pugixml.hpp>
#include <utility>
#include <vector>

namespace inquest::vmguard::migration {
namespace {

using nlohmann::json;

std::string take_string(char* text) {
    std::string copy = text == nullptr ? "" : text;
    std::free(text);
    return copy;
}

std::string host_uuid(const Connection& connection) {
    pugi::xml_document xml;
    xml.load_string(take_string(virConnectGetCapabilities(connection.get())).c_str());
    return xml.child("capabilities").child("host").child_value("uuid");
}

/// Empty if all is well. libvirt refuses to migrate between hosts with the same UUID, which cloned
/// machines and some boards have.
std::string peer_error(const MigrationRoute& way, const wire::MigrationPath& path) {
    const auto peer = connect_by_route(way, {path});
    if (!peer) return peer.error();
    const std::string uuid = host_uuid(peer->connection);
    if (uuid.empty()) return libvirt_error();
    const auto own = connect_to_peer("qemu:///system");
    if (!own) return own.error();
    return uuid == host_uuid(*own) ? "both hosts have the same UUID; set host_uuid in libvirtd.conf"
                                   : "";
}

/// The IP paths that both nodes are on, and that the settings allow.
wire::MigrationPaths paths_to(const config::HostConfig& host, MemberId member) {
    const RecoveryPolicy policy = host.cluster.recovery.value_or(RecoveryPolicy{});
    wire::MigrationPaths paths;
    for (const PathId id : host.member(host.self).paths) {
        const PathConfig& path = host.cluster.paths.at(id.value);
        const config::Endpoint* end = host.endpoint(member, id);
        if (end != nullptr && is_ip(path.kind) && path.admin == Switched::on &&
            std::ranges::count(policy.migration_exclude, path.name) == 0)
            paths.push_back({path.name, end->address.text});
    }
    return paths;
}

/// It tests each path, so that a closed port shows before a migration needs that path.
json test_peer(const std::string& node, const MigrationRoute& way,
               const wire::MigrationPaths& paths) {
    std::vector<std::pair<std::string, std::future<std::string>>> tests;
    tests.reserve(paths.size());
    for (const wire::MigrationPath& path : paths)
        tests.emplace_back(path.name, std::async(std::launch::async, peer_error, way, path));
    json failed = json::array();
    for (auto& [path, test] : tests) {
        if (const std::string error = test.get(); !error.empty())
            failed.push_back({{"path", path}, {"error", error}});
    }
    json result = {{"node", node}, {"error", ""}, {"failed_paths", failed}};
    if (failed.size() == paths.size())
        result["error"] = paths.empty() ? json(wire::no_migration_path) : failed[0]["error"];
    return result;
}

json test_peers(const config::HostConfig& host, const MigrationRoute& way,
                const std::string& names) {
    const std::string list = "," + names + ",";
    std::map<std::string, std::future<json>> tests;
    for (const MemberConfig& member : host.cluster.members) {
        const bool is_named =
            names == "*" || list.find("," + member.name + ",") != std::string::npos;
        if (is_named && member.id != host.self && member.role != Role::witness)
            tests[member.name] = std::async(std::launch::async, test_peer, member.name, way,
                                            paths_to(host, member.id));
    }
    json results = json::array();
    for (auto& [node, test] : tests) results.push_back(test.get());
    return results;
}

json managed_problem(const std::filesystem::path& run) {
    const auto problem = [](const std::string& what, const char* remedy) {
        return json{{"problem", what}, {"remedy", remedy}};
    };
    if (const auto foreign = TlsFiles().foreign_setup())
        return problem(*foreign + ", although Inquest manages libvirt's TLS",
                       "undo that, or run `inquest-migration off`");
    if (has_systemd() && !is_port_open())
        return problem("libvirt's TLS port is closed on this node", "run `inquest setup`");
    const std::filesystem::path lock = run / renewal_lock_file;
    if (!std::filesystem::exists(lock) || files::try_lock(lock).is_open())
        return problem("nothing renews this node's certificate",
                       "see `systemctl status inquest-migration`");
    if (!has_port_filter())
        return problem("libvirt's TLS port is not limited to the cluster's paths",
                       "install nftables, and run `systemctl restart inquest-migration`");
    return json::object();
}

}  // namespace

json check(const std::filesystem::path& etc, const std::filesystem::path& run,
           const std::string& peers) {
    const auto move_option = files::read_start(run / move_option_file);
    const MigrationRoute way = route(etc, move_option.value_or(default_migration_uri));
    const bool has_uri = way.uri != default_migration_uri || config::migration_uri(etc);
    const std::optional<std::string> own =
        has_uri ? std::optional("the URI is " + way.uri) : TlsFiles().foreign_setup();

    json result = config::has_managed_tls(etc) ? managed_problem(run) : json::object();
    result["setup"] = way.is_managed ? "managed" : own ? "own" : "none";
    result["own"] = own.value_or("");
    result["guard"] = move_option.has_value();
    // Setup asks before the host has its files, and names no peer then.
    const bool has_tests =
        (way.is_managed || own) && peers.find_first_not_of(',') != std::string::npos;
    result["peers"] = has_tests ? test_peers(read_host(etc), way, peers) : json::array();
    return result;
}

}  // namespace inquest::vmguard::migration
