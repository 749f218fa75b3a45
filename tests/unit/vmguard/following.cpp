// The guard's rules for a VM that changes: snapshots, pivots and edits.
#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/vmguard/following_host.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::following_test {
namespace {

TEST_CASE("following: a VM that nothing changes keeps its definition, and learns its disks") {
    const Host host;
    CHECK(host.state() == wire::VmState::running);
    CHECK(host.agreed == as_guarded(base));
    CHECK(host.duty.disks.size() == 1);
    CHECK(host.marks == 0);
}

TEST_CASE("following: the extra disks of a VM that 0.4 has guarded are agreed without a drift") {
    Host host;
    SUBCASE("in libvirt's XML") {
        host.agreed = host.seen.live = host.seen.defined =
            as_guarded(vm(disk("/srv/base") + "<filesystem><source dir='/srv/a'/></filesystem>"));
    }
    SUBCASE("beside the definition, as on Proxmox VE") {
        host.seen.extra_disks = {domain::extra_disk("-readconfig", domain::unknown_source())};
    }
    const std::string before = host.agreed;
    host.pass(1s);
    CHECK(host.duty.disks.size() == 2);
    CHECK(std::ranges::any_of(host.duty.disks, domain::is_uncovered));
    CHECK(host.agreed == before);
    CHECK(host.marks == 0);
    CHECK(host.state() == wire::VmState::running);
}

TEST_CASE("following: only a running VM shows that an extra disk is gone") {
    Host host;
    host.end();
    host.become(Goal::stop);
    host.duty.disks = domain::with_extra(host.duty.disks,
                                         domain::extra_entries({domain::Disk{}}, identity_of), 2);
    host.pass(1s);
    CHECK(host.duty.disks.size() == 2);
    host.become(Goal::run);
    CHECK(host.duty.disks.size() == 1);
}

TEST_CASE("following: an extra disk whose storage fails keeps its entry, and a new one gets none") {
    const auto pmem = [](const std::string& path) {
        return "<memory model='nvdimm'><source><path>" + path + "</path></source></memory>";
    };
    Host host;
    host.agreed = host.seen.live = host.seen.defined =
        as_guarded(vm(disk("/srv/base") + pmem("/srv/a")));
    host.pass(1s);
    REQUIRE(host.duty.disks.size() == 2);
    host.failing = "/srv/a";
    bool is_new = false, restarts = false;
    SUBCASE("known") {}
    SUBCASE("known to the last guard") { restarts = true; }
    SUBCASE("new") { is_new = true; }
    SUBCASE("attached while no guard ran") { is_new = restarts = true; }
    if (restarts) host.guard = Reconciler(libvirt_xml(), {}, 1s, host.records);
    if (is_new) {
        host.failing = "/srv/b";
        host.seen.live = as_guarded(vm(disk("/srv/base") + pmem("/srv/a") + pmem("/srv/b")));
    }
    host.pass(identity_lasts + 1s);
    CHECK(host.duty.disks.size() == (is_new ? 3U : 2U));
    CHECK(std::ranges::any_of(host.duty.disks, domain::is_uncovered) == is_new);
}

TEST_CASE(
    "following: a new guard keeps the extra disks that a file has lost, until the next start") {
    const std::vector<domain::Disk> none;
    const auto ledger = domain::extra_entries({domain::Disk{}}, identity_of);
    ExtraStorage storage;
    Identities identities;
    const auto kept = [&](int pid, bool shows_only_file) {
        const ListedVm listed{.run_state = RunState::running, .live = base, .pid = pid};
        const ExtraStorage::Seen seen{listed, none, none, ledger, shows_only_file};
        storage.follow(seen);
        return storage.entries(seen, identities, {}, {}).size();
    };
    SUBCASE("on Proxmox VE") {
        for (const int pid : {7, 0, 7}) CHECK(kept(pid, true) == 1);
        CHECK(kept(8, true) == 0);
    }
    SUBCASE("libvirt shows the running VM") { CHECK(kept(7, false) == 0); }
}

TEST_CASE("following: a snapshot is marked first, and agreed on when others reach it") {
    Host host;
    host.seen.live = overlay;
    SUBCASE("of a disk that libvirt's definition has") { host.seen.defined = overlay; }
    SUBCASE("of a transient domain") { host.seen.defined.clear(); }
    host.pass(100ms);
    CHECK(host.duty.drift == Drift::changing);
    host.pass(1s);
    CHECK(host.duty.drift == Drift::none);
    CHECK(domain::disks_of(host.agreed) == domain::disks_of(overlay));
}

TEST_CASE("following: a disk on a file system with two mounts is reached under either name") {
    Host host;
    host.seen.live = host.seen.defined = vm(disk("/vms/top"));
    SUBCASE("an older release names it after the first") { host.known_to_peers = "nfs:/iso#1"; }
    SUBCASE("the peers have only its own mount") { host.known_to_peers = "nfs:/vms#1"; }
    host.questions_of_peers = {{"file /vms/top", digest_of(host.known_to_peers)}};
    host.pass(reach_patience - 1s);
    CHECK(host.duty.drift == Drift::none);
    CHECK(first_disk(host.agreed) == "/vms/top");
    CHECK(host.guard.status(host.now()).disk_report.reached.size() == 1);
}

TEST_CASE("following: a VM is neither released nor started before the ledger has the mark") {
    Host host;
    host.commits = false;
    host.seen.defined = overlay;
    host.end();
    host.pass(20s);
    CHECK(host.seen.run_state == RunState::off);
    host.become(Goal::stop);
    CHECK(host.state() == wire::VmState::stopping);
    host.commits = true;
    host.pass(2s);
    CHECK(host.state() == wire::VmState::gone);
    CHECK(first_disk(host.agreed) == "/srv/top");
}

TEST_CASE("following: a disk that only this node reaches is never agreed on") {
    Host host;
    host.seen.live = vm(disk("/local/new"));
    host.pass(reach_patience + 1s);
    CHECK(host.duty.drift == Drift::unreachable);
    CHECK(first_disk(host.agreed) == "/srv/base");
    SUBCASE("this node starts from it after a reboot") {
        host.reboot();
        host.become(Goal::unowned);
        host.become(Goal::run);
        CHECK(first_disk(host.seen.live) == "/local/new");
    }
    SUBCASE("a person decides for the agreed disk") {
        host.reboot();
        host.duty.drift = Drift::none;
        host.become(Goal::run);
        CHECK(first_disk(host.seen.live) == "/srv/base");
    }
    SUBCASE("a node that has lost its record waits for that person") {
        host.records.clear();
        host.reboot();
        host.become(Goal::run);
        CHECK(host.state() == wire::VmState::failed);
        host.duty.drift = Drift::none;
        host.pass(1s);
        CHECK(host.state() == wire::VmState::running);
    }
}

TEST_CASE("following: a block job keeps the mark for as long as it may pivot") {
    Host host;
    host.seen.live = copying;
    host.seen.defined = vm(disk("/srv/base"), 32);
    host.pass(1s);
    CHECK(host.duty.drift == Drift::changing);
    SUBCASE("it is aborted") {
        host.seen.live = base;
        host.pass(1s);
        CHECK(host.duty.drift == Drift::none);
        CHECK(size_of(host.agreed).memory_mib == 32);
    }
    SUBCASE("the node dies right after the pivot") {
        host.seen.defined = vm(disk("/srv/new"));
        host.reboot();
        host.become(Goal::run);
        CHECK(first_disk(host.seen.live) == "/srv/new");
        CHECK(first_disk(host.agreed) == "/srv/new");
    }
    SUBCASE("a transient domain ends, and leaves no note of a pivot") {
        host.seen.defined.clear();
        host.pass(1s);
        host.end();
        host.pass(1s);
        CHECK(host.seen.run_state == RunState::off);
        CHECK(host.duty.drift == Drift::changing);
    }
}

TEST_CASE("following: an edit counts at once, and its disks when the VM is off") {
    Host host;
    host.seen.defined = vm(disk("/srv/copy") + disk("/srv/data", "", "vdb"), 32);
    host.pass(1s);
    CHECK(size_of(host.agreed).memory_mib == 32);
    CHECK(domain::disks_of(host.agreed) == domain::disks_of(base));
    host.become(Goal::stop);
    CHECK(domain::disks_of(host.agreed) == domain::disks_of(host.seen.defined));
}

TEST_CASE("following: an old file that is defined again does not lead below a snapshot") {
    Host host;
    host.seen.live = host.seen.defined = overlay;
    host.pass(1s);
    host.seen.defined = base;
    host.pass(1s);
    host.end();
    host.pass(1s);
    CHECK(first_disk(host.seen.live) == "/srv/top");
}

TEST_CASE("following: a node that comes back with an old definition proposes nothing") {
    Host host;
    host.reboot();
    host.agreed = as_guarded(overlay);
    host.become(Goal::foreign);
    SUBCASE("as it was") { CHECK_FALSE(host.remarks(Remark::stray_edit)); }
    SUBCASE("edited there") {
        host.seen.defined = vm(disk("/srv/base"), 32);
        host.pass(1s);
        CHECK(host.remarks(Remark::stray_edit));
        const auto enrollment =
            host.guard.enrollment({.name = "web", .definition = host.seen.defined}, {});
        CHECK(first_disk(enrollment.value().candidate.definition) == "/srv/top");
        CHECK(enrollment->candidate.memory_mib == 32);
    }
    const bool was_edited = host.remarks(Remark::stray_edit);
    host.become(Goal::run);
    CHECK(host.agreed == as_guarded(overlay));
    CHECK(first_disk(host.seen.live) == "/srv/top");
    CHECK(host.started.backs_up_replaced == was_edited);
}

std::string offered_disk(const Host& host) {
    const auto offer = host.guard.enrollment({.name = "web", .definition = host.seen.defined}, {});
    return first_disk(offer.value().candidate.definition);
}

TEST_CASE("following: disks that the VM has left behind are neither reported nor adopted") {
    Host host;
    host.commits = false;
    SUBCASE("the node has failed before its guard saw the snapshot") {
        host.seen.defined = overlay;
    }
    SUBCASE("the node was cut off") {
        host.seen.live = host.seen.defined = overlay;
        host.pass(1s);
    }
    SUBCASE("they were defined on another node, as for a recovery") {
        host.end();
        host.become(Goal::foreign);
        host.seen.defined = overlay;
        host.pass(1s);
        CHECK(host.remarks(Remark::stray_edit));
        CHECK(offered_disk(host) == "/srv/top");
    }
    host.reboot();
    host.become(Goal::foreign);
    host.become(Goal::unowned);
    CHECK(host.guard.status(host.now()).disk_report.remarks.empty());
    CHECK(offered_disk(host) == "/srv/base");
    host.become(Goal::run);
    CHECK(first_disk(host.seen.live) == "/srv/base");
    CHECK(host.started.backs_up_replaced);
}

TEST_CASE("following: a stray edit offers only what was edited, and only until it is adopted") {
    Host host;
    host.records.clear();
    host.reboot();
    host.seen.defined.clear();
    host.become(Goal::foreign);
    host.seen.defined = vm(disk("/srv/base"), 32);
    host.pass(1s);
    host.agreed = as_guarded(overlay);
    host.pass(1s);
    CHECK(host.remarks(Remark::stray_edit));
    CHECK(offered_disk(host) == "/srv/top");
    const auto offer = host.guard.enrollment({.name = "web", .definition = host.seen.defined}, {});
    host.agreed = as_guarded(offer.value().candidate.definition);
    host.pass(1s);
    CHECK_FALSE(host.remarks(Remark::stray_edit));
}

TEST_CASE("following: an edit of a stopped VM counts unless another node has run it since") {
    Host host;
    host.become(Goal::stop);
    host.become(Goal::unowned);
    host.seen.defined = overlay;
    host.pass(1s);
    CHECK(host.remarks(Remark::edited));
    std::string expected = "/srv/top";
    SUBCASE("it starts here next") {}
    SUBCASE("it ran elsewhere while this node was away") {
        ++host.duty.epoch;
        expected = "/srv/base";
    }
    host.become(Goal::run);
    CHECK(first_disk(host.seen.live) == expected);
    CHECK(first_disk(host.agreed) == expected);
}

TEST_CASE("following: a second writer is reported, and keeps the VM from starting") {
    Host host;
    host.other.run_state = RunState::running;
    host.other.live = base;
    host.pass(2s);
    CHECK(host.remarks(Remark::second_writer));
    host.end();
    host.pass(1s);
    CHECK(host.state() == wire::VmState::vetoed);
}

TEST_CASE("following: a card that only the running domain has is reported") {
    Host host;
    host.seen.live =
        vm(disk("/srv/base") + "<interface><mac address='52:54:00:00:00:09'/></interface>");
    host.pass(1s);
    CHECK(host.remarks(Remark::live_only));
    CHECK(host.agreed == as_guarded(base));
}

TEST_CASE("following: a start refuses a local file in the place of the agreed disk") {
    Host host;
    SUBCASE("as agreed") {}
    SUBCASE("with an edit that is not agreed on yet") {
        host.commits = false;
        host.seen.defined = vm(disk("/srv/base"), 32);
    }
    host.end();
    host.pass(1s);
    CHECK_FALSE(wrong_disk(host.started, identity_of));
    const auto unmounted = [](const domain::Source&) { return identity_of({.path = "/local"}); };
    CHECK(wrong_disk(host.started, unmounted)
              .value()
              .message.starts_with("file /srv/base is another disk"));
}

TEST_CASE("offer: a guarded VM is not given a file that this node does not find") {
    const auto nothing = [](const domain::Source&) { return domain::Identity{}; };
    Enrollment enrollment{.candidate = {.name = "web", .definition = base},
                          .agreed_definition = base};
    CHECK(assess_enrollment(libvirt_xml(), enrollment, 0, nothing).problems.empty());
    enrollment.candidate.definition = vm(disk("/local/new"));
    CHECK(assess_enrollment(libvirt_xml(), enrollment, 0, nothing).problems.size() == 1);
}

TEST_CASE("offer: names what hinders a domain, and what other nodes would lack") {
    struct Row {
        std::string devices;
        const char* problem;
        const char* note;
    };
    const auto drive = [](const std::string& file) {
        return "<disk type='file' device='cdrom'><source file='" + file + "'/></disk>";
    };
    const Row rows[] = {
        {disk("/local/web"), "/local/web is on this node alone", ""},
        {drive("/local/cloud-init.iso"), "", "with an empty drive"},
        {"<disk type='file' device='floppy'><source file='/srv/a'/></disk>", "",
         "a storage cut must also cover"},
        {"<disk type='file' device='floppy'><source file='/srv/a'/><readonly/></disk>", "", ""},
        {"<disk type='file' device='floppy'/>", "", ""},
        {"<novelty image='/a'/>", "", "cannot tell whether a start needs /a"},
        {"</devices><os><loader type='pflash' readonly='no'>/a</loader></os><devices>", "",
         "it writes /a"},
        {drive("/srv/cloud-init.iso"), "", ""},
        {"<filesystem><source dir='/projects'/><readonly/></filesystem>", "", "/projects"},
        {"<filesystem><source dir='/srv/projects'/></filesystem>", "", "no storage cut"},
        {"<serial type='file'><source path='/var/log/web.log'/></serial>", "", "in /var/log,"},
        {"<hostdev type='pci'><source><address domain='0x0000' bus='0x1a' slot='0x00' "
         "function='0x1'/></source></hostdev>",
         "", "PCI device 0000:1a:00.1"},
        {"</devices><os><kernel>/boot/guest</kernel></os><devices>", "", "boots from /boot/guest"},
    };
    const auto says = [](const std::vector<std::string>& texts, std::string_view part) {
        return part.empty() ? texts.empty()
                            : texts.size() == 1 && texts[0].find(part) != std::string::npos;
    };
    for (const Row& row : rows) {
        CAPTURE(row.devices);
        const Enrollment enrollment{.candidate = {.name = "web", .definition = vm(row.devices)}};
        const wire::VmLookupResult answer =
            assess_enrollment(libvirt_xml(), enrollment, 0, identity_of);
        CHECK(says(answer.problems, row.problem));
        CHECK(says(answer.notes, row.note));
    }
}

}  // namespace
}  // namespace inquest::vmguard::following_test
