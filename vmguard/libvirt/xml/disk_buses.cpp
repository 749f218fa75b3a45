#include "vmguard/libvirt/xml/disk_buses.hpp"

#include "vmguard/domain/xml_document.hpp"

namespace inquest::vmguard {

bool has_only_virtio_disks(std::string_view xml) {
    constexpr const char* other_disk =
        "devices/disk[source][@type='vhostuser' or not(target/@bus='virtio' or "
        "target/@bus='scsi' and address/@controller="
        "../controller[@type='scsi'][starts-with(@model,'virtio')]/@index)]";
    const XmlDocument read(xml);
    return read.parsed && !read.root.select_node(other_disk) &&
           !read.root.select_node("devices/hostdev[@type='scsi']");
}

}  // namespace inquest::vmguard
