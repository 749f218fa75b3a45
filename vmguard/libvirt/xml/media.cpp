#include "vmguard/libvirt/xml/media.hpp"

#include "vmguard/domain/xml_document.hpp"

namespace inquest::vmguard {

bool may_start_empty(const pugi::xml_node& device) {
    if (std::string_view(device.name()) != "disk") return false;
    const std::string_view policy =
        device.child("source").attribute("startupPolicy").as_string("optional");
    return policy == "optional" && domain::disk_of(device).is_drive();
}

std::vector<domain::Disk> media_of(std::string_view xml) {
    const XmlDocument read(xml);
    std::vector<domain::Disk> media;
    for (const pugi::xml_node& device : read.root.child("devices").children("disk")) {
        const domain::Disk drive = domain::disk_of(device);
        if (may_start_empty(device) && drive.source != domain::Source{}) media.push_back(drive);
    }
    return media;
}

std::string medium_name(const domain::Disk& drive) {
    return drive.source.path.empty() ? domain::text_of(drive.source) : drive.source.path;
}

std::string without_media(std::string_view xml, const Targets& drives) {
    const XmlDocument read(xml);
    for (pugi::xml_node device : read.root.child("devices").children("disk")) {
        if (!may_start_empty(device) || !drives.contains(domain::disk_of(device).target)) continue;
        set_attribute(device, "type", "file");
        for (const char* part : {"auth", "backingStore", "encryption", "source"})
            device.remove_child(part);
    }
    return read.text();
}

/// libvirt and QEMU quote a path or a URL whole, and an RBD image without its pool.
Targets blamed_media(std::string_view xml, std::string_view message) {
    const auto says = [&](const std::string& text) { return message.find(text) != message.npos; };
    Targets drives;
    for (const domain::Disk& drive : media_of(xml)) {
        const domain::Source& source = drive.source;
        std::string name = source.path.empty() ? source.name : source.path;
        if (source.protocol == "rbd") name = '"' + name.substr(name.rfind('/') + 1);
        if (!name.empty() && (says(name + '"') || says(name + '\'') || says(name + '?')))
            drives.insert(drive.target);
    }
    return drives;
}

}  // namespace inquest::vmguard
