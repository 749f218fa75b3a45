// A node reads the physical volumes of a logical volume that is not active there.
#include "vmguard/volume_groups.hpp"

#include <doctest/doctest.h>

#include <map>

namespace inquest::vmguard::volume_groups_test {
namespace {

using namespace std::chrono_literals;
using Outcome = domain::DiskRead::Outcome;

struct Node {
    Outcome read(const char* path = "/dev/san/vm-101-disk-0") {
        return groups.read(path, now).outcome;
    }

    std::string listing =
        "      /dev/sdz\n  pve /dev/sda3\n  san /dev/mapper/a\n  san /dev/mapper/b\n";
    std::map<std::string, Outcome> devices{{"/dev/mapper/a", Outcome::good},
                                           {"/dev/mapper/b", Outcome::good}};
    int listings = 0;
    Instant now = after(Instant(), 1h);
    VolumeGroups groups{
        [this] { return ++listings, listing; },
        [this](const std::string& path) {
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
    CHECK(listings == 1);
}

TEST_CASE_FIXTURE(Node, "volume groups: an active volume speaks for itself") {
    devices["/dev/san/vm-101-disk-0"] = Outcome::failed;
    CHECK(read() == Outcome::failed);
    CHECK(listings == 0);
}

TEST_CASE_FIXTURE(Node,
                  "volume groups: a failed listing keeps the last, and a lost device counts") {
    CHECK(read() == Outcome::good);
    listing.clear();
    now = after(now, 1min);
    CHECK(read() == Outcome::good);
    listing = "  san /dev/mapper/a\n  san [unknown]\n";
    now = after(now, 1min);
    CHECK(read() == Outcome::failed);
}

}  // namespace
}  // namespace inquest::vmguard::volume_groups_test
