// The disks of a domain as libvirt's XML has them.
#include "vmguard/domain/disks.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::domain::domain_disks_test {
namespace {

std::string domain_with(const std::string& disks) {
    return "<domain type='kvm'><name>web</name><devices>" + disks + "</devices></domain>";
}

}  // namespace

TEST_CASE("domain disks: each kind of source, as a person would write it") {
    struct Row {
        const char* why;
        std::string disk;
        std::string source;
    };
    const Row rows[] = {
        {"an image",
         "<disk type='file' device='disk'><driver name='qemu' cache='none'/><source "
         "file='/srv/web.img'/><target dev='vda' bus='virtio'/></disk>",
         "file /srv/web.img"},
        {"a logical volume", "<disk type='block'>\n  <source dev='/dev/vg/a'/></disk>",
         "dev /dev/vg/a"},
        {"Ceph",
         "<disk type='network'><source protocol='rbd' name='vms/web'><host name='192.0.2.1' "
         "port='6789'/></source></disk>",
         "rbd vms/web"},
        {"a volume of a pool",
         "<disk type='volume' device='lun'><source pool='fast' volume='web'/></disk>",
         "volume fast/web"},
        {"a folder", "<disk type='dir'><source dir='/srv/files'/></disk>", "dir /srv/files"},
        {"an NVMe drive",
         "<disk type='nvme'><source type='pci' namespace='1'><address domain='0x0000' bus='0x01' "
         "slot='0x00' function='0x0'/></source></disk>",
         "nvme 0000:01:00.0/1"},
        {"another process",
         "<disk type='vhostuser'><source type='unix' path='/run/vhost.sock'/></disk>",
         "vhostuser /run/vhost.sock"},
        {"an empty drive", "<disk type='file' device='cdrom'><target dev='sda'/></disk>", ""},
        {"a drive that was emptied", "<disk type='file'><source index='2'/></disk>", ""},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const std::vector<Disk> disks = disks_of(domain_with(row.disk));
        REQUIRE(disks.size() == 1);
        CHECK(text_of(disks[0].source) == row.source);
        CHECK((disks[0].source == Source{}) == row.source.empty());
    }
}

TEST_CASE("domain disks: what the guest writes to") {
    struct Row {
        const char* why;
        const char* device;
        const char* inside;
        bool is_written;
        bool is_shareable;
    };
    const Row rows[] = {
        {"a disk", "disk", "", true, false},
        {"a whole SCSI unit", "lun", "", true, false},
        {"read only", "disk", "<readonly/>", false, false},
        {"written by several", "disk", "<shareable/>", true, true},
        {"a CD", "cdrom", "", false, false},
        {"a floppy", "floppy", "", false, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const std::string text = "<disk type='file' device='" + std::string(row.device) +
                                 "'><source file='/a'/>" + row.inside + "</disk>";
        const std::vector<Disk> disks = disks_of(domain_with(text));
        REQUIRE(disks.size() == 1);
        CHECK(disks[0].is_written() == row.is_written);
        CHECK(disks[0].is_shareable == row.is_shareable);
    }
}

TEST_CASE("domain disks: a medium on a virtio queue may hold the guest's requests") {
    const auto holds = [](const std::string& source, const std::string& bus) {
        return disks_of(domain_with("<disk type='file' device='cdrom'>" + source +
                                    "<target dev='sda' bus='" + bus + "'/></disk>"))
            .at(0)
            .may_hold_requests();
    };
    CHECK(holds("<source file='/a.iso'/>", "scsi"));
    CHECK_FALSE(holds("<source file='/a.iso'/>", "sata"));
    CHECK_FALSE(holds("", "scsi"));
}

TEST_CASE("domain disks: a running domain names the images below, and where it is copied to") {
    const std::vector<Disk> disks = disks_of(domain_with(
        "<disk type='file'><driver cache='directsync'/><source file='/top'/>"
        "<backingStore type='file'><source file='/middle'/>"
        "<backingStore type='network'><source protocol='rbd' name='vms/base'/><backingStore/>"
        "</backingStore></backingStore>"
        "<mirror type='block' job='copy'><source dev='/dev/new'/></mirror>"
        "<target dev='vdb'/></disk>"
        "<disk type='network'><source protocol='iscsi' name='iqn.2013-07.com.example:web/1'>"
        "<host name='2001:db8::1' port='3260'/><host name='san'/></source></disk>"));
    REQUIRE(disks.size() == 2);
    CHECK(disks[0].target == "vdb");
    CHECK(disks[0].cache == "directsync");
    REQUIRE(disks[0].backing.size() == 2);
    CHECK(text_of(disks[0].backing[0]) == "file /middle");
    CHECK(text_of(disks[0].backing[1]) == "rbd vms/base");
    CHECK(text_of(disks[0].mirror) == "dev /dev/new");
    CHECK(disks[1].source.hosts == std::vector<std::string>{"[2001:db8::1]:3260", "san"});
}

TEST_CASE("domain disks: what is no domain has none") {
    for (const char* none : {"", "<disk <disk", "<network/>", "<domain><devices><disk type='file'"})
        CHECK(disks_of(none).empty());
}

}  // namespace inquest::domain::domain_disks_test
