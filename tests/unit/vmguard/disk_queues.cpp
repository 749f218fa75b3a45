// Whether a guest waits for a disk. The replies are those of QEMU 7.2, cut to the fields in use.
#include "vmguard/qemu/disk_queues.hpp"

#include "vmguard/proxmox/container.hpp"
#include "vmguard/proxmox/qmp_message.hpp"

#include <doctest/doctest.h>

namespace inquest::qemu::disk_queues_test {
namespace {

struct Device {
    std::string name = "virtio-blk";
    int busy_queue = 2;
    int ends_in_pause = 0;
    std::string vhost = "false";
};

bool waits(const Device& device) {
    int ended = 7;
    const auto monitor = [&](const std::string& command, const std::string& arguments) {
        if (command == "x-query-virtio")
            return R"({"return":[{"path":"/a","name":")" + device.name + R"("}]})";
        if (command == "x-query-virtio-status")
            return R"({"return":{"started":true,"num-vqs":3,"vhost-started":)" + device.vhost +
                   "}}";
        const int open = arguments.ends_with(std::to_string(device.busy_queue) + "}") ? 1 : 0;
        return R"({"return":{"inuse":)" + std::to_string(open) + R"(,"used-idx":)" +
               std::to_string(ended) + "}}";
    };
    return awaits_disk(monitor, [&] { ended += device.ends_in_pause; });
}

}  // namespace

TEST_CASE("disk queues: a guest waits if a disk's queue holds a request and ends none") {
    CHECK(waits({}));
    CHECK(waits({.name = "virtio-scsi"}));
    CHECK_FALSE(waits({.ends_in_pause = 1}));
    CHECK_FALSE(waits({.name = "virtio-scsi", .busy_queue = 1}));
    CHECK_FALSE(waits({.name = "virtio-balloon"}));
    CHECK_FALSE(waits({.vhost = "true"}));
}

TEST_CASE("disk queues: a QEMU that lacks the commands shows no wait") {
    for (const char* reply : {"", R"({"error":{"class":"CommandNotFound"}})", R"({"return":[1]})"})
        CHECK_FALSE(awaits_disk([&](const auto&, const auto&) { return reply; }, [] {}));
}

TEST_CASE("disk queues: only a disk on an emulated controller hides its requests") {
    const auto hides = [](const std::string& type, const std::string& bus) {
        return hides_requests([&](const std::string& command, const std::string& arguments) {
            if (command == "query-blockstats")
                return std::string(R"({"return":[{},{"qdev":"a"}]})");
            CHECK(arguments.starts_with(R"({"path":"/machine/peripheral/a")"));
            return R"({"return":")" + (arguments.ends_with(R"("type"})") ? type : bus) + R"("})";
        });
    };
    CHECK(hides("ide-hd", "/machine/unattached/device[17]/ide.1"));
    CHECK(hides("scsi-hd", "/machine/peripheral/lsi/lsi.0"));
    CHECK_FALSE(hides("scsi-hd", "/machine/peripheral/s/virtio-backend/s.0"));
    CHECK_FALSE(hides("virtio-blk-device", "/machine/peripheral/v/virtio-bus"));
    CHECK_FALSE(hides("ide-cd", "/machine/unattached/device[17]/ide.1"));
    CHECK_FALSE(hides("cfi.pflash01", "/machine/unattached/sysbus"));
    CHECK(hides_requests([](const auto&, const auto&) { return ""; }));
}

TEST_CASE("disk queues: a drain is an empty transaction that QEMU has confirmed") {
    CHECK(drain_disks([](const std::string& command, const std::string& arguments) {
        return command + arguments == R"(transaction{"actions":[]})" ? R"({"return":{}})" : "";
    }));
    CHECK_FALSE(drain_disks([](const auto&, const auto&) { return ""; }));
}

TEST_CASE("disk queues: the late answer to another command does not confirm a pause") {
    using Kind = proxmox::QmpMessage::Kind;
    const char* late = R"({"return":{},"id":"inquest-screendump"})";
    CHECK(proxmox::parse_qmp(late, "inquest-screendump").kind == Kind::result);
    CHECK(proxmox::parse_qmp(late, "inquest-stop").kind == Kind::other);
}

TEST_CASE("disk queues: the counters of a VM and of a container on Proxmox VE") {
    const auto counts =
        proxmox::parse_qmp(
            R"({"id":"inquest","return":[{"device":"","qdev":"scsi0","stats":)"
            R"({"wr_operations":5,"failed_wr_operations":9,"flush_operations":2}}]})")
            .write_counts;
    CHECK(counts.at("scsi0").writes == 5);
    CHECK(counts.at("scsi0").flushes == 2);
    CHECK(proxmox::stalled_microseconds_in("some avg10=0.10 total=42\nfull total=7\n") == 42);
    CHECK(proxmox::stalled_microseconds_in("") == 0);
}

}  // namespace inquest::qemu::disk_queues_test
