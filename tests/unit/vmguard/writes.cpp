// The kernel's evidence that a write may still land. The lab test_late_writes.py has a real
// one.
#include "heartbeat/base/descriptor.hpp"
#include "vmguard/writes/drain.hpp"
#include "vmguard/writes/image_locks.hpp"
#include "vmguard/writes/send_queues.hpp"
#include "vmguard/writes/smb_handles.hpp"
#include "vmguard/writes/unsent_data.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <sstream>
#include <sys/mman.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace inquest::writes::writes_test {

TEST_CASE("writes: only QEMU's write lock is taken from the kernel's table") {
    CHECK(locked_inode("3: OFDLCK ADVISORY  READ -1 00:05:412 100 101") == "00:05:412");
    CHECK(locked_inode("lock:\t1: OFDLCK ADVISORY  READ -1 fe:00:9 101 103") == "fe:00:9");
    // As Linux 6.1 prints QEMU's lock on NFS 3.
    CHECK(locked_inode("12: POSIX  ADVISORY  READ 302 00:1d:31 100 101") == "00:1d:31");
    for (const char* other : {"3: OFDLCK ADVISORY  READ -1 00:05:412 100 100",
                              "4: OFDLCK ADVISORY  READ -1 00:05:412 201 201",
                              "5: OFDLCK ADVISORY  WRITE -1 00:05:412 0 EOF",
                              "6: POSIX  ADVISORY  READ 77 00:05:412 0 EOF", "flags:\t02"}) {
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
    REQUIRE_FALSE(records.update("web", ::getpid()));
    CHECK(records.vms() == std::vector<std::string>{"web"});
    OpenDisks recorded = records.read("web").value();
    std::erase_if(recorded, [&](const OpenDisk& disk) { return disk.path != path; });
    REQUIRE(recorded.size() == 1);
    // A living process that holds the lock is another VM on a shareable disk.
    CHECK_FALSE(pending_writes(recorded, {}));

    // A mapping keeps the open file, as an io_uring request does.
    void* const mapping = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, image.get(), 0);
    REQUIRE(mapping != MAP_FAILED);
    image.close();
    CHECK(pending_writes(recorded, {}) == domain::kernel_has_writes(path));
    // The guard has never seen that QEMU, and the definition does not name the device.
    const domain::Disk unnamed{.source = {.kind = domain::Source::Kind::block}};
    CHECK(pending_writes({}, {unnamed}).value().message.ends_with("which may be this VM's"));
    CHECK_FALSE(pending_writes({{"/dev/null", "00:00:0"}}, {unnamed}));
    ::munmap(mapping, 1);
    CHECK_FALSE(pending_writes(recorded, {}));

    std::filesystem::remove(path);
    CHECK_FALSE(pending_writes(recorded, {}));
    std::filesystem::remove_all(path + ".records");
}

TEST_CASE("writes: a closed connection counts while it has data for the disk's storage") {
    const auto sends = [](const domain::Source& source, const std::string& connection) {
        std::istringstream table(
            "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
            "timeout inode\n   0: 010200C0:D2F0 090200C0:" +
            connection + " 0000000000000000 20 4 30 10 -1\n");
        return has_unsent_data(table, source);
    };
    const domain::Source rbd{.kind = domain::Source::Kind::network, .protocol = "rbd"};
    const domain::Source nbd{.protocol = "nbd", .hosts = {"192.0.2.9:7741"}};
    CHECK(sends(rbd, "1A91 04 00001001:00000000 01:00000190 00000003     0        0 0 2"));
    CHECK_FALSE(sends(rbd, "1A91 04 00000001:00000000 01:00000190 00000003     0        0 0 2"));
    CHECK_FALSE(sends(rbd, "1A91 01 00001000:00000000 01:00000190 00000003     0        0 7710 2"));
    CHECK_FALSE(sends(rbd, "1E3D 04 00001001:00000000 01:00000190 00000003     0        0 0 2"));
    CHECK(sends(nbd, "1E3D 04 00001001:00000000 01:00000190 00000003     0        0 0 2"));
    // The kernel's Ceph client has closed the first for good. The timer of the second is firing.
    CHECK_FALSE(sends(rbd, "1A91 04 00001E75:00000000 00:00000000 00000006     0        0 0 1"));
    CHECK(sends(rbd, "1A91 04 00001E75:00000000 00:00000000 00000006     0        0 0 2"));
    const domain::Source gluster{.protocol = "gluster", .hosts = {"192.0.2.9:24007"}};
    CHECK(sends(gluster, "C001 04 00001001:00000000 01:00000190 00000003     0        0 0 2"));
    CHECK_FALSE(sends(nbd, "C001 04 00001001:00000000 01:00000190 00000003     0        0 0 2"));
}

