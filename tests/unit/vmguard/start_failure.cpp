#include "vmguard/libvirt/xml/start_failure.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::start_failure_test {

TEST_CASE("start failures: the cause stands behind QEMU's warnings") {
    const std::string qemu = "2026-12-24T10:00:00.000000Z qemu-system-x86_64: ";
    std::string message = "internal error: process exited while connecting to monitor: bit 4]\n";
    for (int i = 0; i < 8; ++i)
        message += qemu + "warning: TCG doesn't support requested feature\n";
    CHECK_FALSE(says_locked(message));
    message += qemu + "-device {\"driver\":\"virtio-blk-pci\"}: Failed to get \"write\" lock\n" +
               "Is another process using the image [/srv/web]?";
    CHECK(says_locked(message));
    CHECK(cause_in(message, 120) ==
          "Failed to get \"write\" lock; Is another process using the image [/srv/web]?");
    CHECK(cause_in(message, 20) == "...image [/srv/web]?");
}

TEST_CASE("start failures: libvirt's own sentences stay whole") {
    for (const char* said : {"Network not found: no network with matching name 'dmz'",
                             "Cannot check QEMU binary /usr/bin/qemu-system-arm: No such file"})
        CHECK(cause_in(said, 120) == said);
}

}  // namespace inquest::vmguard::start_failure_test
