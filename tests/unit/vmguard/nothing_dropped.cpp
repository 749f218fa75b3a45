// A damaged file or an overflow never reads as "none".
#include "vmguard/domain/guarded_lists.hpp"
#include "vmguard/rules/overflow.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace inquest::vmguard::nothing_dropped_test {
namespace {

const std::string uuid = "11111111-2222-3333-4444-000000000001";
const std::string vms = uuid + "\n";
const std::string disks = uuid + " 1311768467294899695 written web\n";

std::string with_digit_changed(std::string text, std::size_t place) {
    text.at(place) = text.at(place) == '7' ? '8' : '7';
    return text;
}

}  // namespace

TEST_CASE("the hook's lists: any damage is noticed") {
    using domain::is_intact;
    const std::string sums = domain::checksums_of(vms, disks);
    CHECK(is_intact({vms, disks, sums}));
    CHECK(is_intact({"", "", domain::checksums_of("", "")}));
    CHECK_FALSE(is_intact({"", disks, sums}));
    CHECK_FALSE(is_intact({vms, "", sums}));
    CHECK_FALSE(is_intact({"", "", sums}));
    CHECK_FALSE(is_intact({with_digit_changed(vms, 3), disks, sums}));
    CHECK_FALSE(is_intact({vms, with_digit_changed(disks, 40), sums}));
    CHECK_FALSE(is_intact({std::nullopt, "", ""}));
    // inquestd has died between the two lists.
    CHECK(is_intact({vms, "", domain::checksums_of("", "") + sums}));
}

TEST_CASE("the hook's lists: those of earlier releases are checked against each other") {
    using domain::is_intact;
    CHECK(is_intact({"", "", ""}));
    CHECK(is_intact({vms, "", ""}));
    CHECK(is_intact({vms, disks, ""}));
    CHECK_FALSE(is_intact({"", disks, ""}));
    CHECK_FALSE(is_intact({with_digit_changed(vms, 3), disks, ""}));
    CHECK_FALSE(is_intact({vms.substr(0, 20), "", ""}));
    CHECK_FALSE(is_intact({vms, disks.substr(0, 45), ""}));
}

TEST_CASE("findings that do not fit the line to inquestd are counted") {
    std::vector<wire::VmFault> faults(wire::reported_faults_max + 9);
    bound_faults(faults);
    REQUIRE(faults.size() == wire::reported_faults_max);
    CHECK(faults.back().about.starts_with("10 more findings"));
}

TEST_CASE("many remarks of one kind hide no other kind") {
    using What = wire::VmRemark::What;
    std::vector<wire::VmRemark> remarks(wire::vm_remarks_max, {.what = What::stray_edit});
    remarks.push_back({.what = What::cached});
    bound_remarks(remarks);
    CHECK(remarks.size() == wire::vm_remarks_max);
    CHECK(std::count(remarks.begin(), remarks.end(), wire::VmRemark{.what = What::cached}) == 1);
}

}  // namespace inquest::vmguard::nothing_dropped_test