TEST_CASE("writes: a connection is reset only if it is closed and has no packet on its way") {
    using namespace std::chrono_literals;
    Sending sending{.is_closed = true,
                    .is_retransmitting = true,
                    .has_local_packets = false,
                    .since_last_try = 4s,
                    .until_next_try = 2s};
    REQUIRE(is_abandoned(sending));
    SUBCASE("a process has it") { sending.is_closed = false; }
    SUBCASE("its peer answers, with a full window") { sending.is_retransmitting = false; }
    SUBCASE("the card holds a packet") { sending.has_local_packets = true; }
    SUBCASE("a router may hold one") { sending.since_last_try = 3s; }
    SUBCASE("the next one is about to leave") { sending.until_next_try = 900ms; }
    CHECK_FALSE(is_abandoned(sending));
}

TEST_CASE("writes: a closed connection of the kernel's own is reset, since it never ends") {
    Sending sending{.is_closed = true,
                    .has_timer = false,
                    .has_local_packets = false,
                    .since_last_try = std::chrono::seconds(4)};
    CHECK(is_abandoned(sending));
    sending.has_local_packets = true;
    CHECK_FALSE(is_abandoned(sending));
}

TEST_CASE("writes: no connection is reset on a kernel that might list it for ever") {
    for (const char* release : {"6.11.0-1-pve", "6.12.38+deb13-amd64", "7.0.0"})
        CHECK(can_reset_closed_sockets(release));
    for (const char* release : {"6.8.12-4-pve", "6.1.0-28-amd64", "5.15.0", ""})
        CHECK_FALSE(can_reset_closed_sockets(release));
}

TEST_CASE("writes: an SMB handle counts when it is open for writing and its process is gone") {
    const auto counts = [](const std::string& handle) {
        std::istringstream table(
            "# Version:1\n# Format:\n# <tree id> <ses id> <persistent fid> <flags> <count> <pid> "
            "<uid> <filename>\n" +
            handle + "\n");
        return has_orphaned_handle(table, "web 1.img");
    };
    const std::string gone = "4194305", living = std::to_string(::getpid());
    CHECK(counts("0x5 0x1c04 0x2f1 0xc002 2 " + gone + " 0 web 1.img"));
    CHECK(counts("0x5 0x2f1 0xc002 2 " + gone + " 0 web 1.img"));
    CHECK(counts("0x5 0x1c04 0x2f1 0xc002 2 " + gone + " 0 web 1.img RHW"));
    CHECK_FALSE(counts("0x5 0x1c04 0x2f1 0xc002 2 " + living + " 0 web 1.img"));
    CHECK_FALSE(counts("0x5 0x1c04 0x2f1 0x8000 1 " + gone + " 0 web 1.img"));
    CHECK_FALSE(counts("0x5 0x1c04 0x2f1 0xc002 2 " + gone + " 0 web 1.img.old"));
}

TEST_CASE("writes: an open connection counts until the bytes queued before are acknowledged") {
    using namespace std::chrono_literals;
    const Descriptor listener(::socket(AF_INET, SOCK_STREAM, 0));
    const Descriptor client(::socket(AF_INET, SOCK_STREAM, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* const named = reinterpret_cast<sockaddr*>(&address);
    socklen_t length = sizeof address;
    REQUIRE(::bind(listener.get(), named, length) == 0);
    REQUIRE(::listen(listener.get(), 1) == 0);
    REQUIRE(::getsockname(listener.get(), named, &length) == 0);
    REQUIRE(::connect(client.get(), named, length) == 0);
    const Descriptor server(::accept(listener.get(), nullptr, nullptr));
    const Ports port{ntohs(address.sin_port), ntohs(address.sin_port)};
    CHECK_FALSE(await_acknowledgements(port, 0ms));

    std::string block(64 * 1024, 'x');
    const auto fill = [&] {
        while (::send(client.get(), block.data(), block.size(), MSG_DONTWAIT) > 0) continue;
    };
    fill();
    CHECK(await_acknowledgements(port, 20ms)
              .value()
              .message.ends_with("has not acknowledged all data"));
    // Other VMs keep the connection busy, so its queue is never empty.
    const std::jthread traffic([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            ::recv(server.get(), block.data(), block.size(), MSG_DONTWAIT);
            fill();
        }
    });
    CHECK_FALSE(await_acknowledgements(port, 30s));
}

}  // namespace inquest::writes::writes_test
