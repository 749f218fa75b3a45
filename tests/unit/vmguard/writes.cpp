// The kernel's evidence that a write may still land. tests/netns/test_late_writes.py has a real
// one.
#include "heartbeat/base/descriptor.hpp"
#include "vmguard/writes/drain.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/unsent_data.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sstream>
#include <sys/mman.h>
#include <unistd.h>

namespace inquest::writes::writes_test {

TEST_CASE("writes: only QEMU's write lock is taken from the kernel's table") {
    CHECK(locked_inode("3: OFDLCK ADVISORY  READ -1 00:05:412 100 101") == "00:05:412");
    CHECK(locked_inode("lock:\t1: OFDLCK ADVISORY  READ -1 fe:00:9 101 103") == "fe:00:9");
    for (const char* other : {"3: OFDLCK ADVISORY  READ -1 00:05:412 100 100",
                              "4: OFDLCK ADVISORY  READ -1 00:05:412 201 201",
                              "5: OFDLCK ADVISORY  WRITE -1 00:05:412 0 EOF",
                              "6: POSIX  ADVISORY  READ 77 00:05:412 100 101", "flags:\t02"}) {
        CAPTURE(other);
        CHECK(locked_inode(other).empty());
    }
}

TEST_CASE("writes: a file that the kernel keeps open without a descriptor is found") {
    std::string path = std::filesystem::temp_directory_path() / "inquest-writes-XXXXXX";
    Descriptor image(::mkstemp(path.data()));
    struct flock lock {};
    lock.l_type = F_RDLCK;
    lock.l_start = write_lock_byte;
    lock.l_len = 1;
    REQUIRE(::fcntl(image.get(), F_OFD_SETLK, &lock) == 0);
    const OpenDiskRecords records(path + ".records");
    REQUIRE(records.update("web", ::getpid()) == "");
    CHECK(records.vms() == std::vector<std::string>{"web"});
    OpenDisks recorded = records.read("web").value();
    std::erase_if(recorded, [&](const OpenDisk& disk) { return disk.path != path; });
    REQUIRE(recorded.size() == 1);
    // A living process that holds the lock is another VM on a shareable disk.
    CHECK(pending_writes(recorded, {}) == "");

    // A mapping keeps the open file, as an io_uring request does.
    void* const mapping = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, image.get(), 0);
    REQUIRE(mapping != MAP_FAILED);
    image.close();
    CHECK(pending_writes(recorded, {}) == "the kernel still has writes for " + path);
    ::munmap(mapping, 1);
    CHECK(pending_writes(recorded, {}) == "");

    std::filesystem::remove(path);
    CHECK(pending_writes(recorded, {}) == "");
    std::filesystem::remove_all(path + ".records");
}

TEST_CASE("writes: a closed connection counts while it has data for the disk's storage") {
    const auto sends = [](const domain::Source& source, const std::string& connection) {
        std::istringstream table(
            "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
            "timeout inode\n   0: 010200C0:D2F0 090200C0:" +
            connection + " 1 0000000000000000 20 4 30 10 -1\n");
        return has_unsent_data(table, source);
    };
    const domain::Source rbd{.kind = domain::Source::Kind::network, .protocol = "rbd"};
    const domain::Source nbd{.protocol = "nbd", .hosts = {"192.0.2.9:7741"}};
    CHECK(sends(rbd, "1A91 04 00001001:00000000 01:00000190 00000003     0        0 0"));
    CHECK_FALSE(sends(rbd, "1A91 04 00000001:00000000 01:00000190 00000003     0        0 0"));
    CHECK_FALSE(sends(rbd, "1A91 01 00001000:00000000 01:00000190 00000003     0        0 7710"));
    CHECK_FALSE(sends(rbd, "1E3D 04 00001001:00000000 01:00000190 00000003     0        0 0"));
    CHECK(sends(nbd, "1E3D 04 00001001:00000000 01:00000190 00000003     0        0 0"));
}

}  // namespace inquest::writes::writes_test
