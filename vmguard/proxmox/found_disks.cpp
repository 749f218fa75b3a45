#include "vmguard/proxmox/found_disks.hpp"

#include "vmguard/evidence/disk_finder.hpp"

#include <algorithm>

namespace inquest::proxmox {

domain::DiskTerms terms_in(const Survey& cluster, const std::string& id, domain::DiskTerms terms,
                           const std::vector<domain::FoundDisk>& disks) {
    const auto is_new_and_local = [&](const domain::FoundDisk& disk) {
        return disk.reach == domain::FoundDisk::Reach::local &&
               terms.answers(disk.subject).empty() && disk.answers.empty();
    };
    if (cluster.guest(id).node == cluster.self)
        terms.is_home = terms.is_home || !terms.has_home;
    else if (std::ranges::any_of(disks, is_new_and_local))
        terms.is_home = false;
    return terms;
}

std::vector<domain::FoundDisk> found_disks(const Survey& cluster, const std::set<Place>& places,
                                           const domain::DiskTerms& terms, Duration patience) {
    evidence::DiskFinder finder(terms, patience);
    std::vector<domain::FoundDisk> found;
    for (const Place& place : places) {
        // Nothing vouches for it, since another node's path may lie on another storage.
        if (!place.mapping.empty()) {
            found.push_back(
                finder.folder("the directory mapping " + place.mapping, place.source.path));
            continue;
        }
        if (!place.source.hosts.empty()) {
            if (const auto servers = evidence::named_servers(place.source))
                found.push_back(*servers);
            continue;
        }
        const auto add = [&](domain::FoundDisk disk) {
            disk.is_vouched = disk.reach == domain::FoundDisk::Reach::shared &&
                              is_mounted_by_proxmox(cluster, place.source.path);
            found.push_back(std::move(disk));
        };
        add(place.volume_group.empty() ? finder.disk(place.source)
                                       : finder.volume_group(place.volume_group));
        if (!place.source.path.ends_with(".qcow2")) continue;
        for (const domain::FoundDisk& disk :
             finder.below({.format = "qcow2", .source = place.source}))
            add(disk);
    }
    return found;
}

}  // namespace inquest::proxmox
