#include "vmguard/domain/identity.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/summary.hpp"

#include <algorithm>
#include <strings.h>

namespace inquest::domain {
namespace {

bool has_name(const std::vector<AgreedDisk>& agreed, std::uint64_t AgreedDisk::*part,
              const std::string& name) {
    const std::uint64_t digest = digest_of(name);
    return std::any_of(agreed.begin(), agreed.end(),
                       [&](const AgreedDisk& disk) { return disk.*part == digest; });
}

/// The name of a written disk, which is one of `disks`. A new one, such as a snapshot, inherits the
/// first of its `storage_names` from an older release, since a fence device `covers` it by name.
/// It does not if an agreed disk really lies on that mount, whose cut may spare the new disk.
Identity name_to_agree(const Identity& identity, const std::vector<Disk>& disks,
                       const Identify& identify, const std::vector<AgreedDisk>& before) {
    if (identity.storage_names.empty() || is_agreed(identity, before))
        return as_agreed(identity, before);
    const std::string& first = identity.storage_names.front();
    if (has_name(before, &AgreedDisk::storage, identity.storage) ||
        !has_name(before, &AgreedDisk::storage, first))
        return identity;
    const auto lies_on_first = [&](const Source& source) {
        const Identity other = identify(source);
        return other.storage == first && is_agreed(other, before);
    };
    const bool uses_first = std::any_of(disks.begin(), disks.end(), [&](const Disk& disk) {
        return disk.is_written() &&
               (lies_on_first(disk.source) ||
                std::any_of(disk.backing.begin(), disk.backing.end(), lies_on_first));
    });
    return uses_first ? identity : identity.named_after(first);
}

}  // namespace

Identity Identity::named_after(const std::string& name) const {
    return {kind, name + disk.substr(storage.size()), name, storage_names};
}

bool Identity::matches(std::uint64_t digest) const {
    return digest_of(disk) == digest ||
           std::any_of(storage_names.begin(), storage_names.end(), [&](const std::string& name) {
               return digest_of(named_after(name).disk) == digest;
           });
}

bool is_this_node(const std::string& host) {
    const auto names = {"localhost",     "localhost.",   "localhost.localdomain",
                        "ip6-localhost", "ip6-loopback", "0.0.0.0"};
    const std::string name = host.substr(0, host.find_first_of(":/"));
    const auto is_name = [&](const char* one) { return ::strcasecmp(one, name.c_str()) == 0; };
    return host.starts_with("/") || host.starts_with("127.") || host.starts_with("[::1]") ||
           (host + ":").starts_with("::1:") || std::ranges::any_of(names, is_name);
}

bool is_host_name(const std::string& server) {
    const std::string host = server.substr(0, server.find('/'));
    return std::ranges::count(host, ':') < 2 &&
           host.find_first_not_of("0123456789.:") != std::string::npos;
}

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

Identity as_agreed(const Identity& identity, const std::vector<AgreedDisk>& agreed) {
    for (const std::string& name : identity.storage_names) {
        if (has_name(agreed, &AgreedDisk::disk, identity.named_after(name).disk))
            return identity.named_after(name);
    }
    return identity;
}

std::vector<AgreedDisk> agreed_disks(const std::vector<Disk>& disks, const Identify& identify,
                                     const std::vector<AgreedDisk>& before) {
    std::vector<AgreedDisk> all;
    for (const Disk& disk : disks) {
        if (!disk.is_written()) continue;
        const Identity identity = name_to_agree(identify(disk.source), disks, identify, before);
        if (!identity.is_known()) return {};
        all.push_back({digest_of(identity.disk), digest_of(identity.storage), disk.is_shareable});
    }
    std::sort(all.begin(), all.end());
    const auto same = [](const AgreedDisk& a, const AgreedDisk& b) { return a.disk == b.disk; };
    all.erase(std::unique(all.begin(), all.end(), same), all.end());
    return all;
}

bool is_agreed(const Identity& identity, const std::vector<AgreedDisk>& agreed) {
    return std::any_of(agreed.begin(), agreed.end(),
                       [&](const AgreedDisk& disk) { return identity.matches(disk.disk); });
}

bool is_another_disk(const Identity& identity, const std::vector<AgreedDisk>& agreed) {
    const bool is_certain =
        identity.kind == Identity::Kind::local_file || identity.kind == Identity::Kind::lun;
    return is_certain && !agreed.empty() && !is_agreed(identity, agreed);
}

}  // namespace inquest::domain
