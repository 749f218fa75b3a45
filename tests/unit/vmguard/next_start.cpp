// The files, media and pending changes that a VM's next start uses, on both back ends.
#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/domain/qcow2_header.hpp"
#include "vmguard/libvirt/xml/host_paths.hpp"
#include "vmguard/libvirt/xml/media.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/needs.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/examination.hpp"
#include "vmguard/rules/vm_record.hpp"
#include "vmguard/storage/base_images.hpp"
#include "vmguard/storage/disk_read.hpp"
#include "vmguard/storage/presence.hpp"

#include <doctest/doctest.h>

#include <array>

namespace inquest::vmguard::next_start_test {
namespace {

using Use = domain::HostPath::Use;
using Rows = std::vector<std::pair<std::string, std::string>>;

std::string described(const std::vector<domain::HostPath>& files) {
    constexpr std::array uses{"opens ", "runs ", "creates ", "may open ", "unknown "};
    std::string text;
    for (const domain::HostPath& file : files)
        text.append(text.empty() ? "" : ", ").append(uses.at(std::size_t(file.use)) + file.path);
    return text;
}

std::string with_device(const std::string& device) {
    return "<domain><devices>" + device + "</devices></domain>";
}

proxmox::Survey cluster_with(const std::string& file) {
    proxmox::Survey cluster{.self = "n1"};
    cluster.storages = proxmox::parse_sections(
        "nfs: nas\n\tpath /nas\n\tcontent-dirs snippets=bits\n\nnfs: far\n\tpath /far\n\tnodes "
        "n2\n");
    cluster.guests["100"].settings = proxmox::parse_vm_file(file);
    cluster.guests["100"].pending = proxmox::parse_pending(file);
    return cluster;
}

/// A header of version 2 with one extension.
std::string overlay_on(const std::string& base, const std::string& format) {
    std::string bytes(96, '\0');
    bytes.replace(0, 4, "QFI\xfb")
        .replace(72, 4, "\xe2\x79\x2a\xca")
        .replace(80, format.size(), format);
    bytes[7] = 2;
    bytes[15] = 96;
    bytes[19] = static_cast<char>(base.size());
    bytes[79] = static_cast<char>(format.size());
    return bytes + base;
}

TEST_CASE("next start: each path of a domain is opened, created, unknown or no file at all") {
    const Rows rows{
        {"<disk><source file='/a'/><backingStore><source file='/b'/></backingStore></disk>",
         "opens /b"},
        {"<interface><rom file='/a'/><script path='/b'/></interface>", "opens /a, runs /b"},
        {"<serial type='unix'><source mode='bind' path='/a/b'/></serial>", "creates /a/b"},
        {"<serial type='unix'><source mode='connect' path='/a'/></serial>", "opens /a"},
        {"<serial type='pipe'><source path='/a'/></serial>", "may open /a"},
        {"<graphics type='egl-headless'/>", "opens /dev/dri"},
        {"<novelty image='/a'/>", "unknown /a"},
        {"<serial type='pty'><source path='/dev/pts/3'/></serial>", ""},
        {"<graphics passwd='/secret'/><filesystem><target dir='/a'/></filesystem>", ""},
        {"<disk device='cdrom'><source><config file='/a'/></source></disk>", ""},
    };
    for (const auto& row : rows)
        CHECK(described(host_paths_of(with_device(row.first))) == row.second);
}

TEST_CASE("next start: the same holds for a file of Proxmox VE") {
    const Rows rows{
        {"hookscript: local:snippets/inquest", ""},
        {"hookscript: local:snippets/inquest+nas+own.pl", "runs /nas/bits/own.pl"},
        {"cicustom: user=local:snippets/a", ""},
        {"cicustom: user=local:snippets/a\nide2: nas:100/vm-100-cloudinit.raw,media=cdrom",
         "opens /var/lib/vz/snippets/a"},
        {"hostpci0: 01:00,romfile=a.rom", "opens /usr/share/kvm/a.rom"},
        {"args: -bios /a -D /b/log -novelty /c -append /d", "opens /a, creates /b/log, unknown /c"},
        {"args: -fw_cfg name=a,file=/a -D /b/log\nhookscript: local:snippets/inquest+nas+own.pl",
         "may open /a, may open /b, runs /nas/bits/own.pl"},
        {"args: -fw_cfg name=a,file=/a\nhookscript: local:snippets/inquest", "opens /a"},
        {"novelty: image=nas:100/a.raw", "unknown /nas/images/100/a.raw"},
        {"unused0: nas:100/a.raw\ncipassword: /secret\nmp0: nas:100/b.raw,mp=/data", ""},
    };
    for (const auto& row : rows)
        CHECK(described(host_files_of(cluster_with(""), proxmox::parse_vm_file(row.first))) ==
              row.second);
}

TEST_CASE("next start: TLS needs the certificates that this node's qemu.conf names") {
    const std::string xml = with_device("<graphics type='vnc'/>");
    CHECK(tls_folders_of(xml, "").empty());
    CHECK(tls_folders_of(xml, "vnc_tls = 1").at(0).fallback == "/etc/pki/qemu");
    CHECK(tls_folders_of(xml, "vnc_tls = 1\nvnc_tls_x509_cert_dir = \"/a\"").at(0).path == "/a");
}

TEST_CASE("next start: only the lack of a need fails it, and that uses no restart") {
    const auto lack = [](const char* path, Use use) {
        return storage::lack_of({"key", path, use});
    };
    for (const auto& one : {lack("/proc/none", Use::opened), lack("/proc/none/log", Use::created),
                            lack("/proc/version", Use::executed)}) {
        CHECK(one.value().fails_start);
        CHECK(proxmox::names_missing_thing(one->defect.what));
    }
    CHECK_FALSE(lack("/proc/none", Use::unknown).value().fails_start);
    CHECK_FALSE(lack("/tmp/hidden-from-the-guard/a", Use::opened).value().fails_start);
    CHECK_FALSE(lack("/proc/none", Use::created));
    CHECK_FALSE(lack("/run/libvirt/qemu/channel/1-web/agent", Use::created));
    CHECK(proxmox::names_missing_thing("MAX 8 vcpus allowed per VM on this node"));
}

TEST_CASE("next start: headers name the base images, unless a guest may have written them") {
    const storage::Tree tree;
    const std::string root = tree.root;
    tree.put("top", overlay_on("old/middle", "qcow2"));
    tree.put("old/middle", overlay_on("base", "raw"));
    tree.put("old/base", overlay_on("/forged", "raw"));
    tree.put("loop", overlay_on("loop", "qcow2"));
    tree.put("remote", overlay_on("rbd:vms/base", "raw"));
    const auto below = [&](const char* name, const char* format) {
        return storage::base_images({.format = format, .source = {.path = tree.root / name}});
    };
    CHECK(described(below("top", "qcow2")) ==
          "opens " + root + "/old/middle, opens " + root + "/old/base");
    CHECK(below("top", "raw").empty());
    CHECK(below("remote", "qcow2").empty());
    CHECK(below("loop", "qcow2").size() == 200);
    CHECK(domain::parse_qcow2_header(overlay_on("base", "raw").substr(0, 98)).base.empty());
    const std::string disk = "<disk type='file'><driver type='qcow2'/><source file='/a'/>";
    CHECK(open_chains_of(with_device(disk + "</disk>")).at(0).format == "qcow2");
    CHECK(open_chains_of(with_device(disk + "<backingStore/></disk>")).empty());
}

TEST_CASE("next start: a chain on LVM gets a warning, and its inactive volumes are no need") {
    auto cluster = cluster_with(
        "scsi0: san:vm-100-disk-0\nscsi1: san:vm-100-disk-1.qcow2\nscsi2: nas:100/a.qcow2\n");
    cluster.storages["san"] = {{"type", "lvm"}, {"vgname", "fast"}, {"shared", "1"}};
    const proxmox::Assessment vm = assess(cluster, "100");
    const auto warnings = volume_chain_warnings(vm);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].what.find("scsi1") != std::string::npos);
    CHECK(warnings[0].remedy.ends_with("/dev/fast"));
    CHECK_FALSE(vm.image_files.contains("san"));
}

