#include "heartbeat/cli/import/pacemaker/members.hpp"

#include "heartbeat/cli/import/pacemaker/corosync_conf.hpp"
#include "heartbeat/cli/import/plan/ha_files.hpp"
#include "heartbeat/config/address.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>

namespace inquest::cli::importing::pacemaker {
namespace {

constexpr int corosync_links_max = 8;
constexpr const char* set_up_first = "run `inquest setup` before the import";

struct Host {
    std::string uname;
    std::map<int, std::string> addresses{};  ///< by link
};

std::string member_name(const std::string& uname) {
    const bool is_address = config::parse_address(uname).has_value();
    return inquest_name(is_address ? uname : uname.substr(0, uname.find('.')), "node",
                        name_bytes_max);
}

Host read_host(const Sources& sources, const Cib& cib, CorosyncConf::Node node, Notes& notes) {
    Host host{node.keys.take("name")};
    const std::string id = node.keys.take("nodeid");
    for (const ClusterNode& known : cib.nodes) {
        if (host.uname.empty() && known.attributes.get("#id") == id) host.uname = known.uname;
    }
    if (host.uname.empty()) host.uname = node.keys.get("ring0_addr");
    for (int link = 0; link < corosync_links_max; ++link) {
        const std::string key = fmt::format("ring{}_addr", link), written = node.keys.take(key);
        if (written.empty()) continue;
        auto address = config::parse_address(written);
        if (!address) address = config::parse_address(sources.address_of(written));
        if (address && config::is_ip(*address))
            host.addresses[link] = address->text;
        else if (!sources.agreed)
            reject(sources.corosync.name, node.line, key,
                   written + " does not resolve to a usable IP address",
                   "write the address into a copy of the file, and give that with --corosync");
    }
    if (host.addresses.empty() && !sources.agreed)
        reject(sources.corosync.name, node.line, "node", "has no address", "add ring0_addr");
    report_rest(node.keys, "corosync's", host.uname, notes);
    return host;
}

ClusterState new_cluster(const std::string& name, const std::vector<Host>& hosts) {
    ClusterState cluster;
    cluster.name = inquest_name(name, "cluster", name_bytes_max);
    cluster.timing = Timing::founding();
    for (const Host& host : hosts) {
        AgreedMember& member = cluster.members.emplace_back();
        member.id = cluster.newest_id = cluster.next_id();
        member.name = member_name(host.uname);
    }
    for (int link = 0; link < corosync_links_max; ++link) {
        if (std::ranges::none_of(hosts,
                                 [&](const Host& host) { return host.addresses.contains(link); }))
            continue;
        const PathId path(static_cast<std::uint8_t>(cluster.paths.size()));
        const std::string ring = fmt::format("ring{}", link);
        cluster.paths.push_back({ring, PathKind::udp, ring, config::beat_port});
        for (std::size_t i = 0; i < hosts.size(); ++i) {
            if (hosts[i].addresses.contains(link))
                cluster.members[i].addresses.push_back({path, hosts[i].addresses.at(link)});
        }
    }
    return cluster;
}

/// An address identifies a machine better than a name does, and a fence device must not be
/// assigned to the wrong one.
const AgreedMember* member_of(const ClusterState& cluster, const Host& host) {
    for (const AgreedMember& member : cluster.members) {
        for (const auto& [link, address] : host.addresses) {
            if (std::ranges::count(member.addresses, address, &PathAddress::address) > 0)
                return &member;
        }
    }
    return cluster.member(std::string_view(member_name(host.uname)));
}

void report_node(const ClusterNode& node, Notes& notes) {
    if (node.member != node.uname)
        notes.differs(node.uname, "Its name in Inquest is " + node.member + ".");
    Attributes rest = node.attributes;
    for (const char* name : {"standby", "maintenance"}) {
        if (rest.take(name, parse_boolean) == true)
            notes.task(node.uname,
                       "The node is in standby or maintenance. Run `inquest maintenance on` "
                       "for it, or it gets VMs.");
    }
    std::erase_if(rest.values, [](const auto& pair) { return pair.first.starts_with('#'); });
    report_rest(rest, "node attribute", node.uname, notes);
}

void match_nodes(const std::vector<Host>& hosts, Cib& cib, Conversion& result) {
    for (const Host& host : hosts) {
        if (cib.node(host.uname) == nullptr)
            cib.nodes.push_back({host.uname, {{{"#uname", host.uname}, {"#kind", "cluster"}}}});
    }
    std::set<std::string> taken;
    for (ClusterNode& node : cib.nodes) {
        const auto host = std::ranges::find(hosts, lower_case(node.uname),
                                            [](const Host& one) { return lower_case(one.uname); });
        const AgreedMember* member =
            member_of(result.cluster, host == hosts.end() ? Host{node.uname} : *host);
        if (member != nullptr && member->role != Role::witness &&
            taken.insert(member->name).second) {
            node.member = member->name;
            report_node(node, result.notes);
        } else {
            result.notes.task(
                node.uname,
                "The node is no host in Inquest's cluster, so its constraints and "
                "fencing are left out. If it still exists, invite it and import again.");
        }
    }
    std::erase_if(cib.nodes, [](const ClusterNode& node) { return node.member.empty(); });
}

/// Names and addresses have no character that TOML would have to escape.
std::string setup_answers(const ClusterState& cluster) {
    const AgreedMember& first = cluster.members.front();
    Words paths, invited;
    std::string addresses;
    for (const PathAddress& own : first.addresses) {
        const std::string& path = cluster.paths[own.path.value].name;
        paths.push_back(fmt::format("\"{0}={1}@{0}\"", path, own.address));
        for (const AgreedMember& other : cluster.members) {
            if (other.id == first.id) continue;
            if (paths.size() == 1) invited.push_back('"' + other.name + '"');
            const auto found = std::ranges::find(other.addresses, own.path, &PathAddress::path);
            addresses += fmt::format("address.{}.{} = \"{}\"\n", other.name, path,
                                     found == other.addresses.end() ? "none" : found->address);
        }
    }
    return fmt::format(
        "# For `inquest setup --answers` on {0}.\n"
        "cluster = \"{1}\"\nnode = \"{0}\"\npaths = [{2}]\ninvite = [{3}]\n{4}arm = false\n",
        first.name, cluster.name, join(paths, ", "), join(invited, ", "), addresses);
}

void report_corosync(const Attributes& keys, const ClusterState& cluster, Notes& notes) {
    if (cluster.members.size() < 3)
        notes.task("corosync.conf",
                   "Inquest needs three votes. Add a witness in place of two_node or a "
                   "quorum device; see docs/hardware.md.");
    if (parse_time(keys.get("totem.token") + "ms") > cluster.timing.condemn_after)
        notes.task(
            "corosync.conf",
            fmt::format("totem.token is longer than timing.condemn_after, which is {}. Raise that "
                        "if your nodes or networks stall for so long.",
                        config::duration_text(cluster.timing.condemn_after)));
    report_rest(keys, "key", "corosync.conf", notes);
}

}  // namespace

void import_members(const Sources& sources, Cib& cib, Conversion& result) {
    CorosyncConf conf = parse_corosync_conf(sources.corosync);
    std::vector<Host> hosts;
    hosts.reserve(conf.nodes.size());
    for (const CorosyncConf::Node& node : conf.nodes)
        hosts.push_back(read_host(sources, cib, node, result.notes));
    std::string name = cib.properties.take("cluster-name");
    if (conf.keys.values.contains("totem.cluster_name"))
        name = conf.keys.take("totem.cluster_name");
    if (sources.agreed) {
        result.cluster = *sources.agreed;
    } else {
        if (hosts.empty()) reject(conf.file, 0, "nodelist", "names no node", set_up_first);
        // The founder gets the first id.
        std::stable_partition(hosts.begin(), hosts.end(), [&](const Host& host) {
            return member_name(host.uname) == member_name(sources.host_name);
        });
        result.cluster = new_cluster(name, hosts);
        result.answers_toml = setup_answers(result.cluster);
        if (result.cluster.paths.size() > 1)
            result.notes.differs("corosync.conf",
                                 "Each link becomes a path with its own failure domain. "
                                 "Give paths over one switch the same `fate`.");
    }
    match_nodes(hosts, cib, result);
    report_corosync(conf.keys, result.cluster, result.notes);
}

}  // namespace inquest::cli::importing::pacemaker
