#include "vmguard/evidence/servers.hpp"

#include "vmguard/domain/identity.hpp"

#include <algorithm>
#include <sstream>

namespace inquest::evidence {
namespace {

/// `192.0.2.1` and `[v2:192.0.2.1:3300/0,v1:192.0.2.1:6789/0]` are one server.
void add_servers(std::set<std::string>& names, std::string list) {
    std::erase_if(list, [](char c) { return c == '[' || c == ']' || c == '"' || c == '\''; });
    std::ranges::replace(list, ',', ' ');
    std::istringstream words(list);
    for (std::string name; words >> name;) {
        name = name.substr(0, name.find('/'));
        if (name.starts_with("v1:") || name.starts_with("v2:")) name.erase(0, 3);
        if (name.ends_with(":3300") || name.ends_with(":6789") || name.ends_with(":3260"))
            name.erase(name.rfind(':'));
        if (!name.empty() && !domain::is_this_node(name)) names.insert(name);
    }
}

/// The section of a single user may lead to another cluster, and is left out.
std::set<std::string> ceph_cluster_names(std::istream& conf) {
    std::set<std::string> names;
    bool is_for_one_user = false;
    for (std::string line; std::getline(conf, line);) {
        line = line.substr(0, line.find_first_of("#;"));
        std::string key = line.substr(0, line.find('='));
        const std::string value = line.substr(std::min(key.size() + 1, line.size()));
        std::erase_if(key, [](char c) { return c == ' ' || c == '\t' || c == '_' || c == '-'; });
        if (key.starts_with("[")) is_for_one_user = key.starts_with("[client.");
        if (!is_for_one_user && (key == "fsid" || key == "monhost" || key == "monaddr"))
            add_servers(names, value);
    }
    names.erase("00000000-0000-0000-0000-000000000000");  // Ceph's default: no fsid
    return names;
}

}  // namespace

std::set<std::string> server_names(const std::vector<std::string>& hosts, std::istream& ceph_conf) {
    std::set<std::string> names;
    for (const std::string& host : hosts) add_servers(names, host);
    std::set<std::string> cluster = ceph_cluster_names(ceph_conf);
    if (hosts.empty() || std::ranges::find_first_of(names, cluster) != names.end())
        names.merge(cluster);
    return names;
}

}  // namespace inquest::evidence
