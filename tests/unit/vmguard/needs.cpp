// What a domain needs of its node, and what libvirt would do with it past its guard.
#include "vmguard/libvirt/xml/needs.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::vmguard::needs_test {
namespace {

using Kind = Need::Kind;
using What = wire::VmFault::What;

std::string domain(const std::string& inside) {
    return "<domain type='kvm'><name>web</name>" + inside + "</domain>";
}

std::string with_device(const std::string& device) {
    return domain("<devices>" + device + "</devices>");
}

TEST_CASE("a domain's XML names what its node must have") {
    struct Row {
        const char* why;
        std::string xml;
        std::vector<Need> needs;
    };
    const Row rows[] = {
        {"nothing", domain(""), {}},
        {"no XML at all", "<domain", {}},
        {"a network of libvirt",
         with_device("<interface type='network'><source network='dmz'/></interface>"),
         {{Kind::network, "dmz"}}},
        {"a bridge of the host",
         with_device("<interface type='bridge'><source bridge='br0'/></interface>"),
         {{Kind::link, "br0"}}},
        {"two cards on one bridge",
         with_device("<interface type='bridge'><source bridge='br0'/></interface>"
                     "<interface type='bridge'><source bridge='br0'/></interface>"),
         {{Kind::link, "br0"}}},
        {"a card of the host",
         with_device("<interface type='direct'><source dev='eth1' mode='bridge'/></interface>"),
         {{Kind::link, "eth1"}}},
        {"a user's network needs nothing", with_device("<interface type='user'/>"), {}},
        {"an image on shared storage",
         with_device("<disk type='file'><source file='/srv/web.img'/></disk>"),
         {{Kind::disk, "/srv/web.img"}}},
        {"a device",
         with_device("<disk type='block'><source dev='/dev/san/web'/></disk>"),
         {{Kind::file, "/dev/san/web"}}},
        {"a volume of a pool",
         with_device("<disk type='volume'><source pool='san' volume='web'/></disk>"),
         {{Kind::volume, "san/web"}}},
        {"Ceph, with a secret by its uuid",
         with_device("<disk type='network'><auth username='vms'><secret type='ceph' uuid='u1'/>"
                     "</auth><source protocol='rbd' name='vms/web'/></disk>"),
         {{Kind::secret, "u1"}}},
        {"the same by its use, within the source",
         with_device("<disk type='network'><source protocol='rbd' name='vms/web'><auth>"
                     "<secret type='ceph' usage='client.vms'/></auth></source></disk>"),
         {{Kind::secret, "ceph/client.vms"}}},
        {"an empty drive", with_device("<disk type='file' device='cdrom'/>"), {}},
        {"firmware",
         domain("<os><loader type='pflash'>/usr/share/OVMF/OVMF_CODE.fd</loader></os>"),
         {{Kind::file, "/usr/share/OVMF/OVMF_CODE.fd"}}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(needs_of(row.xml).things == row.needs);
    }
}

TEST_CASE("only a processor that is named is compared with the host's") {
    struct Row {
        const char* why;
        std::string processor;
        bool is_compared;
    };
    const Row rows[] = {
        {"named", "<cpu mode='custom' check='partial'><model>EPYC</model></cpu>", true},
        {"named in the old way", "<cpu match='exact'><model>EPYC</model></cpu>", true},
        {"whatever the host has", "<cpu mode='host-passthrough' check='none'/>", false},
        {"the host's model", "<cpu mode='host-model'/>", false},
        {"libvirt is not to look", "<cpu mode='custom' check='none'><model>EPYC</model></cpu>",
         false},
        {"its cores only", "<cpu><topology sockets='1' cores='2' threads='1'/></cpu>", false},
        {"nothing is said", "", false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        const Machine machine =
            needs_of(domain("<os><type arch='x86_64' machine='pc-q35-7.2'>hvm</type></os>" +
                            row.processor))
                .machine;
        CHECK(machine.driver == "kvm");
        CHECK(machine.type == "pc-q35-7.2");
        CHECK(machine.processor.empty() == !row.is_compared);
    }
}

TEST_CASE("a processor that QEMU offers whole needs no comparison") {
    const std::string capabilities =
        "<domainCapabilities><cpu><mode name='host-model'><model>EPYC-Rome</model></mode>"
        "<mode name='custom'><model usable='yes'>qemu64</model><model usable='no'>EPYC</model>"
        "</mode></cpu></domainCapabilities>";
    struct Row {
        const char* why;
        std::string processor;
        bool is_offered;
    };
    const Row rows[] = {
        {"offered", "<cpu><model>qemu64</model></cpu>", true},
        {"in part", "<cpu><model>EPYC</model></cpu>", false},
        {"unknown to it", "<cpu><model>EPYC-Rome</model></cpu>", false},
        {"less than that", "<cpu><model>qemu64</model><feature policy='disable' name='svm'/></cpu>",
         true},
        {"and more than that",
         "<cpu><model>qemu64</model><feature policy='require' name='avx2'/></cpu>", false},
        {"more, in the short form", "<cpu><model>qemu64</model><feature name='avx2'/></cpu>",
         false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        CHECK(is_offered(row.processor, capabilities) == row.is_offered);
    }
}

TEST_CASE("what libvirt would do by itself is found where it has the domain") {
    struct Row {
        const char* why;
        std::string xml;
        std::vector<What> habits;
    };
    const Row rows[] = {
        {"nothing is said", domain(""), {}},
        {"what virt-install writes",
         domain("<on_poweroff>destroy</on_poweroff><on_reboot>restart</on_reboot>"
                "<on_crash>destroy</on_crash>"),
         {}},
        {"it dumps its memory, and ends", domain("<on_crash>coredump-destroy</on_crash>"), {}},
        {"no shutdown ends it",
         domain("<on_poweroff>restart</on_poweroff>"),
         {What::outlives_shutdown}},
        {"a reboot ends it", domain("<on_reboot>destroy</on_reboot>"), {What::ends_with_reboot}},
        {"both restart it", domain("<on_crash>restart</on_crash>"), {What::restarts_uncounted}},
        {"it is kept", domain("<on_crash>preserve</on_crash>"), {What::stays_crashed}},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Examined vm{.definition = row.xml, .is_defined = true};
        const auto found = habits_of(vm);
        CHECK(std::equal(found.begin(), found.end(), row.habits.begin(), row.habits.end(),
                         [](const wire::VmFault& fault, What what) { return fault.what == what; }));
        vm.is_defined = false;
        CHECK(habits_of(vm).empty());
    }
    const Examined starts{.definition = domain(""), .is_defined = true, .autostart = true};
    REQUIRE(habits_of(starts).size() == 1);
    CHECK(habits_of(starts).front().what == What::starts_itself);
}

}  // namespace
}  // namespace inquest::vmguard::needs_test
