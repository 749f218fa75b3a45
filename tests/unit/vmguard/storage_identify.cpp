#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/storage/block_device.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/pool_volume.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <vector>

namespace inquest::storage::storage_identify_test {
namespace {

namespace fs = std::filesystem;

TEST_CASE("identities: only a device on this machine's own disks is built in") {
    const Tree sys;
    const std::string sata = "devices/pci0000:00/ata1/host0/block/sda";
    const std::string lun = "devices/pci0000:00/host7/rport-7:0-0/block/sdb";
    sys.put(sata + "/sda2/partition", "2");
    sys.put(lun + "/dev", "8:16");
    sys.put("zd0/dev", "230:0");
    sys.link("dm-0/slaves/sda2", sata + "/sda2");
    sys.link("md0/slaves/dm-0", "dm-0");
    sys.link("md0/slaves/sdb", lun);
    sys.link("drbd0/slaves/dm-0", "dm-0");
    const std::pair<std::string, bool> rows[] = {{sata, true},   {"dm-0", true}, {"zd0", true},
                                                 {lun, false},   {"md0", false}, {"drbd0", false},
                                                 {"gone", false}};
    int minor = 0;
    for (const auto& row : rows) {
        CAPTURE(row.first);
        const std::string numbers = "8:" + std::to_string(++minor);
        sys.link("dev/block/" + numbers, row.first);
        CHECK(is_built_in(sys.root, numbers) == row.second);
    }
}

TEST_CASE("identities: a block device is known by its worldwide name") {
    const Tree sys;
    const std::string volume = "LVM-" + std::string(32, 'g') + std::string(32, 'v');
    const std::string naa = "600a098038303053453f463045727a47", wwn = "wwn:0x" + naa;
    const std::string uuid = "uuid.6f1c2a9e-3b5d-4c70-8a11-0d2e4f6a8b9c";
    sys.put("sdb/device/wwid", "naa." + naa);  // scsi_vpd_lun_id
    sys.put("sdb/sdb1/partition", "1");        // part_partition_show
    // Without VPD page 0x83 the file opens, and scsi_vpd_lun_id fails the read. So does a folder.
    fs::create_directories(sys.root / "sdc/device/wwid");
    sys.put("sdc/dev", "8:32");
    // NVMe's wwid_show prefers a namespace's UUID to its EUI.
    sys.put("nvme0n1/wwid", uuid);
    sys.put("nvme1n1/wwid", "eui.0025385b71b07e2f");
    // dm_attr_uuid_show repeats what the device's creator has set, which may be nothing.
    sys.put("dm-3/dm/uuid", "");
    sys.put("dm-3/dev", "253:3");
    sys.put("dm-0/dm/uuid", "mpath-3" + naa);
    sys.put("dm-1/dm/uuid", "part1-mpath-3" + naa);
    sys.link("dm-1/slaves/dm-0", "dm-0");
    sys.put("dm-2/dm/uuid", volume);
    sys.link("dm-2/slaves/dm-1", "dm-1");
    sys.put("rbd3/dev", "251:48");
    sys.put("bus/rbd/devices/3/pool", "vms");  // rbd_pool_show
    sys.put("bus/rbd/devices/3/name", "web");  // rbd_name_show
    sys.put("zd0/dev", "230:0");
    const std::string rows[][3] = {
        {"sdb", wwn, wwn},
        {"dm-0", wwn, wwn},
        {"sdb/sdb1", wwn + "-part1", wwn},
        {"dm-1", wwn + "-part1", wwn},
        {"dm-2", wwn + "#" + volume, wwn},
        {"dm-3", local_name("253:3"), local_name("253:3")},
        {"sdc", local_name("8:32"), local_name("8:32")},
        {"nvme0n1", "wwid:" + uuid, "wwid:" + uuid},
        {"nvme1n1", "wwn:0x0025385b71b07e2f", "wwn:0x0025385b71b07e2f"},
        {"rbd3", "rbd:vms/web", "rbd:vms"},
        {"zd0", local_name("230:0"), local_name("230:0")},
    };
    int minor = 0;
    for (const auto& row : rows) {
        CAPTURE(row[0]);
        const std::string numbers = "8:" + std::to_string(++minor);
        sys.link("dev/block/" + numbers, row[0]);
        CHECK(device_identity(sys.root, numbers).disk == row[1]);
        CHECK(device_identity(sys.root, numbers).storage == row[2]);
    }
}

TEST_CASE("identities: a shared file system has one name, however a node mounts it") {
    // show_mountinfo writes the line, and show_type the subtype of FUSE. nfs_show_options always
    // ends with `addr`; most options before it are left out here.
    const char* const rows[][2] = {
        {"0:51 / /srv rw shared:1 - nfs4 nas:/vms rw,clientaddr=192.0.2.1,addr=192.0.2.9",
         "nfs:192.0.2.9:/vms"},
        {"0:51 / /mnt rw - nfs 192.0.2.9:/vms rw,addr=192.0.2.9", "nfs:192.0.2.9:/vms"},
        {"0:51 / /srv rw - fuse.glusterfs localhost:/vms rw", "gluster:vms"},
        {"0:52 / /srv rw - nfs nas:/vms rw,addr=192.0.2.9", ""},
    };
    for (const auto& row : rows) {
        std::istringstream mounts(std::string("20 1 8:1 / / rw - ext4 /dev/sda1 rw\n40 20 ") +
                                  row[0]);
        CHECK(mounted_storage(mounts, "0:51", 40).name == row[1]);
    }
}

TEST_CASE("identities: two mounts of one NFS file system keep their own names") {
    // One superblock, so one device (nfs_compare_super); the root is always `/` (nfs_show_path).
    const auto found = [](std::uint64_t mount_id) {
        std::istringstream mounts(
            "40 20 0:51 / /iso rw shared:1 - nfs4 nas:/srv/iso rw,addr=192.0.2.9\n"
            "43 20 0:51 / /vms rw shared:2 - nfs4 nas:/srv/vms rw,addr=192.0.2.9\n"
            "47 20 0:51 / /again rw shared:2 - nfs4 nas:/srv/vms rw,addr=192.0.2.9\n");
        return mounted_storage(mounts, "0:51", mount_id);
    };
    const std::vector<std::string> names{"nfs:192.0.2.9:/srv/iso", "nfs:192.0.2.9:/srv/vms"};
    CHECK(found(40).name == names[0]);
    CHECK(found(43).name == names[1]);
    CHECK(found(47).name == names[1]);
    CHECK(found(0).name == names[0]);
    CHECK(found(43).all_names == names);
}

TEST_CASE("identities: an export with a colon has its whole name, and matches the stored one") {
    std::istringstream mounts(
        "40 20 0:51 / /vms rw - nfs4 [2001:db8::9]:/a:b rw,addr=2001:db8::9\n");
    const auto found = mounted_storage(mounts, "0:51", 40);
    CHECK(found.name == "nfs:2001:db8::9:/a:b");
    const domain::Identity disk{domain::Identity::Kind::shared, found.name + "#7", found.name,
                                found.all_names};
    const std::string stored = "nfs:2001:db8::9:b";
    CHECK(disk.named_after(found.all_names.front()).storage == stored);
    CHECK(disk.matches(digest_of(stored + "#7")));
}

TEST_CASE("identities: a volume leads to the file or image behind it") {
    const Tree tree;
    tree.put("run/libvirt/storage/nfs.xml",
             "<poolstate><pool type='netfs'><target><path>/srv</path></target></pool></poolstate>");
    tree.put("etc/libvirt/storage/ceph.xml",
             "<pool type='rbd'><source><name>vms</name><host name='a'/></source></pool>");
    tree.put("etc/libvirt/storage/san.xml",
             "<pool type='iscsi'><source><host name='a'/><device path='iqn.a'/></source></pool>");
    const auto behind = [&](const char* text) {
        return text_of(behind_volume(tree.root, domain::parse_source(text)));
    };
    CHECK(behind("volume nfs/web") == "file /srv/web");
    CHECK(behind("volume ceph/web") == "rbd vms/web");
    CHECK(behind("volume san/unit:0:0:2") == "iscsi iqn.a/2");
    CHECK(behind("volume none/web").empty());
    for (const char* text : {"volume ceph/web", "volume san/unit:0:0:2"})
        CHECK(behind_volume(tree.root, domain::parse_source(text)).hosts ==
              std::vector<std::string>{"a"});
}

}  // namespace
}  // namespace inquest::storage::storage_identify_test