TEST_CASE("next start: a local file does not prove that this node has the VM's disk") {
    const storage::Tree tree;
    tree.put("disk", "an outdated copy");
    const domain::DiskRead read = storage::read_disk(tree.root / "disk");
    CHECK(read.outcome == domain::DiskRead::Outcome::untested);
    CHECK_FALSE(read.is_exempt);
}

TEST_CASE("examination: a disk that no probe reads is not watched") {
    const auto is_probed = [](const std::string& type, const std::string& source) {
        const std::string xml =
            with_device("<disk type='" + type + "'><source " + source + "/></disk>");
        return storage::is_probed(domain::disks_of(xml).at(0));
    };
    CHECK(is_probed("file", "file='/nas/web.raw'"));
    CHECK(is_probed("network", "protocol='rbd' name='vms/web'"));
    CHECK_FALSE(is_probed("network", "protocol='nbd' name='web'"));
    CHECK_FALSE(is_probed("dir", "dir='/nas/web'"));

    const auto on_proxmox = [](const std::string& file) {
        proxmox::Survey cluster = cluster_with(file);
        cluster.storages.merge(proxmox::parse_sections("zfs: tank\n"));
        wire::Preflight preflight;
        proxmox::examine_guest(cluster, {.uuid = parse_uuid(domain::uuid_of_id("100")).value()},
                               preflight);
        return preflight.unwatched.at(0).disk;
    };
    CHECK(on_proxmox("scsi0: nas:100/a.raw\n") == "");
    CHECK(on_proxmox("scsi0: nas:100/a.raw\nscsi1: tank:vm-100-disk-0\n") == "scsi1");
}

