// The containers of Proxmox VE: their files, their ends and their mounts.
#include "vmguard/domain/identity.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/proxmox/container_exits.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/rules/mappings.hpp"

#include <doctest/doctest.h>

#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>

namespace inquest::proxmox::containers_test {
namespace {

using Kind = domain::Source::Kind;

Assessment assessed(const std::string& file) {
    Survey cluster;
    cluster.storages = parse_sections(
        "zfspool: tank\n\nlvm: san\n\tvgname vg0\n\tshared 1\n\nnfs: nas\n\tpath /mnt/pve/nas\n\n"
        "rbd: ceph\n\tpool vms\n\tkrbd 0\n\ndrbd: linstor\n");
    cluster.guests["200"] = {"n1", true, parse_vm_file(file)};
    return assess(cluster, "200");
}

/// As lxc-monitord sends it.
std::string message(int type, const std::string& name, int value) {
    std::string bytes(264, '\0');
    std::memcpy(bytes.data(), &type, sizeof type);
    name.copy(&bytes[4], name.size());
    std::memcpy(&bytes[260], &value, sizeof value);
    return bytes;
}

struct Tree {
    Tree() { REQUIRE(::mkdtemp(root.data()) != nullptr); }
    ~Tree() { std::filesystem::remove_all(root); }

    void write(const std::string& name, const std::string& line) const {
        const std::filesystem::path file = root + "/" + name;
        std::filesystem::create_directories(file.parent_path());
        std::ofstream(file) << line << '\n';
    }

