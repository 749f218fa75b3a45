// The files of Proxmox VE, and the ways past a lost quorum.
#include "vmguard/domain/identity.hpp"
#include "vmguard/proxmox/arrivals.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/format.hpp"
#include "vmguard/proxmox/qmp_message.hpp"
#include "vmguard/proxmox/without_quorum.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string>

namespace inquest::proxmox::files_test {
namespace {

Assessment assessed(const std::string& file) {
    Survey cluster;
    cluster.storages = parse_sections(
        "dir: local\n\tpath /var/lib/vz\n\nzfspool: tank\n\nlvm: san\n\tshared 1\n\n"
        "nfs: nas\n\tpath /mnt/pve/nas\n\nlvm: lun\n\tvgname vg0\n\n"
        "dir: odd\n\tpath /odd\n\tcontent-dirs iso=cd,images=vm/disks\n\n"
        "glusterfs: bricks\n\tpath /mnt/pve/bricks\n\tvolume gv0\n\n"
        "rbd: ceph\n\tpool vms\n\tkrbd 0\n\nrbd: mapped\n\tkrbd\n");
    cluster.migratable_mappings = parse_migratable_mappings(
        "vgpu\n\tmap node=n1,path=0000:01:00\n\tlive-migration-capable 1\n\nhba\n\tmap node=n1\n");
    cluster.folder_mappings =
        parse_folder_mappings("share\n\tmap node=n1,path=/a\n\tmap node=n2,path=/b\n", "n1");
    cluster.guests["100"].settings = parse_vm_file(file);
    return assess(cluster, "100");
}

}  // namespace

TEST_CASE("proxmox: raw drives and shared folders are extra disks, and leave the summary alone") {
    const std::string plain = "efidisk0: nas:100/efi.qcow2\nscsi0: ceph:vm-100-disk-0\n";
    const Assessment vm = assessed(plain + "args: -drive file=/x,if=virtio\nvirtiofs0: share");
    REQUIRE(vm.extra_disks.size() == 2);
    CHECK(domain::text_of(vm.extra_disks[0].source) == "file /x");
    CHECK(domain::text_of(vm.extra_disks[1].source) == "dir /a");
    CHECK(vm.host_disks.at(0).has_host_cache());
    CHECK(vm.problems.empty());
    CHECK(to_text(vm.summary) == to_text(assessed(plain).summary));
    CHECK(assessed(plain + "args: -cpu host").extra_disks.empty());
}

TEST_CASE("proxmox: a disk needs a lent lock where the kernel writes it through io_uring") {
    const auto needs = [](const std::string& volume) {
        return assessed("scsi0: " + volume).host_disks.at(0).needs_lent_lock;
    };
    for (const char* volume : {"mapped:a", "/dev/sdb", "odd:100/a.raw", "lun:a,aio=io_uring"})
        CHECK(needs(volume));
    for (const char* volume : {"ceph:a", "lun:a", "nas:100/a.raw", "mapped:a,aio=native"})
        CHECK_FALSE(needs(volume));
}

TEST_CASE("proxmox: the summary has the current disks, and no secret") {
    const Assessment vm = assessed(
        "#scsi9: a note\ncipassword: secret\ncores: 2\nsockets: 2\nmemory: current=4096\r\n"
        "efidisk0: san:vm-100-disk-1,size=4M\nide2: none,media=cdrom\nunused0: tank:old\n"
        "scsi0: ceph:base-9-disk-0/vm-100-disk-0,cache=writeback\nscsihw: virtio-scsi-pci\n"
        "net0: virtio=00:00:5E:00:53:01,bridge=vmbr0\nusb0: spice\nhostpci0: 0000:01:00\n"
        "\n[PENDING]\nmemory: 8192\n\n[nightly]\nscsi0: tank:vm-100-disk-0\n");
    const std::string text = to_text(vm.summary);
    CHECK(text ==
          "proxmox-ve 100 4096 4\nefidisk0 none pve san/vm-100-disk-1\nscsi0 none rbd "
          "vms/vm-100-disk-0\n");
    CHECK(domain::parse_summary(text).disks == vm.summary.disks);
    CHECK(domain::network_identity(vm.summary.disks.at(1).source).storage == "rbd:vms");
    CHECK(vm.problems.empty());
    CHECK(vm.bridges == std::set<std::string>{"vmbr0"});
    CHECK(vm.devices.size() == 1);
    const std::string moved =
        to_text(assessed("efidisk0: san:vm-100-disk-1\nscsi0: san:b").summary);
    CHECK(summary_format().differing_disks(text, moved) == vmguard::Targets{"scsi0"});
}

TEST_CASE("proxmox: NVMe over Fabrics is shared without the key `shared`") {
    proxmox::Survey cluster;
    cluster.storages = proxmox::parse_sections("nvmeof: array\n\tportals 192.0.2.200\n");
    cluster.guests["100"].settings = {{"scsi0", "array:nvme-eui.0011223344556677"}};
    const Assessment vm = assess(cluster, "100");
    CHECK(vm.problems.empty());
    CHECK(vm.ties.empty());
}

TEST_CASE("proxmox: local disks tie a VM to its node, and a cloud-init drive does not") {
    for (const char* line : {"scsi0: tank:a", "tpmstate0: file=tank:a", "sata1: gone:a"})
        CHECK_MESSAGE(assessed(line).ties.size() == 1, std::string(line));
    CHECK(assessed("ide2: tank:vm-100-cloudinit,media=cdrom").problems.empty());
    CHECK(assessed("scsi0: mapped:a,cache=writeback").problems.size() == 1);
    CHECK_FALSE(
        domain::network_identity(assessed("scsi0: tank:a").summary.disks.at(0).source).is_known());
}

TEST_CASE("proxmox: the disks of a QEMU that the guard never saw are found by their volumes") {
    const auto on_host = [](const std::string& volume) {
        return domain::text_of(assessed("scsi0: " + volume).host_disks.at(0).source);
    };
    CHECK(on_host("nas:100/a.qcow2") == "file /mnt/pve/nas/images/100/a.qcow2");
    CHECK(on_host("nas:9/base.qcow2/100/a.qcow2") == "file /mnt/pve/nas/images/100/a.qcow2");
    CHECK(on_host("odd:100/a.raw") == "file /odd/vm/disks/100/a.raw");
    CHECK(on_host("lun:vm-100-disk-0") == "dev /dev/vg0/vm-100-disk-0");
    CHECK(on_host("mapped:vm-100-disk-0") == "dev ");
    CHECK(on_host("gone:vm-100-disk-0") == "dev ");
    CHECK(on_host("ceph:vm-100-disk-0") == "");
}

TEST_CASE("proxmox: GlusterFS is shared, and QEMU reaches it by its own client") {
    const Assessment vm = assessed("scsi0: bricks:100/a.qcow2");
    CHECK(vm.problems.empty());
    CHECK(domain::network_identity(vm.summary.disks.at(0).source).storage == "pve:bricks");
    CHECK(domain::text_of(vm.host_disks.at(0).source) == "gluster gv0/images/100/a.qcow2");
    CHECK(mount_point({{"type", "glusterfs"}, {"path", "/mnt/pve/bricks"}}) == "/mnt/pve/bricks");
}

TEST_CASE("proxmox: local resources rule out a live migration") {
    CHECK(assessed("hostpci0: 01:00\nhostpci1: mapping=hba\nivshmem: size=1\nparallel0: /dev/lp0\n"
                   "serial1: /dev/ttyS0\nusb2: mapping=spice-rack\nvirtiofs0: share")
              .local_resources ==
          "hostpci0, hostpci1, ivshmem, parallel0, serial1, usb2, virtiofs0");
    CHECK(assessed("hostpci0: mapping=vgpu\nserial0: socket\nusb0: spice\nusb1: host=SPICE,usb3=1\n"
                   "ide2: tank:vm-100-cloudinit,media=cdrom")
              .local_resources == "");
}

TEST_CASE("proxmox: a node must mount network file systems, and have the images on them") {
    CHECK(mount_point({{"type", "nfs"}, {"path", "/a"}}) == "/a");
    CHECK(mount_point({{"type", "dir"}, {"path", "/a"}}) == "");
    CHECK(mount_point({{"type", "dir"}, {"path", "/a"}, {"is_mountpoint", "yes"}}) == "/a");
    CHECK(mount_point({{"type", "dir"}, {"path", "/a/b"}, {"is_mountpoint", "/a"}}) == "/a");
    const auto files = assessed("scsi0: nas:100/a.raw\nscsi1: san:b\nscsi2: odd:100/c").image_files;
    REQUIRE(files.size() == 1);
    CHECK(files.find("nas")->second.path == "/mnt/pve/nas/images/100/a.raw");
}

TEST_CASE("proxmox: a failed migration has qm's own reason") {
    const auto failure = [](const std::string& output) {
        const MoveFailure found = migration_failure("trying to acquire lock...\n" + output, "n2");
        return std::string(word(found.cause)) + ": " + found.why;
    };
    const std::string aborted = "12:00:00 ERROR: migration aborted (duration 00:00:00): ";
    const std::string failed = "\n12:00:09 ERROR: online migrate failure - ";
    CHECK(failure(aborted + "can't migrate VM which uses local devices: usb0\nmigration aborted") ==
          "needs-restart: can't migrate VM which uses local devices: usb0");
    CHECK(failure(aborted + "Can't connect to destination address using public key")
              .starts_with("needs-restart"));
    CHECK(failure(aborted + "VM is locked (backup)") == "cancelled: VM is locked (backup)");
    CHECK(failure("cluster not ready - no quorum?\n") ==
          "cancelled: cluster not ready - no quorum?");
    CHECK(failure("migration status error: cancelled" + failed + "aborting") ==
          "cancelled: migration cancelled");
    CHECK(failure("migration status error: failed - Broken pipe" + failed + "aborting") ==
          "error: migration failed - Broken pipe");
    CHECK(failure("[n2] kvm: warning: old machine\n[n2] storage 'nas' is not online" + failed +
                  "remote command failed with exit code 255") ==
          "error: n2: storage 'nas' is not online");
}

TEST_CASE("proxmox: a start that times out keeps its reason, and drops QEMU's arguments") {
    const std::string line =
        "start failed: command '/usr/bin/kvm -id 101 -name 'web,debug-threads=on' -no-shutdown "
        "-pidfile /var/run/qemu-server/101.pid -daemonize' failed: got timeout\n";
    const std::string brief = "start failed: command '/usr/bin/kvm' failed: got timeout";
    CHECK(task_failure(line) == brief);
    CHECK(migration_failure("[n2] " + line + "remote command failed", "n2").why == "n2: " + brief);
    const std::string unit = "command 'systemctl start pve-container@101' failed: exit code 1";
    CHECK(task_failure(unit) == unit);
}

TEST_CASE("proxmox: a start that lacks a storage, a bridge or memory is no fault of the VM") {
    for (const char* message :
         {"storage 'nas' is not online", "storage 'san' is not available on node 'n3'",
          "no such logical volume vg/vm-100-disk-0", "bridge 'vmbr7' does not exist",
          "kvm: cannot set up guest memory 'pc.ram': Cannot allocate memory"})
        CHECK_MESSAGE(summary_format().names_missing_thing(message), std::string(message));
    CHECK_FALSE(summary_format().names_missing_thing("start failed: QEMU exited with code 1"));
    CHECK(summary_format().name_of(to_text(assessed("").summary)) == "100");
}

TEST_CASE("proxmox: only a qm start that waits for the VM's memory receives its migration") {
    const CommandLines processes{{7, {"perl", "/usr/sbin/qm", "start", "100", "--stateuri"}},
                                 {8, {"qm", "start", "100", "--migratedfrom", "n1"}},
                                 {9, {"task UPID:n2:0:0:0:qmstart:100:root@pam:"}}};
    CHECK(receivers_of(processes, "100") == std::vector{7});
    CHECK(receivers_of(processes, "101").empty());
}

TEST_CASE("proxmox: an RBD image is asked for with the key of its storage") {
    const auto images = assessed("scsi0: ceph:vm-100-disk-0\nscsi1: mapped:b\nscsi2: san:c").images;
    REQUIRE(images.size() == 2);
    CHECK(images[0].name == "vms/vm-100-disk-0");
    CHECK(images[0].login.at("conf") == "/etc/pve/ceph.conf");
    CHECK(images[0].login.at("keyring") == "/etc/pve/priv/ceph/ceph.keyring");
    CHECK_FALSE(images[0].is_mapped);
    CHECK(images[1].name == "rbd/b");
    CHECK(images[1].is_mapped);
}

TEST_CASE("proxmox: votes are lowered only if allowed, and if every missing node is off") {
    Survey cluster{.self = "n1",
                   .online = {"n1"},
                   .nodes = {{"n1", {{"quorum_votes", "2"}}}, {"N2", {}}, {"n3", {}}}};
    CHECK(votes_present(cluster) == 2);
    CHECK(way_to_start(cluster, {"n2", "n3"}, {}) == StartWay::none);
    CHECK(way_to_start(cluster, {"n2", "n3"}, {true, true}) == StartWay::lower_votes);
    CHECK(way_to_start(cluster, {"n2", "w1"}, {true, false}) == StartWay::none);
    CHECK(way_to_start(cluster, {"n2"}, {true, true}) == StartWay::in_place);
    cluster.is_quorate = true;
    CHECK(way_to_start(cluster, {"n2", "n3"}, {true, true}) == StartWay::ordinary);
}

TEST_CASE("proxmox: a field of another type in QEMU's answer counts as missing") {
    CHECK(parse_qmp(R"({"id":"inquest","error":"busy"})").error == "QEMU refuses");
    CHECK(parse_qmp(R"({"return":{}})").kind == QmpMessage::Kind::other);
    const QmpMessage full = parse_qmp(R"({"id":"inquest","return":[
        {"device":"drive-ide2","io-status":"ok"},{"device":"drive-scsi0","io-status":"nospace"},
        {"device":"","qdev":"/machine/peripheral/virtio1/virtio-backend","io-status":"failed"}]})");
    CHECK(full.disk_errors.names == "scsi0 (no space left), virtio1");
    CHECK(full.disk_errors.is_full);
    const QmpMessage disks = parse_qmp(R"({"id":"inquest","return":[{"stats":null},
        {"stats":{"rd_operations":7,"wr_operations":"2"}}]})");
    CHECK(disks.disk_requests == 7);
    const QmpMessage moving = parse_qmp(R"({"id":"inquest","return":{"status":"active",
        "ram":{"transferred":5,"remaining":-1,"mbps":8.0}}})");
    CHECK(moving.status == "active");
    CHECK(moving.progress == vmguard::MigrationProgress{5, 0, 1'000'000});
}

}  // namespace inquest::proxmox::files_test
