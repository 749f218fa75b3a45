// The wait for a dead NFS client's lock: how the guard learns it, and what a VM does meanwhile.
#include "vmguard/storage/nfs_locks.hpp"

#include "tests/unit/vmguard/tree.hpp"
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/rules/lock_reason.hpp"
#include "vmguard/writes/foreign_locks.hpp"
#include "vmguard/writes/image_locks.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sstream>
#include <unistd.h>

namespace inquest::vmguard::nfs_locks_test {
namespace {

/// From Linux 6.1 with the mounts of tests/rack/nfs.py, without the lines of counters.
const std::string mountstats =
    "device rootfs mounted on / with fstype rootfs\n"
    "device /dev/vda mounted on /var/lib with fstype ext4\n"
    "device 192.0.2.1:/v4 mounted on /mnt/v4 with fstype nfs4 statvers=1.1\n"
    "\topts:\trw,vers=4.2,rsize=65536,wsize=65536,namlen=255,acregmin=3,acregmax=60,acdirmin=30,"
    "acdirmax=60,hard,proto=tcp,timeo=600,retrans=2,sec=sys,clientaddr=192.0.2.2,"
    "local_lock=none\n"
    "\tage:\t3\n"
    "\tnfsv4:\tbm0=0xfdffbfff,bm1=0x40fdbe3e,bm2=0x60803,acl=0x3,sessions,pnfs=not configured,"
    "lease_time=90,lease_expired=0\n"
    "device 192.0.2.1:/v4-local mounted on /mnt/v4-local with fstype nfs4 statvers=1.1\n"
    "\topts:\trw,vers=4.2,rsize=65536,wsize=65536,namlen=255,acregmin=3,acregmax=60,acdirmin=30,"
    "acdirmax=60,hard,proto=tcp,timeo=600,retrans=2,sec=sys,clientaddr=192.0.2.2,"
    "local_lock=none\n"
    "\tage:\t3\n"
    "\tnfsv4:\tbm0=0xfdffbfff,bm1=0x40fdbe3e,bm2=0x60803,acl=0x3,sessions,pnfs=not configured,"
    "lease_time=90,lease_expired=0\n"
    "device 192.0.2.1:/var/lib/exports/v3 mounted on /mnt/v3 with fstype nfs statvers=1.1\n"
    "\topts:\trw,vers=3,rsize=65536,wsize=65536,namlen=255,acregmin=3,acregmax=60,acdirmin=30,"
    "acdirmax=60,hard,proto=tcp,timeo=600,retrans=2,sec=sys,mountaddr=192.0.2.1,mountvers=3,"
    "mountport=47382,mountproto=udp,local_lock=none\n"
    "\tage:\t1\n"
    "device 192.0.2.1:/var/lib/exports/v3-local mounted on /mnt/v3-local with fstype nfs "
    "statvers=1.1\n"
    "\topts:\trw,vers=3,rsize=65536,wsize=65536,namlen=255,acregmin=3,acregmax=60,acdirmin=30,"
    "acdirmax=60,hard,proto=tcp,timeo=600,retrans=2,sec=sys,mountaddr=192.0.2.1,mountvers=3,"
    "mountport=47382,mountproto=udp,local_lock=posix\n"
    "\tage:\t0\n"
    "device 192.0.2.1:/var/lib/exports/v3-nolock mounted on /mnt/v3-nolock with fstype nfs "
    "statvers=1.1\n"
    "\topts:\trw,vers=3,rsize=65536,wsize=65536,namlen=255,acregmin=3,acregmax=60,acdirmin=30,"
    "acdirmax=60,hard,nolock,proto=tcp,timeo=600,retrans=2,sec=sys,mountaddr=192.0.2.1,"
    "mountvers=3,mountport=47382,mountproto=udp,local_lock=all\n"
    "\tage:\t0\n";

std::optional<Duration> wait_of(const std::string& file, const std::string& table = mountstats) {
    std::istringstream lines(table);
    return storage::nfs_lock_wait(lines, file);
}

std::string changed(const std::string& from, const std::string& to) {
    return std::string(mountstats).replace(mountstats.find(from), from.size(), to);
}

TEST_CASE("nfs: the wait follows from the mount's version, options and lease") {
    CHECK(wait_of("/mnt/v4/disk") == 90s);
    CHECK(wait_of("/mnt/v4-local/disk") == 90s);  // NFS 4 ignores local_lock
    CHECK(wait_of("/mnt/v3/disk") == wire::LockWait::until_boot);
    CHECK(wait_of("/mnt/v3-local/disk") == wire::LockWait::none);
    CHECK(wait_of("/mnt/v3-nolock/disk") == wire::LockWait::none);
    CHECK(wait_of("/mnt/v3-local/disk", changed("=posix", "=flock")) == wire::LockWait::until_boot);
    CHECK(wait_of("/mnt/v4/disk", changed("lease_time=90", "lease_time=30")) == 30s);
    CHECK(wait_of("/mnt/v4/disk", changed(",lease_time=90", "")) == 90s);
}

TEST_CASE("nfs: a file belongs to the innermost and newest mount above it") {
    CHECK_FALSE(wait_of("/var/lib/disk"));
    CHECK_FALSE(wait_of("/mnt/v44/disk"));
    CHECK_FALSE(wait_of("/mnt/v4/disk", ""));
    for (const std::string point : {"/mnt/v4", "/mnt/v4/web"}) {
        const std::string later = "device tmpfs mounted on " + point + " with fstype tmpfs\n";
        CHECK_FALSE(wait_of("/mnt/v4/web/disk", mountstats + later));
    }
    CHECK(wait_of("/mnt/my vms/disk", changed("on /mnt/v4 ", "on /mnt/my\\040vms ")) == 90s);
}

TEST_CASE("nfs: only the write lock of a disk that the VM writes alone keeps it from starting") {
    const storage::Tree tree;
    tree.put("disk", "data");
    domain::Disk disk{.source = {.kind = domain::Source::Kind::file, .path = tree.root / "disk"}};
    const int file = ::open(disk.source.path.c_str(), O_RDONLY | O_CLOEXEC);
    const auto hold = [&](long byte) {
        struct flock lock {};
        lock.l_type = F_RDLCK;
        lock.l_start = byte;
        lock.l_len = 1;
        REQUIRE(::fcntl(file, F_OFD_SETLK, &lock) == 0);
    };
    hold(writes::write_lock_byte - 1);  // a reader's
    CHECK_FALSE(writes::has_locked_image({disk}));
    hold(writes::write_lock_byte);
    CHECK(writes::has_locked_image({disk}));
    CHECK_FALSE(writes::has_locked_image({{.is_shareable = true, .source = disk.source}}));
    CHECK_FALSE(writes::has_locked_image({{.is_readonly = true, .source = disk.source}}));
    ::close(file);
    CHECK_FALSE(writes::has_locked_image({disk}));
}

/// The node has examined the VM while another node ran it, and now takes it over.
void take_over(GuardWorld& world, Duration wait) {
    world.lock_waits = {{web, "nfs:192.0.2.9:/vms", wait}};
    world.life = SignOfLife{"in other words", wire::VmReason::disk_locked};
    world.say(wire::VmGoal::unowned, 3, 1h);
    world.wait(2s);
    world.say(wire::VmGoal::run, 4, 1h);
    world.settle();
}

TEST_CASE("nfs: a VM waits for the lock without a start, and starts within 2 s of its end") {
    GuardWorld world;
    take_over(world, 30s);
    CHECK(world.preflight.lock_waits == world.lock_waits);
    for (int second = 0; second < 30; ++second) {
        world.wait(1s);
        REQUIRE(world.seen().state == wire::VmState::vetoed);
    }
    CHECK(world.seen().why.ends_with("about 30s after the node died"));
    world.wait(31s);
    CHECK(world.seen().why.ends_with("find the living host that has the image open"));
    CHECK_FALSE(world.was(VmAction::start));
    CHECK(world.reconciler.status(world.now()).failures.empty());
    CHECK(world.seen().reason == wire::VmReason::disk_locked);
    world.life.reset();
    world.clock += 2s;
    world.settle();
    CHECK(world.was(VmAction::start));
}

TEST_CASE("nfs: QEMU's own refusal names the remedy too") {
    GuardWorld world;
    world.holds = true;
    world.vetoes = wire::Vetoes::overridden;
    take_over(world, wire::LockWait::until_boot);
    world.reconciler.done({VmAction::start, web, ActionError{ActionError::Kind::locked, "lock"}},
                          world.now());
    world.settle();
    CHECK(world.seen().state == wire::VmState::vetoed);
    CHECK(world.seen().why.find("boot that node") != std::string::npos);
}

TEST_CASE("nfs: a mount with local locks is not tested") {
    GuardWorld world;
    take_over(world, wire::LockWait::none);
    CHECK(world.was(VmAction::start));
}

TEST_CASE("nfs: each reason fits a report") {
    for (const std::string& why : {lock_reason(59min, 0s), lock_reason(59min, 2h),
                                   lock_reason(wire::LockWait::until_boot, 1h)}) {
        CHECK(why.size() <= wire::guard_why_bytes_max);
        CHECK(why.starts_with("its disk is locked"));
    }
}

}  // namespace
}  // namespace inquest::vmguard::nfs_locks_test
