// A node reads the physical volumes of a logical volume that is not active there.
#include "vmguard/volume_groups.hpp"

#include <doctest/doctest.h>

#include <map>

namespace inquest::vmguard::volume_groups_test {
namespace {

using Outcome = domain::DiskRead::Outcome;

struct Node {
    Node() {
        groups.update_from(
            "      /dev/sdz\n  pve /dev/sda3\n  san /dev/mapper/a\n  san /dev/mapper/b\n");
    }
    Outcome read(const char* path = "/dev/san/vm-101-disk-0") { return groups.read(path).outcome; }

    std::map<std::string, Outcome> devices{{"/dev/mapper/a", Outcome::good},
                                           {"/dev/mapper/b", Outcome::good}};
    std::pair<std::string, std::uint64_t> bad_block;
    VolumeGroups groups{[this](const std::string& path, std::uint64_t offset) {
        if (std::pair(path, offset) == bad_block) return domain::DiskRead{Outcome::failed};
        return domain::DiskRead{devices.contains(path) ? devices.at(path) : Outcome::missing};
    }};
};

TEST_CASE_FIXTURE(Node, "volume groups: an inactive volume is readable if all its devices are") {
    CHECK(read() == Outcome::good);
    CHECK(read("/dev/other/vm-101-disk-0") == Outcome::missing);
    CHECK(read("/srv/san/vm-101-disk-0") == Outcome::missing);
    devices["/dev/mapper/b"] = Outcome::failed;
    CHECK(read() == Outcome::failed);
    devices["/dev/mapper/b"] = Outcome::untested;
    CHECK(read() == Outcome::untested);
}

TEST_CASE_FIXTURE(Node, "volume groups: an error in one volume shows where it is inactive too") {
    groups.update_from(
        "  san /dev/mapper/a 1048576 4194304 0       0 vm-100-disk-0\n"
        "  san /dev/mapper/a 1048576 4194304 2       0 vm-101-disk-0\n"
        "  san /dev/mapper/a 1048576 4194304 5 4194304 vm-101-disk-0\n"
        "  san /dev/mapper/b 1048576 4194304 0       0\n");
    CHECK(read() == Outcome::good);
    bad_block = {"/dev/mapper/a", 9 << 20};
    CHECK(read() == Outcome::failed);
    CHECK(read("/dev/san/vm-100-disk-0") == Outcome::good);
}

TEST_CASE_FIXTURE(Node, "volume groups: an active volume speaks for itself") {
    devices["/dev/san/vm-101-disk-0"] = Outcome::failed;
    CHECK(read() == Outcome::failed);
}

TEST_CASE_FIXTURE(Node, "volume groups: a group or a device that is lost counts as a failure") {
    groups.update_from("  pve /dev/sda3\n");
    CHECK(read() == Outcome::good);
    SUBCASE("the group") { devices.clear(); }
    SUBCASE("one device") { groups.update_from("  san /dev/mapper/a\n  san [unknown]\n"); }
    CHECK(read() == Outcome::failed);
}

}  // namespace
}  // namespace inquest::vmguard::volume_groups_test
