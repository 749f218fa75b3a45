// What `inquest doctor` says of VMs that could not run on this node, or would be harmed.
#include "heartbeat/guests/host_findings.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"
#include "vmguard/domain/extra_disks.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::guests::findings_test {
namespace {

using namespace inquest::test;
using What = wire::VmFault::What;

VmsTold with_vms(int count) {
    VmsTold told;
    for (int number = 1; number <= count; ++number) told.accept(guarded(number));
    return told;
}

std::string said_of(const wire::Preflight& preflight, const VmsTold& told) {
    std::string text;
    for (const api::Check& finding : host_findings(preflight, told.told.state, id(1)))
        text += finding.what + "\n";
    return text;
}

TEST_CASE("a cause is named once, with those whom it concerns") {
    struct Row {
        const char* why;
        std::vector<wire::VmFault> faults;
        const char* said;
    };
    const auto without = [](int vm) { return wire::VmFault{What::no_network, "dmz", uuid(vm)}; };
    const Row rows[] = {
        {"all is well", {}, ""},
        {"one", {without(1)}, "vm1 cannot run here: libvirt has no network dmz on this node\n"},
        {"as many as are named",
         {without(1), without(2), without(3), without(4)},
         "vm1, vm2, vm3, vm4 cannot run here: libvirt has no network dmz on this node\n"},
        {"more",
         {without(1), without(2), without(3), without(4), without(5)},
         "vm1, vm2, vm3 and 2 more cannot run here: libvirt has no network dmz on this node\n"},
        {"two causes",
         {without(1), {What::no_link, "br0", uuid(1)}},
         "vm1 cannot run here: libvirt has no network dmz on this node\n"
         "vm1 cannot run here: this node has no bridge or interface br0\n"},
        {"unguarded meanwhile", {without(9)}, ""},
    };
    const VmsTold told = with_vms(5);
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(said_of({row.faults}, told) == row.said);
    }
}

TEST_CASE("what a VM lacks matters only where it may run, and a bad habit everywhere") {
    VmsTold told;
    VmSettings elsewhere = vm_settings();
    elsewhere.allowed = {id(2), id(3)};
    told.accept(guarded(1, elsewhere));
    CHECK(said_of({{{What::no_file, "/srv/vm1", uuid(1)}}}, told).empty());
    CHECK(said_of({{{What::stays_crashed, "on_crash=preserve", uuid(1)}}}, told)
              .starts_with("vm1: on_crash=preserve "));
}

TEST_CASE("storage that no cut covers is a finding only where a device cuts storage") {
    VmsTold told = with_vms(1);
    const domain::Disk disk = domain::extra_disk("-readconfig", domain::unknown_source());
    REQUIRE(is_beyond_cuts(disk));
    const wire::Preflight preflight{
        {{What::uncovered, extra_disk_warning(disk, {}).what, uuid(1), "any remedy"}}};
    told.told.state.devices.clear();
    CHECK(said_of(preflight, told).empty());
    told.told.state.devices.emplace_back().proves = FenceProof::storage;
    CHECK(said_of(preflight, told).starts_with("vm1: -readconfig may name storage"));
}

TEST_CASE("every fault has a sentence and a remedy") {
    const VmsTold told = with_vms(1);
    for (std::size_t i = 0; i < wire::vm_faults; ++i) {
        CAPTURE(i);
        // These two are states of a healthy node, which only placement reads.
        if (static_cast<What>(i) == What::backing_off ||
            static_cast<What>(i) == What::needs_restart)
            continue;
        const wire::Preflight preflight{{{static_cast<What>(i), "it", uuid(1), "mend it"}}};
        const auto findings = host_findings(preflight, told.told.state, id(1));
        REQUIRE(findings.size() == 1);
        CHECK(findings[0].what.starts_with("vm1"));
        // That one gets the remedy of the health list.
        CHECK(findings[0].remedy.empty() == (findings[0].code == "storage-uncovered"));
    }
}

}  // namespace
}  // namespace inquest::guests::findings_test
