#include "vmguard/libvirt/missing_media.hpp"

#include "vmguard/libvirt/pool_volumes.hpp"
#include "vmguard/libvirt/xml/media.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/presence.hpp"

namespace inquest::vmguard {

std::vector<domain::Disk> missing_media(virConnectPtr connection, const std::string& xml,
                                        Duration patience) {
    std::vector<domain::Disk> media = media_of(xml);
    std::erase_if(media, [&](const domain::Disk& drive) {
        const domain::Source& source = drive.source;
        const bool is_volume = source.kind == domain::Source::Kind::volume;
        const std::string path = is_volume ? storage::behind_volume("/", source).path : source.path;
        return (path.empty() || storage::presence_of(path, patience) == storage::Presence::there) &&
               (!is_volume || has_volume(connection, source.pool, source.name, patience));
    });
    return media;
}

std::vector<std::string> dropped_media(virDomainPtr running, const std::string& xml) {
    const std::vector<domain::Disk> media = media_of(xml);
    if (media.empty()) return {};
    const std::vector<domain::Disk> live = domain::disks_of(xml_of(running, 0));
    std::vector<std::string> names;
    for (const domain::Disk& drive : media) {
        const domain::Disk* now = domain::disk_at(live, drive.target);
        if (now != nullptr && now->source == domain::Source{}) names.push_back(medium_name(drive));
    }
    return names;
}

}  // namespace inquest::vmguard