TEST_CASE("next start: pending changes count, and snapshots do not") {
    const auto cluster = cluster_with(
        "scsi0: nas:100/a.raw\nscsi1: local:100/b.raw\n[PENDING]\ncores: 6\ndelete: usb0,!scsi1\n"
        "sata1: local:100/c.raw\nscsi0: nas:100/a.raw,cache=writeback\n[old]\nide0: local:d\n");
    const proxmox::Assessment next = assess_next_start(cluster, "100");
    REQUIRE(next.ties.size() == 1);
    CHECK(next.ties[0].what.starts_with("after a pending change, sata1"));
    CHECK(
        next.problems.at(0).what.starts_with("after a pending change, scsi0 has cache=writeback"));
    CHECK(next.summary.vcpus == 6);
    CHECK(assess(cluster, "100").ties.at(0).what.starts_with("scsi1"));
    CHECK(proxmox::parse_pending("[pve:pending]\nmp0: a:b") == proxmox::Keys{{"mp0", "a:b"}});
}

TEST_CASE("next start: a migration needs neither snippets of cloud-init nor pending changes") {
    const auto start_only_faults = [](const std::string& file) {
        wire::Preflight found;
        proxmox::examine_guest(cluster_with("cores: 1\n" + file),
                               {.uuid = parse_uuid(domain::uuid_of_id("100")).value()}, found);
        return std::ranges::count(found.faults, wire::VmFault::What::start_only,
                                  &wire::VmFault::what);
    };
    const std::string snippet =
        "cicustom: user=local:snippets/absent\nide2: local:cloudinit,media=cdrom\n";
    const std::string card = "net0: bridge=absent0\n";
    CHECK(start_only_faults(snippet) == 1);
    CHECK(start_only_faults("[PENDING]\ncores: 9999\nsata1: local:100/a.raw\n" + card) == 3);
    CHECK(start_only_faults(snippet + card) == 0);
    CHECK(start_only_faults(card + "[PENDING]\nnet0: bridge=absent1\n") == 0);
}

TEST_CASE("next start: a medium ties no VM of Proxmox VE to its node") {
    const std::string drive = "ide2: local:iso/a-cloudinit.iso,media=cdrom,size=1M\n";
    const std::string rest = "sata0: far:iso/b.iso,media=cdrom\n[old]\n" + drive;
    const auto cluster = cluster_with(drive + rest);
    const proxmox::Assessment vm = assess(cluster, "100");
    CHECK(vm.problems.empty());
    CHECK(vm.storages.empty());
    CHECK(vm.local_resources == "a local medium in ide2");
    const auto media = proxmox::media_of(cluster, cluster.guest("100").settings);
    REQUIRE(media.size() == 2);
    CHECK(media[0].path == "/var/lib/vz/template/iso/a-cloudinit.iso");
    CHECK_FALSE(media[0].is_denied);
    CHECK(media[1].is_denied);
    CHECK(proxmox::with_value(drive + rest, "ide2", media[0].value, media[0].emptied()) ==
          "ide2: none,media=cdrom\n" + rest);
}

TEST_CASE("next start: a pending medium joins the user's pending changes") {
    const std::string file = "ide0: none\nide2: none,media=cdrom\n\n[old]\nide2: a\n";
    const std::string once =
        proxmox::with_pending(file, "ide2", "none,media=cdrom", "nas:iso/a.iso,media=cdrom");
    CHECK(once == file + "\n[PENDING]\nide2: nas:iso/a.iso,media=cdrom\n");
    const std::string twice = proxmox::with_pending(once, "ide0", "none", "b");
    CHECK(twice == file + "\n[PENDING]\nide0: b\nide2: nas:iso/a.iso,media=cdrom\n");
    const std::string again = proxmox::with_pending(twice, "ide0", "none", "c");
    CHECK(proxmox::parse_pending(again).at("ide0") == "b");
}

TEST_CASE("next start: no medium becomes pending for a drive that the user has changed") {
    const std::string file = "ide2: nas:iso/b.iso\n\n[old]\nide0: none\nide2: none\n";
    CHECK(proxmox::with_pending(file, "ide2", "none", "nas:iso/a.iso") == file);
    CHECK(proxmox::with_pending(file, "ide0", "none", "nas:iso/a.iso") == file);
}

TEST_CASE("next start: a domain needs no medium, unless it says so") {
    const auto drive = [](const std::string& type, const std::string& source) {
        return with_device("<disk device='cdrom' type='" + type + "'><source " + source +
                           "/><target dev='sda'/></disk>");
    };
    CHECK(needs_of(drive("block", "dev='/dev/sr0'")).things.empty());
    CHECK(needs_of(drive("volume", "pool='a' volume='b'")).things.empty());
    CHECK(needs_of(drive("file", "file='/a' startupPolicy='mandatory'")).things.size() == 1);
    const std::string xml = drive("network", "protocol='rbd' name='isos/a'");
    CHECK(blamed_media(xml, R"(-blockdev {"image":"a"}: error connecting)") == Targets{"sda"});
    CHECK(blamed_media(xml, R"(-blockdev {"image":"data"}: error connecting)").empty());
    CHECK(media_of(without_media(xml, {"sda"})).empty());
}

}  // namespace
}  // namespace inquest::vmguard::next_start_test
