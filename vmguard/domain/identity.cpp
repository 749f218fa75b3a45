#include "vmguard/domain/identity.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/summary.hpp"

#include <algorithm>

namespace inquest::domain {
namespace {

bool is_this_node(const std::string& host) {
    return host.starts_with("/") || host.starts_with("127.") || host.starts_with("[::1]") ||
           host == "localhost" || host.starts_with("localhost:");
}

}  // namespace

/// Ceph, Gluster and iSCSI have many addresses for one image, so the address is no part of its
/// name.
Identity network_identity(const Source& source) {
    std::string name = source.name;
    const bool has_two_parts = name.find('/') != std::string::npos;
    if (source.protocol == "rbd" && !has_two_parts) name = "rbd/" + name;
    if (source.protocol == "iscsi" && !has_two_parts) name += "/0";
    if (source.protocol != "rbd" && source.protocol != "iscsi" && source.protocol != "gluster" &&
        source.protocol != shared_volume) {
        if (source.hosts.empty() || is_this_node(source.hosts.front())) return {};
        name = source.hosts.front() + "/" + name;
    }
    const std::string scheme = source.protocol + ":";
    return {Identity::Kind::shared, scheme + name, scheme + name.substr(0, name.find('/'))};
}

std::vector<AgreedDisk> agreed_disks(const std::vector<Disk>& disks, const Identify& identify) {
    std::vector<AgreedDisk> all;
    for (const Disk& disk : disks) {
        if (!disk.is_written()) continue;
        const Identity identity = identify(disk.source);
        if (!identity.is_known()) return {};
        all.push_back({digest_of(identity.disk), digest_of(identity.storage), disk.is_shareable});
    }
    std::sort(all.begin(), all.end());
    const auto same = [](const AgreedDisk& a, const AgreedDisk& b) { return a.disk == b.disk; };
    all.erase(std::unique(all.begin(), all.end(), same), all.end());
    return all;
}

bool is_agreed(const Identity& identity, const std::vector<AgreedDisk>& agreed) {
    const std::uint64_t digest = digest_of(identity.disk);
    return std::any_of(agreed.begin(), agreed.end(),
                       [&](const AgreedDisk& disk) { return disk.disk == digest; });
}

bool is_another_disk(const Identity& identity, const std::vector<AgreedDisk>& agreed) {
    const bool is_certain =
        identity.kind == Identity::Kind::local_file || identity.kind == Identity::Kind::lun;
    return is_certain && !agreed.empty() && !is_agreed(identity, agreed);
}

}  // namespace inquest::domain
