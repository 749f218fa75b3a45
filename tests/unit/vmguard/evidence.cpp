#include "vmguard/domain/evidence.hpp"

#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/evidence/devices.hpp"
#include "vmguard/evidence/disk_finder.hpp"
#include "vmguard/evidence/marks.hpp"
#include "vmguard/evidence/servers.hpp"
#include "vmguard/evidence/shares.hpp"
#include "vmguard/libvirt/found_disks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/found_disks.hpp"
#include "vmguard/rules/enrollment.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <sstream>
#include <sys/sysmacros.h>
#include <thread>

namespace inquest::evidence::evidence_test {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using domain::DiskTerms;
using domain::FoundDisk;
using storage::Tree;
using Reach = FoundDisk::Reach;

FoundDisk found(Reach reach, std::vector<std::uint64_t> answers = {}) {
    return {"/srv/web", "/srv", reach, std::move(answers)};
}

/// The terms on `node`, after n1 has guarded a VM on that disk.
DiskTerms on(const char* node, const FoundDisk& guarded) {
    return {.are_binding = true, .evidence = domain::evidence_of({guarded}, "n1"), .node = node};
}

DiskTerms at_home(DiskTerms terms) {
    terms.is_home = true;
    return terms;
}

TEST_CASE("evidence: only one of the agreed answers admits a disk") {
    const FoundDisk share = found(Reach::shared, {1, 2});
    CHECK(is_agreed(found(Reach::shared, {2, 3}), on("n2", share)));
    for (const DiskTerms& terms : {on("n2", share), at_home(on("n1", share))}) {
        CHECK(objection_to(found(Reach::shared, {3}), terms));
        CHECK(objection_to(found(Reach::local), terms));
        CHECK(objection_to(found(Reach::unknown), terms));
        CHECK_FALSE(objection_to(found(Reach::absent), terms));
    }
}

TEST_CASE("evidence: a local disk keeps its VM on its node") {
    const FoundDisk local = found(Reach::local);
    CHECK(lack_of_proof(local));
    CHECK(is_agreed(local, on("n1", local)));
    CHECK_FALSE(is_agreed(local, at_home(on("n2", local))));
    // Its data may have been moved to shared storage meanwhile.
    const FoundDisk moved = found(Reach::shared, {1});
    CHECK(is_agreed(moved, at_home(on("n1", local))));
    CHECK_FALSE(is_agreed(moved, on("n2", local)));
    CHECK(renewed_evidence({moved}, at_home(on("n1", local))) == on("n1", moved).evidence);
}

TEST_CASE("evidence: without any, a VM starts where it ran last, and its owner proposes some") {
    FoundDisk share = found(Reach::shared, {1});
    const DiskTerms none{.are_binding = true, .node = "n1"};
    CHECK_FALSE(is_agreed(share, none));
    CHECK(is_agreed(share, at_home(none)));
    CHECK(renewed_evidence({share}, at_home(none)) == on("n2", share).evidence);
    share.is_vouched = true;
    CHECK(is_agreed(share, none));
}

TEST_CASE("evidence: a mount that changes below a running VM changes nothing") {
    const DiskTerms terms = at_home(on("n1", found(Reach::shared, {1})));
    const FoundDisk gone{"/srv/web", "/srv/web"};
    for (const FoundDisk& now : {found(Reach::shared, {2}), found(Reach::local), gone})
        CHECK(renewed_evidence({now}, terms) == terms.evidence);
}

TEST_CASE("evidence: a base image changes by a block job, and not by a new file of its name") {
    FoundDisk before = found(Reach::copied, {1}), after = found(Reach::copied, {2});
    before.anchor = after.anchor = "12";
    const DiskTerms terms = at_home(on("n1", before));
    CHECK(renewed_evidence({after}, terms) == on("n1", after).evidence);
    after.anchor = "13";
    CHECK(renewed_evidence({after}, terms) == terms.evidence);
    // The next owner has the same content under another inode.
    before.anchor = "14";
    CHECK(renewed_evidence({before}, terms) == on("n2", before).evidence);
}

TEST_CASE("evidence: the folder of the firmware copies follows an owner that has its disks") {
    FoundDisk after = found(Reach::shared, {2});
    after.follows_owner = true;
    const DiskTerms terms = at_home(on("n1", found(Reach::shared, {1})));
    CHECK(renewed_evidence({after}, terms) == on("n1", after).evidence);
    CHECK(renewed_evidence({after, {"/nas/b", "/nas/b"}}, terms) == terms.evidence);
}

TEST_CASE("evidence: the owner renews a mark that was deleted") {
    FoundDisk before = found(Reach::shared, {1}), after = found(Reach::shared, {2});
    before.anchor = after.anchor = "fuse:nas/";
    CHECK_FALSE(is_agreed(after, on("n2", before)));
    CHECK(renewed_evidence({after}, at_home(on("n1", before))) == on("n1", after).evidence);
}

TEST_CASE("evidence: `vm guard` replaces an agreed disk only where the VM ran last") {
    const auto problems = [](const DiskTerms& terms) {
        wire::VmLookupResult answer;
        vmguard::add_evidence({.agreed = std::vector<AgreedDisk>(), .terms = terms},
                              {found(Reach::shared, {2})}, answer);
        return answer.problems.size();
    };
    CHECK(problems(on("n2", found(Reach::shared, {2}))) == 0);
    CHECK(problems(on("n2", found(Reach::shared, {1}))) == 1);
    CHECK(problems(at_home(on("n1", found(Reach::shared, {1})))) == 0);
}

TEST_CASE("evidence: `vm guard` forgets no disk that its node lacks") {
    const DiskTerms terms = on("n2", found(Reach::shared, {1}));
    const auto after = [&](const FoundDisk& disk) {
        wire::VmLookupResult answer;
        vmguard::add_evidence({.agreed = std::vector<AgreedDisk>(), .terms = at_home(terms)},
                              {disk}, answer);
        return answer.evidence;
    };
    CHECK(after({"/srv/web", "/srv/web"}) == terms.evidence);
    const FoundDisk replaced = found(Reach::shared, {2}), moved{"/b", "/b", Reach::shared, {3}};
    for (const FoundDisk& disk : {replaced, moved}) CHECK(after(disk) == on("n2", disk).evidence);
}

Share share_at(const char* path) {
    std::istringstream mounts(
        "20 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
        "21 20 0:40 / /nfs rw - nfs4 nas:/vms rw,addr=192.0.2.9\n"
        "22 20 0:41 / /self rw - nfs4 localhost:/vms rw,addr=127.0.0.1\n"
        "23 20 0:42 / /ceph rw - ceph 192.0.2.1,192.0.2.2:/volumes/a rw\n"
        "24 20 0:43 / /moose rw - fuse.mfs mfs#master:9421 rw\n"
        "25 20 253:2 /vms /gfs rw - gfs2 /dev/mapper/san rw\n"
        "26 20 0:44 / /tank rw - zfs tank rw\n"
        "27 20 0:45 / /hidden/nfs rw - nfs4 nas:/old rw,addr=192.0.2.9\n"
        "28 20 0:46 / /hidden rw - tmpfs tmpfs rw\n"
        "29 20 0:47 / /bricks rw - fuse.glusterfs localhost:gv0 rw\n"
        "30 20 0:48 / /own-ceph rw - ceph 127.0.0.1:/ rw\n");
    return share_of(path, mounts);
}

TEST_CASE("evidence: the mount table says what can identify a folder") {
    using Kind = Share::Kind;
    for (const char* path : {"/var/lib/vz", "/nfs2", "/tank/a", "/hidden/nfs/a"})
        CHECK(share_at(path).kind == Kind::local);
    CHECK(share_at("/nfs").kind == Kind::named);
    CHECK(share_at("/nfs").place == "/");
    CHECK(share_at("/nfs/images/101").place == "/images/101/");
    CHECK(share_at("/ceph/images").place == "/volumes/a/images/");
    for (const char* path : {"/self/a", "/bricks/a", "/own-ceph/a"})
        CHECK(share_at(path).kind == Kind::nameless);
    CHECK(share_at("/moose/a").source == "fuse.mfs:mfs#master:9421");
    CHECK(share_at("/gfs/a").kind == Kind::on_device);
    CHECK(share_at("/gfs/a").place == "/vms/a/");
}

TEST_CASE("evidence: no copy of a folder has its stamp, or earns a receipt") {
    const Tree tree;
    tree.put("share/disk", "data");
    const fs::path share = tree.root / "share", copy = tree.root / "copy";
    const std::uint64_t agreed = stamp_of_mark(share, "first").value();
    CHECK(stamp_of_mark(share, "first") == agreed);
    const std::uint64_t other = stamp_of_mark(share, "second").value();
    CHECK_FALSE(has_receipt(share, other, agreed));
    write_receipts(share, agreed);
    CHECK(has_receipt(share, other, agreed));

    std::this_thread::sleep_for(20ms);  // the kernel's file times advance by ticks
    fs::copy(share, copy, fs::copy_options::recursive);
    CHECK(stamp_of_mark(copy, "first") != agreed);
    CHECK_FALSE(has_receipt(copy, stamp_of_mark(copy, "second").value(), agreed));
    CHECK_FALSE(stamp_of_mark(share / "disk", "first").has_value());
}

TEST_CASE("evidence: a local base image goes by its content, and a local disk by its node") {
    const Tree tree;
    tree.put("base", "golden");
    const domain::Source base{.kind = domain::Source::Kind::file, .path = tree.root / "base"};
    CHECK(lack_of_proof(DiskFinder({}, 10s).disk(base)));
    const FoundDisk first = DiskFinder({}, 10s).base(base);
    CHECK_FALSE(lack_of_proof(first));
    const DiskTerms terms = on("n2", first);
    for (const std::string content : {"golden", "silver", "golden"}) {
        std::this_thread::sleep_for(20ms);
        tree.put("base", content);
        CHECK(is_agreed(DiskFinder(terms, 10s).base(base), terms) == (content == "golden"));
    }
}

TEST_CASE("evidence: an RBD image without monitors goes by the cluster of the node's ceph.conf") {
    const Tree tree;
    const auto with = [&](const std::string& conf, const std::string& hosts = "") {
        tree.put("conf", "[global]\n" + conf);
        const std::string xml =
            "<domain><devices><disk type='network'>"
            "<source protocol='rbd' name='vms/web'><config file='" +
            (tree.root / "conf").string() + "'/>" + hosts + "</source></disk></devices></domain>";
        return DiskFinder({}, 10s).disk(domain::disks_of(xml).at(0).source);
    };
    const DiskTerms terms = on("n2", with("fsid = 1\nmon host = a,b,c"));
    for (const char* same : {"fsid=1", "mon_host = d c", "\tmon-host = [v2:b:3300/0,v1:b:6789/0]"})
        CHECK(is_agreed(with(same), terms));
    for (const char* other : {"", "fsid = 2\nmon host = d # a", "mon host = a:6790", ";fsid = 1",
                              "fsid = 2\n[client.copy]\nmon host = a"})
        CHECK(objection_to(with(other), terms));
    CHECK(lack_of_proof(with("mon host = 127.0.0.1")));
    // The owner follows the monitors as they are replaced, and no other cluster.
    const FoundDisk later = with("fsid = 1\nmon host = a,b,d");
    CHECK(renewed_evidence({later}, terms) == on("n2", later).evidence);
    CHECK(renewed_evidence({with("fsid = 2")}, terms) == terms.evidence);
    // Monitors in the definition count for all nodes, and an edit that adds them is no conflict.
    const FoundDisk fixed = with("fsid = 1", "<host name='a'/>");
    CHECK(is_agreed(with("fsid = 2", "<host name='a'/>"), on("n2", fixed)));
    CHECK(is_agreed(fixed, at_home(terms)));
}

TEST_CASE("evidence: only a server's host name needs its addresses compared") {
    for (const char* name : {"nas", "nas.example:3260", "1a/api"})
        CHECK(domain::is_host_name(name));
    for (const char* literal : {"192.0.2.1", "192.0.2.1:80/api", "[2001:db8::1]:3260"}) {
        CHECK_FALSE(domain::is_host_name(literal));
        CHECK_FALSE(named_servers({.kind = domain::Source::Kind::network, .hosts = {literal}}));
    }
}

TEST_CASE("evidence: the names of servers must lead to one agreed address") {
    // The resolver reads these names as 192.0.2.1 to 192.0.2.3, and asks nobody.
    const std::string first = "0xc0000201", second = "0xc0000202:3260", third = "0xc0000203";
    const auto with = [](const std::vector<std::string>& hosts) {
        const domain::Source source{.kind = domain::Source::Kind::network, .hosts = hosts};
        for (int i = 0; i < 100 && named_servers(source).value().reach == Reach::absent; ++i)
            std::this_thread::sleep_for(20ms);
        return named_servers(source).value();
    };
    const FoundDisk agreed = with({first, second});
    const DiskTerms terms = on("n2", agreed);
    // Stands for a node on which the agreed names lead to these.
    const auto led_to = [&](const std::vector<std::string>& hosts) {
        FoundDisk found = with(hosts);
        found.subject = agreed.subject;
        return found;
    };
    CHECK(is_agreed(led_to({second, third}), terms));
    CHECK(is_agreed(led_to({"192.0.2.1", third}), terms));
    const FoundDisk moved = led_to({third});
    CHECK(objection_to(moved, terms));
    CHECK_FALSE(objection_to(moved, {.are_binding = true, .node = "n2"}));
    // QEMU may still use the agreed servers.
    CHECK(renewed_evidence({moved}, at_home(terms)) == terms.evidence);
    const FoundDisk changed = led_to({second, third});
    CHECK(renewed_evidence({changed}, at_home(terms)) == on("n2", changed).evidence);
}

TEST_CASE("evidence: disks on the same named servers share one subject") {
    const auto subject = [](const char* image, const char* host) {
        const domain::Source source{
            .kind = domain::Source::Kind::network, .name = image, .hosts = {host}};
        return named_servers(source).value().subject;
    };
    CHECK(subject("a", "0xc0000201") == subject("b", "0xc0000201"));
    CHECK(subject("a", "0xc0000201") != subject("a", "0xc0000202"));
}

TEST_CASE("evidence: ceph.conf speaks for a pool of libvirt only if it has one of its monitors") {
    using Names = std::set<std::string>;
    const auto names = [](const std::string& host) {
        std::istringstream conf("[global]\nfsid = 1\nmon host = a [v2:[2001:db8::1]:3300]");
        return server_names({host}, conf);
    };
    CHECK(names("[2001:db8::1]:6789") == Names{"1", "a", "2001:db8::1"});
    CHECK(names("b") == Names{"b"});
    for (const char* own : {"localhost", "localhost.localdomain:6790", "[::1]:6790", "[::1]"})
        CHECK(names(own).empty());
}

TEST_CASE("evidence: a device without a name may have one by its parts, or by DRBD") {
    const Tree sys;
    const auto names = [&](unsigned first, unsigned second) {
        return device_names(sys.root, makedev(first, second));
    };
    sys.put("dev/block/8:16/device/wwid", "naa.600a");
    sys.put("dev/block/8:16/dev", "8:16");
    sys.put("dev/block/230:0/dev", "230:0");
    for (const std::string array : {"9:0", "9:1"}) {
        sys.put("dev/block/" + array + "/md/uuid", "5f1c");
        sys.link("dev/block/" + array + "/slaves/sdb", "dev/block/8:16");
    }
    sys.link("dev/block/9:1/slaves/zd0", "dev/block/230:0");
    CHECK(names(230, 0).names.empty());
    CHECK(names(9, 0).names == std::vector<std::string>{"wwn:0x600a#5f1c"});
    CHECK(names(9, 1).names.empty());

    sys.put("rbd0/device/cluster_fsid", "first");
    sys.link("dev/block/251:0", "rbd0");
    const DeviceNames original = names(251, 0);
    sys.put("rbd0/device/cluster_fsid", "mirror");
    CHECK(names(251, 0).names != original.names);

    const std::string drbd = "kernel/debug/drbd/";
    sys.put(drbd + "resources/web/volumes/0/oldest_requests", "");
    sys.link(drbd + "minors/3", drbd + "resources/web/volumes/0");
    CHECK(names(147, 3).is_local);
    sys.put(drbd + "resources/web/connections/n2/oldest_requests", "");
    CHECK_FALSE(names(147, 3).is_local);
    CHECK(std::ranges::count(names(147, 3).names, "drbd:web/0@n2") == 1);
}

TEST_CASE("evidence: a volume of DRBD 8 is known by the addresses of its pair") {
    const Tree sys;
    const std::string resource = "kernel/debug/drbd/resources/r0/";
    sys.put(resource + "volumes/0/oldest_requests", "");
    sys.put(resource + "connections/peer/oldest_requests", "");
    sys.link("kernel/debug/drbd/minors/0", resource + "volumes/0");
    const auto names_beside_own = [&](const std::string& shown) {
        sys.put("drbdsetup", "#!/bin/sh\necho 'resource r0 {\n" + shown + "}'");
        fs::permissions(sys.root / "drbdsetup", fs::perms::owner_all);
        const std::string path = std::getenv("PATH");
        ::setenv("PATH", sys.root.c_str(), 1);
        std::vector<std::string> names = device_names(sys.root, makedev(147, 0)).names;
        ::setenv("PATH", path.c_str(), 1);
        REQUIRE_FALSE(names.empty());
        names.pop_back();
        return names;
    };
    const auto pair = [&](const std::string& own, const std::string& remote) {
        return names_beside_own("_remote_host {\n address\tipv4 " + remote + ":7788;\n}\n" +
                                "_this_host {\n address\tipv4 " + own + ":7788;\n}\n");
    };
    CHECK(pair("192.0.2.2", "192.0.2.3") == pair("192.0.2.3", "192.0.2.2"));
    CHECK(pair("192.0.2.2", "192.0.2.3") != pair("192.0.2.2", "192.0.2.1"));
    CHECK(names_beside_own("_this_host {\n}\n").empty());
}

std::vector<std::string> places_of(const std::string& file, bool is_container) {
    proxmox::Survey cluster;
    cluster.storages = proxmox::parse_sections(
        "lvm: san\n\tvgname vg0\n\tshared 1\n\ndir: data\n\tpath /data\n\tshared 1\n\n"
        "btrfs: butter\n\tpath /butter\n\tshared 1\n\nrbd: ceph\n\tpool vms\n");
    cluster.guests["200"] = {"n1", is_container, proxmox::parse_vm_file(file)};
    std::vector<std::string> places;
    for (const proxmox::Place& place : proxmox::assess(cluster, "200").places)
        places.push_back(place.volume_group + place.source.path);
    std::ranges::sort(places);
    return places;
}

TEST_CASE("evidence: on Proxmox VE every volume that is only called shared needs some") {
    CHECK(places_of("efidisk0: data:200/efi.raw\nide2: data:iso/a.iso,media=cdrom\n"
                    "scsi0: ceph:vm-200-disk-0\nscsi1: /dev/sdb\nscsi2: butter:200/a.raw,ro=1\n"
                    "tpmstate0: san:vm-200-disk-1\n",
                    false) == std::vector<std::string>{"/butter/images/200/a/disk.raw",
                                                       "/data/images/200/efi.raw", "/dev/sdb",
                                                       "vg0"});
    CHECK(places_of("rootfs: data:200/a.raw\nmp0: /home,mp=/home,shared=1\n"
                    "mp1: /usr/share,mp=/a,shared=1,ro=1\nmp2: san:vm-200-disk-1,mp=/b\n",
                    true) == std::vector<std::string>{"/data/images/200/a.raw", "/home", "vg0"});
}

TEST_CASE("evidence: a host folder needs some if the guest writes data there") {
    CHECK(places_of("args: -virtfs local,path=/a -virtfs local,path=/b,readonly "
                    "-fsdev local,path=/dev/shm/c -drive file=/d\n",
                    false) == std::vector<std::string>{"/a", "/d"});
    CHECK(places_of("lxc.mount.entry: /a a none bind\nlxc.mount.entry = /b\\040c b none bind\n"
                    "lxc.mount.entry: /d d none bind,ro\nlxc.mount.entry: /run/udev e none bind\n"
                    "lxc.mount.entry: /dev/net/tun dev/net/tun none bind\n",
                    true) == std::vector<std::string>{"/a", "/b c"});
    const domain::Source devices{.kind = domain::Source::Kind::directory, .path = "/dev"};
    CHECK_FALSE(lack_of_proof(DiskFinder({}, 10s).disk(devices)));
}

TEST_CASE("evidence: a local folder keeps a libvirt VM on its node, unless it is read-only") {
    const Tree tree;
    tree.put("projects/file", "");
    const auto with = [&](const std::string& more) {
        const std::string xml = "<domain><devices><filesystem><source dir='" +
                                (tree.root / "projects").string() + "'/>" + more +
                                "</filesystem></devices></domain>";
        return vmguard::found_disks({xml, tree.root, {}, {}}, 10s);
    };
    CHECK(with("<readonly/>").empty());
    const FoundDisk folder = with("").at(0);
    CHECK(lack_of_proof(folder));
    CHECK_FALSE(objection_to(folder, on("n1", folder)));
    CHECK(objection_to(folder, on("n2", folder)));
}

TEST_CASE("evidence: a directory mapping has one subject, whatever its path on a node") {
    const Tree tree;
    const auto mapped_to = [&](const std::string& folder) {
        tree.put(folder + "/file", "");
        proxmox::Survey cluster;
        cluster.folder_mappings["share"] = tree.root / folder;
        cluster.guests["200"] = {"n1", false, proxmox::parse_vm_file("virtiofs0: share\n")};
        return proxmox::found_disks(cluster, proxmox::assess(cluster, "200").places, {}, 10s).at(0);
    };
    const FoundDisk first = mapped_to("a"), second = mapped_to("b");
    CHECK(first.subject == second.subject);
    CHECK(lack_of_proof(first));
    CHECK_FALSE(objection_to(first, on("n1", first)));
    CHECK(objection_to(second, on("n2", first)));
}

std::set<proxmox::Place> places_on(const std::string& storage, const std::string& volume) {
    proxmox::Survey cluster;
    cluster.storages = proxmox::parse_sections(storage + "\n\tshared 1\n");
    cluster.guests["200"] = {"n1", false, proxmox::parse_vm_file("scsi0: san:" + volume)};
    return proxmox::assess(cluster, "200").places;
}

FoundDisk found_on(const std::string& storage, const std::string& volume) {
    return proxmox::found_disks({}, places_on(storage, volume), {}, 10s).at(0);
}

TEST_CASE("evidence: a storage plugin passes by a common server or a unique volume name") {
    for (const char* storage :
         {"drbd: san\n\tcontroller 192.0.2.1,192.0.2.2", "truenasplugin: san\n\tapi_host 192.0.2.1",
          "rbd: san", "rbd: san\n\tmonhost 192.0.2.1;192.0.2.2", "zfs: san\n\tportal 192.0.2.1",
          "iscsi: san\n\tportal 192.0.2.1", "nvmeof: san\n\tportals 192.0.2.1",
          "glusterfs: san\n\tpath /g\n\tserver 192.0.2.1"})
        CHECK(places_on(storage, "vm-200-disk-1").empty());
    const auto named = places_on("truenasplugin: san\n\tapi_host nas", "vm-200-disk-1");
    REQUIRE(named.size() == 1);
    CHECK(named.begin()->source.hosts == std::vector<std::string>{"nas"});
    CHECK(places_on("storpool: san", "vm-200-disk-0-sp-4.1.a3.raw").empty());
    for (const char* lun : {"0.0.1.scsi-36001405a1b2c3d4", "0.0.1.dm-uuid-mpath-36001405a1b2c3d4"})
        CHECK(places_on("iscsi: san\n\tportal 127.0.0.1", lun).empty());
    const char* of_tgt = "0.0.1.scsi-360000000000000000e00000000010001";
    CHECK_FALSE(places_on("iscsi: san\n\tportal 127.0.0.1", of_tgt).empty());
}

TEST_CASE("evidence: any other volume of a plugin keeps its guest on its node") {
    for (const char* storage :
         {"zfs: san\n\tportal 127.0.0.1", "iscsidirect: san\n\tportal ::1", "storpool: san",
          "purestorage: san\n\taddress https://192.0.2.1,https://localhost:8443", "other: san",
          "other: san\n\tverify_host 1", "other: san\n\tapi_url http://localhost/v1", "drbd: san",
          "rbd: san\n\tmonhost 192.0.2.1;localhost.localdomain", "iscsi: san\n\tportal [::1]:3260",
          "drbd: san\n\tcontroller localhost"}) {
        CAPTURE(storage);
        const FoundDisk volume = found_on(storage, "vm-200-disk-1");
        CHECK(lack_of_proof(volume).value().what ==
              "Inquest cannot prove that volume san:vm-200-disk-1 is shared");
        CHECK_FALSE(objection_to(volume, on("n1", volume)));
        CHECK(objection_to(volume, on("n2", volume)));
    }
    CHECK(lack_of_proof(found_on("iscsi: san\n\tportal localhost", "0.0.1.scsi-1IET_00010001")));
}

TEST_CASE("evidence: LINSTOR and Gluster on localhost are known by their device or mount") {
    for (const char* storage : {"drbd: san", "drbd: san\n\tcontroller localhost"}) {
        const FoundDisk unique = found_on(storage, "pm-1a2b3c4d_200");
        CHECK(unique.subject == "/dev/drbd/by-res/pm-1a2b3c4d/0");
        CHECK(unique.reach == Reach::absent);
        CHECK(found_on(storage, "vm-200-disk-1").subject == "/dev/drbd/by-res/vm-200-disk-1/0");
    }
    for (const std::string servers :
         {"", "server localhost", "server2 192.0.2.1", "server 192.0.2.1\n\tserver2 ::1"}) {
        const auto image =
            places_on("glusterfs: san\n\tpath /g\n\t" + servers, "100/base.raw/200/a.qcow2");
        REQUIRE(image.size() == 1);
        CHECK(image.begin()->source.path == "/g/images/200/a.qcow2");
    }
}

TEST_CASE("evidence: a ZFS pool that is called shared is each node's own") {
    proxmox::Survey cluster;
    cluster.storages = proxmox::parse_sections("zfspool: tank\n\tpool tank\n\tshared 1\n");
    cluster.guests["200"] = {"n1", false, proxmox::parse_vm_file("scsi0: tank:vm-200-disk-0\n")};
    cluster.guests["201"] = {"n1", true, proxmox::parse_vm_file("rootfs: tank:subvol-201-0\n")};
    for (const char* id : {"200", "201"}) CHECK(proxmox::assess(cluster, id).ties.size() == 1);
}

TEST_CASE("evidence: a folder below a share that Proxmox VE mounts lies on that share") {
    proxmox::Survey cluster;
    cluster.self = "n1";
    cluster.storages = proxmox::parse_sections(
        "cephfs: fs\n\tpath /mnt/pve/fs\n\nnfs: far\n\tpath /mnt/pve/far\n\tnodes n2\n\n"
        "nfs: own\n\tpath /own\n\tserver localhost\n\n"
        "dir: data\n\tpath /data\n\tshared 1\n\tis_mountpoint 1\n");
    for (const char* path : {"/mnt/pve/fs", "/mnt/pve/fs/media"})
        CHECK(proxmox::is_mounted_by_proxmox(cluster, path));
    for (const char* path : {"", "/mnt/pve/fs2", "/mnt/pve/far/media", "/data/media", "/own/a"})
        CHECK_FALSE(proxmox::is_mounted_by_proxmox(cluster, path));
}

TEST_CASE("evidence: a local folder that was added on another node is not the last node's") {
    proxmox::Survey cluster;
    cluster.self = "n1";
    const auto admits = [&](const char* filed_on, const FoundDisk& disk, const DiskTerms& terms) {
        cluster.guests["200"].node = filed_on;
        return is_agreed(disk, proxmox::terms_in(cluster, "200", terms, {disk}));
    };
    const DiskTerms none = at_home({.are_binding = true, .node = "n1"});
    const FoundDisk local = found(Reach::local);
    CHECK(admits("n1", local, none));
    CHECK_FALSE(admits("n2", local, none));
    CHECK(admits("n2", local, at_home(on("n1", local))));
    CHECK(admits("n2", found(Reach::shared, {1}), none));
}

}  // namespace
}  // namespace inquest::evidence::evidence_test
