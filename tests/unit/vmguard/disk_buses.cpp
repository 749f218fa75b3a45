// The guests that a health check may restart without a drain of their disks.
#include "vmguard/libvirt/xml/disk_buses.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::vmguard::disk_buses_test {

TEST_CASE("disk buses: one disk or medium outside QEMU's virtio queues counts") {
    const auto with = [](const std::string& device) {
        return has_only_virtio_disks(
            "<domain><devices><disk><source/><target bus='virtio'/></disk>"
            "<controller type='scsi' index='0' model='virtio-scsi'/>"
            "<controller type='scsi' index='1' model='lsilogic'/>" +
            device + "</devices></domain>");
    };
    CHECK(with("<disk device='cdrom'><target bus='sata'/></disk>"));
    CHECK(with("<disk><source/><target bus='scsi'/><address controller='0'/></disk>"));
    CHECK_FALSE(with("<disk><source/><target bus='scsi'/><address controller='1'/></disk>"));
    CHECK_FALSE(with("<disk><source/><target bus='sata'/><address controller='0'/></disk>"));
    CHECK_FALSE(with("<disk type='vhostuser'><source/><target bus='virtio'/></disk>"));
    CHECK_FALSE(with("<hostdev type='scsi'/>"));
    CHECK_FALSE(has_only_virtio_disks(""));
}

}  // namespace inquest::vmguard::disk_buses_test