    std::string root = std::filesystem::temp_directory_path() / "inquest-mounts-XXXXXX";
};

}  // namespace

TEST_CASE("containers: the summary and the mounts have each volume that is written") {
    const Assessment container = assessed(
        "memory: 1024\ncores: 2\nrootfs: ceph:base-9-disk-0/vm-200-disk-0,size=8G\n"
        "mp0: san:vm-200-disk-1,mp=/a\nmp1: mp=/b,volume=nas:200/vm-200-disk-2.raw\n"
        "mp2: nas:200/subvol-200-disk-3.subvol,mp=/c\nmp3: san:vm-200-disk-4,mp=/d,ro=1\n"
        "net0: name=eth0,bridge=vmbr0\nunused0: tank:x\n[pve:pending]\nmp4: tank:8,mp=/e\n");
    CHECK(container.problems.empty());
    CHECK(to_text(container.summary) ==
          "proxmox-ve 200 1024 2\nmp0 none pve san/vm-200-disk-1\n"
          "mp1 none pve nas/200/vm-200-disk-2.raw\nmp2 none pve nas/200/subvol-200-disk-3.subvol\n"
          "rootfs none rbd vms/vm-200-disk-0\n");
    const Volumes mounts{
        {.kind = Kind::block, .path = "/dev/vg0/vm-200-disk-1"},
        {.kind = Kind::file, .path = "/mnt/pve/nas/images/200/vm-200-disk-2.raw"},
        {.kind = Kind::directory, .path = "/mnt/pve/nas/images/200/subvol-200-disk-3.subvol"},
        {.kind = Kind::network, .protocol = "rbd", .name = "vms/vm-200-disk-0"}};
    CHECK(container.mounts == mounts);
    CHECK(container.images.at(0).is_mapped);
    CHECK(container.host_disks.size() == 3);
    CHECK(container.bridges.contains("vmbr0"));
}

TEST_CASE("containers: what only this node has ties it") {
    const auto tie = [](const char* line) { return assessed(line).ties.at(0).line(); };
    CHECK(tie("rootfs: tank:subvol-200-disk-0").ends_with("`pct move-volume`"));
    CHECK(tie("mp0: /srv,mp=/srv,ro=1").starts_with("mp0 (/srv) is a folder of this node"));
    CHECK(tie("mp0: /dev/sdb,mp=/srv").starts_with("mp0 (/dev/sdb) is a device of this node"));
    CHECK(tie("rootfs: linstor:pm-1_200").starts_with("rootfs is on a storage of type drbd"));
    const Assessment passed = assessed("dev0: /dev/dri/card0,gid=44\nlxc.mount.entry: /a b none");
    CHECK(passed.problems.empty());
    CHECK(passed.devices.at(0) == "device dev0");
    CHECK(passed.host_paths.at(0) == "/dev/dri/card0");
    CHECK(passed.notes.size() == 1);
}

TEST_CASE("containers: raw mounts and passed devices are extra disks if they may hold data") {
    const Assessment container = assessed(
        "dev0: /dev/dri/card0\ndev1: /dev/sdb\nlxc.mount.entry: /a a none bind\n"
        "lxc.mount.entry: /b b none bind,ro\nlxc.mount.entry: /dev/net/tun dev/net/tun none bind");
    REQUIRE(container.extra_disks.size() == 2);
    CHECK(container.extra_disks[0].source.path == "/dev/sdb");
    CHECK(container.extra_disks[1].source.path == "/a");
}

TEST_CASE("containers: no storage cut covers a shared bind mount") {
    const Assessment container = assessed("mp0: /mnt/pve/nas/files,mp=/srv,shared=1");
    CHECK(container.problems.empty());
    CHECK(domain::network_identity(container.summary.disks.at(0).source).storage ==
          "pve:bind-mounts");
    CHECK(container.mounts == Volumes{{.kind = Kind::directory, .path = "/mnt/pve/nas/files"}});
}

TEST_CASE("containers: a new guest under the ID is told from an edit and a restore") {
    const Keys before = identity_of(parse_vm_file("rootfs: san:a\nnet0: name=eth0,hwaddr=A\n"));
    const auto is_other = [&](const char* now) { return is_other_vm(before, parse_vm_file(now)); };
    CHECK(is_other("rootfs: san:a\nnet0: name=eth0,hwaddr=B\n"));
    CHECK(is_other("smbios1: uuid=a\n"));
    CHECK_FALSE(is_other("rootfs: san:a\nnet0: name=eth0,hwaddr=B\ntags: inquest\n"));
    CHECK_FALSE(is_other("rootfs: nas:b\nnet0: name=eth0,hwaddr=A,tag=5\n"));
    CHECK_FALSE(is_other("lock: create\n"));
    CHECK(is_other_vm({{"onboot", "0"}}, before));
    CHECK_FALSE(is_other_vm({}, before));
}

TEST_CASE("containers: the status of init tells a reboot and a shutdown from a crash") {
    using End = ContainerExits::End;
    ContainerExits exits;
    const std::string stream = message(2, "200", SIGHUP) + message(2, "201", SIGINT) +
                               message(2, "202", SIGKILL) + message(2, "203", 1 << 8) +
                               message(2, "204", 0) + message(0, "200", 0);
    for (const char byte : stream) exits.take({byte});
    CHECK(exits.end_of("200") == End::rebooted);
    for (const char* id : {"201", "204"}) CHECK(exits.end_of(id) == End::shut_down);
    for (const char* id : {"202", "203", "205"}) CHECK(exits.end_of(id) == End::unknown);
    exits.take(message(0, "201", 1));
    CHECK(exits.end_of("201") == End::unknown);
}

TEST_CASE("containers: an image is mounted while a loop device has it, under any root") {
    const Tree tree;
    const domain::Source image{.kind = Kind::file, .path = tree.root + "/images/200/a.raw"};
    tree.write("images/200/a.raw", "");
    CHECK(check_unmounted(image, tree.root).value().message.starts_with("/sys/block cannot"));
    tree.write("sys/block/loop1/loop/backing_file", "/images/1200/a.raw");
    CHECK_FALSE(check_unmounted(image, tree.root));
    for (const char* file : {"/mnt/pve/nas/images/200/a.raw", "/images/200/a.raw (deleted)"}) {
        tree.write("sys/block/loop7/loop/backing_file", file);
        CHECK(check_unmounted(image, tree.root) ==
              Error{"a.raw is still mounted through /dev/loop7"});
    }
}

TEST_CASE("containers: an RBD image is found by pool, namespace and name, without its snapshots") {
    const Tree tree;
    const auto map = [&](const std::string& number, const char* space, const char* snapshot) {
        const std::string device = "sys/bus/rbd/devices/" + number;
        tree.write(device + "/pool", "vms");
        tree.write(device + "/pool_ns", space);
        tree.write(device + "/name", "a");
        tree.write(device + "/current_snap", snapshot);
    };
    CHECK(mapped_images(tree.root).empty());
    map("0", "", "vzdump");
    map("1", "", "-");
    map("2", "blue", "-");
    CHECK(mapped_images(tree.root) == MappedImages{{"vms/a", {tree.root + "/dev/rbd1"}},
                                                   {"vms/blue/a", {tree.root + "/dev/rbd2"}}});
}

TEST_CASE("mappings: a guest needs them for its process, its permit, its task or its lock") {
    const wire::DesiredVm foreign{.goal = wire::VmGoal::foreign};
    const wire::DesiredVm arriving{.goal = wire::VmGoal::arrive};
    const Duty left{.vm = &foreign, .has_lease = true}, comes{.vm = &arriving, .has_lease = true};
    const GuestFile elsewhere{.is_node_online = true, .is_quorate = true, .lock = "backup"};
    const auto locked = [](const char* lock) {
        return GuestFile{.is_here = true, .is_node_online = true, .is_quorate = true, .lock = lock};
    };
    GuestFile without_quorum = locked("backup");
    without_quorum.is_quorate = false;
    struct Row {
        const char* why;
        MappingUse use;
        bool is_needed;
    };
    const Row rows[] = {
        {"it runs", {.has_process = true}, true},
        {"a start without a quorum", {.has_permit = true}, true},
        {"a clone", {.has_task = true, .is_file_recent = true, .file = locked("")}, true},
        {"a backup", {.is_file_recent = true, .file = locked("backup")}, true},
        {"pct mount", {.is_file_recent = true, .file = locked("mounted")}, true},
        {"it is stopped", {.is_file_recent = true, .file = locked("")}, false},
        {"it is hibernated", {.is_file_recent = true, .file = locked("suspended")}, false},
        {"a dead migration's lock", {.is_file_recent = true, .file = locked("migrate")}, false},
        {"a lock on another node", {.is_file_recent = true, .file = elsewhere}, false},
        {"a lock that cannot be removed", {.is_file_recent = true, .file = without_quorum}, false},
        {"a lock in an old reading", {.file = locked("backup")}, false},
        {"an arrival while /etc/pve is slow", {.has_task = true, .duty = comes}, true},
        {"an arrival that has broken", {.duty = comes}, false},
        {"a task hangs, and the guest has left", {.has_task = true, .duty = left}, false},
        {"a task hangs, and the lease has ended", {.has_task = true}, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(needs_mappings(row.use) == row.is_needed);
    }
}

TEST_CASE("containers: a console keeps no image mapped") {
    const auto title = [](const std::string& type) {
        return "task UPID:proxy:00001A2B:0003C4D5:6780F00D:" + type + ":101:root@pam:";
    };
    CHECK(is_worker_of(title("vzclone"), "101"));
    CHECK_FALSE(is_worker_of(title("vzclone"), "10"));
    CHECK_FALSE(is_worker_of(title("vncproxy"), "101"));
    CHECK_FALSE(is_worker_of(title("spiceproxy"), "101"));
}

TEST_CASE("containers: the hook's record of a migration's start reads back") {
    const TaskRecord task{TaskRecord::Kind::migration, "the task vzstart of root@pam"};
    CHECK(parse_task_record(to_text(task)) == task);
}

}  // namespace inquest::proxmox::containers_test
