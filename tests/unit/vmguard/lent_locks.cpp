// The evidence for a QEMU that takes no image locks. test_late_writes.py lends real locks.
#include "vmguard/writes/lent_locks.hpp"

#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/domain/disk_read.hpp"
#include "vmguard/writes/closed_rings.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/unlocked_writes.hpp"

#include <doctest/doctest.h>

#include <sstream>
#include <sys/sysmacros.h>

namespace inquest::writes::lent_locks_test {
namespace {

constexpr const char* idle_stack = "[<0>] worker_thread+0x204/0x310\n[<0>] kthread+0x107/0x130";

void put_worker(const storage::Tree& tree, const char* name, const char* stack) {
    tree.put("proc/7/comm", name);
    tree.put("proc/7/stack", stack);
}

}  // namespace

TEST_CASE("lent locks: none is lent on NFS or CIFS, or where the mount is not known") {
    const auto takes = [](const std::string& id, const std::string& type) {
        std::istringstream info("pos:\t0\nflags:\t02140002\nmnt_id:\t31\nino:\t9\n");
        std::istringstream mounts(id + " 1 0:5 / /mnt rw shared:2 - " + type + " source rw\n");
        return takes_lent_lock(info, mounts);
    };
    for (const char* type : {"devtmpfs", "gfs2", "ocfs2", "ceph"}) CHECK(takes("31", type));
    for (const char* type : {"nfs", "nfs4", "cifs", "smb3"}) CHECK_FALSE(takes("31", type));
    CHECK_FALSE(takes("310", "ext4"));
    CHECK(locked_inode("3: OFDLCK ADVISORY  READ -1 00:05:412 99 99") == "00:05:412");
}

TEST_CASE("lent locks: a kernel worker shows the requests of a closed ring") {
    const storage::Tree tree;
    CHECK(closed_rings(tree.root / "proc") == ClosedRings::invisible);
    put_worker(tree, "kworker/u8:4-iou_exit", "");
    CHECK(closed_rings(tree.root / "proc") == ClosedRings::invisible);
    put_worker(tree, "kworker/u8:4-iou_exit", idle_stack);
    CHECK(closed_rings(tree.root / "proc") == ClosedRings::drained);
    put_worker(tree, "kworker/u8:4+events_unbound", "[<0>] io_ring_exit_work+0x169/0x350");
    CHECK(closed_rings(tree.root / "proc") == ClosedRings::busy);
    put_worker(tree, "kworker/u8:4+iou_exit", "");
    CHECK(closed_rings(tree.root / "proc") == ClosedRings::busy);
    tree.link("proc/7/exe", "a-users-program");
    CHECK(closed_rings(tree.root / "proc") == ClosedRings::invisible);
}

TEST_CASE("lent locks: an io_uring disk counts until the closed rings have drained") {
    const storage::Tree tree;
    tree.put("image", "");
    const std::string path = tree.root / "image";
    struct stat file {};
    REQUIRE(::stat(path.c_str(), &file) == 0);
    domain::Disk disk{.source = {.kind = domain::Source::Kind::block, .path = path},
                      .needs_lent_lock = true};
    const auto holds = [&](const OpenDisks& recorded) {
        return unlocked_writes(recorded, {disk}, tree.root).has_value();
    };
    const OpenDisk locked{path, inode_name(file)}, unlocked{path, ""}, replaced{path, "00:00:1"};
    CHECK(holds({unlocked}));
    put_worker(tree, "kworker/u8:4-iou_exit", idle_stack);
    CHECK_FALSE(holds({unlocked}));

    put_worker(tree, "kworker/u8:4+iou_exit", "");
    CHECK(holds({unlocked}));
    CHECK(holds({replaced}));
    CHECK(holds({}));
    CHECK(holds({locked}));
    disk.source.path.clear();
    CHECK(holds({}));
    CHECK(holds({locked}));
    disk.needs_lent_lock = false;
    CHECK_FALSE(holds({unlocked}));
}

TEST_CASE("lent locks: the stuck ring of another process holds no VM whose own disks are idle") {
    const storage::Tree tree;
    put_worker(tree, "kworker/u8:4+iou_exit", "");
    tree.put("image", "");
    const std::string path = tree.root / "image";
    struct stat file {};
    REQUIRE(::stat(path.c_str(), &file) == 0);
    domain::Disk disk{.source = {.kind = domain::Source::Kind::block}, .needs_lent_lock = true};
    const auto verdict = [&](const OpenDisks& recorded) -> std::string {
        const auto why = unlocked_writes(recorded, {disk}, tree.root);
        return !why ? "free" : why->is_held_by_kernel ? "hung" : "held";
    };
    const std::string device = "dev/block/" + std::to_string(major(file.st_dev)) + ":" +
                               std::to_string(minor(file.st_dev));
    const OpenDisk locked{path, inode_name(file)}, unlocked{path, ""}, replaced{path, "00:00:1"};
    tree.put("sys/" + device + "/inflight", "3 0");
    // No read has passed the device's queue.
    CHECK(verdict({locked}) == "held");
    tree.put(device, "");
    CHECK(verdict({locked}) == "free");
    CHECK(verdict({}) == "held");
    disk.source.path = path;
    CHECK(verdict({locked}) == "free");
    CHECK(verdict({replaced}) == "held");
    CHECK(verdict({unlocked}) == "hung");
    // QEMU may have opened the disk again.
    tree.put("sys/" + device + "/inflight", "0 1");
    CHECK(verdict({locked}) == "held");
}

}  // namespace inquest::writes::lent_locks_test
