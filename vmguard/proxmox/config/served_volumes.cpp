#include "vmguard/proxmox/config/served_volumes.hpp"

#include "vmguard/domain/identity.hpp"

#include <algorithm>
#include <fnmatch.h>
#include <sstream>
#include <vector>

namespace inquest::proxmox {
namespace {

using domain::Source;

/// Plugins choose their own keys, whose values may be lists or URLs. A number is a switch.
std::vector<std::string> servers_of(const Keys& storage) {
    const auto endings = {"address", "addresses", "controller", "host",    "hosts", "portal",
                          "portals", "server",    "server2",    "servers", "url"};
    std::vector<std::string> servers;
    // As get_active_server in GlusterfsPlugin.pm, which tries this one before `server2`.
    if (value_of(storage, "type") == "glusterfs" && !storage.contains("server"))
        servers.emplace_back("localhost");
    for (const auto& setting : storage) {
        const auto ends_key = [&](const char* ending) { return setting.first.ends_with(ending); };
        if (std::ranges::none_of(endings, ends_key)) continue;
        std::string list = setting.second;
        std::ranges::replace(list, ',', ' ');
        std::ranges::replace(list, ';', ' ');
        std::istringstream hosts(list);
        for (std::string host; hosts >> host;) {
            if (const std::size_t slashes = host.find("//"); slashes != std::string::npos)
                host.erase(0, slashes + 2);
            if (host.find_first_not_of("0123456789") != std::string::npos) servers.push_back(host);
        }
    }
    return servers;
}

/// A WWID in its EUI or NAA form, a global ID of StorPool, or a random name of LINSTOR.
bool has_unique_name(const std::string& type, const std::string& volume) {
    const auto is = [&](const char* form) { return ::fnmatch(form, volume.c_str(), 0) == 0; };
    // By default tgt numbers its LUNs alike on every machine.
    if (is("*-360000000000000000e*")) return false;
    if (type == "iscsi") return is("*.scsi-[23]*") || is("*.dm-uuid-mpath-[23]*");
    if (type == "storpool") return is("*-sp-*.*.*.*");
    return type == "drbd" && is("pm-????????_*");
}

/// As get_dev_path in LINSTORPlugin.pm. A resource `pm-1a2b3c4d` has `_ID` after it in Proxmox VE.
std::string linstor_device(const std::string& volume) {
    const std::string resource =
        volume.starts_with("pm-") ? volume.substr(0, volume.find('_')) : volume;
    return "/dev/drbd/by-res/" + resource + "/0";
}

}  // namespace

bool has_loopback_server(const Keys& storage) {
    return std::ranges::any_of(servers_of(storage), domain::is_this_node);
}

std::optional<Source> source_to_prove(const Keys& storage, const std::string& name,
                                      const std::string& volume) {
    const std::string type = value_of(storage, "type");
    if (const auto hosts = servers_of(storage); !hosts.empty() && !has_loopback_server(storage)) {
        if (std::ranges::none_of(hosts, domain::is_host_name)) return std::nullopt;
        return Source{
            .kind = Source::Kind::network, .protocol = "storage", .name = name, .hosts = hosts};
    }
    // All nodes read /etc/pve/ceph.conf.
    if (type == "rbd" && !storage.contains("monhost")) return std::nullopt;
    // Proxmox VE also mounts the volume. A linked clone has its template in front.
    if (type == "glusterfs" && storage.contains("path"))
        return Source{.kind = Source::Kind::file,
                      .path = storage.at("path") + "/images/" +
                              volume.substr(volume.rfind('/', volume.rfind('/') - 1) + 1)};
    // A node with a replica always has the device, and DRBD names its peers.
    const std::string device = type == "drbd" ? linstor_device(volume) : "";
    if (!has_unique_name(type, volume))
        return Source{.kind = Source::Kind::network,
                      .path = device,
                      .protocol = "volume",
                      .name = name + ":" + volume};
    if (device.empty()) return std::nullopt;
    return Source{.kind = Source::Kind::block, .path = device};
}

}  // namespace inquest::proxmox
