// What a guest writes besides its drives, and what a storage cut makes of it.
#include "vmguard/domain/extra_disks.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/raw_arguments.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/rules/enrollment.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace inquest::vmguard::extra_disks_test {
namespace {

struct Row {
    const char* text;
    std::string sources;
};

std::string sources_in(const std::vector<domain::Disk>& disks) {
    std::string all;
    for (const domain::Disk& disk : disks) all += (all.empty() ? "" : "|") + text_of(disk.source);
    return all;
}

std::string on_ceph(const std::string& devices) {
    return "<domain><name>web</name><uuid>00000000-0000-4000-8000-000000000001</uuid><devices>"
           "<disk type='network'><source protocol='rbd' name='vms/web'/></disk>" +
           devices + "</devices></domain>";
}

std::string pmem(const std::string& path) {
    return "<memory model='virtio-pmem'><source><path>" + path + "</path></source></memory>";
}

domain::Identity identity_of(const domain::Source& source) {
    using Found = domain::Identity::Kind;
    if (source.path.empty()) return domain::network_identity(source);
    if (source.path.starts_with("/srv/")) return {Found::shared, source.path, "nfs"};
    return {Found::local_file, source.path, "local"};
}

wire::VmLookupResult enrolled(const std::string& devices, Enrollment enrollment = {}) {
    enrollment.candidate = {.name = "web", .definition = on_ceph(devices)};
    wire::VmLookupResult answer = assess_enrollment(libvirt_xml(), enrollment, 0, identity_of);
    CHECK(answer.problems.empty());
    return answer;
}

bool is_freed(const std::string& devices, const std::vector<std::string>& cut) {
    std::vector<std::uint64_t> storages(cut.size());
    std::ranges::transform(cut, storages.begin(), [](const auto& name) { return digest_of(name); });
    std::ranges::sort(storages);
    GuardedVm vm;
    vm.settings.disks = enrolled(devices).disks;
    return are_disks_fenced(storages, vm);
}

}  // namespace

TEST_CASE("extra disks: raw arguments are storage, harmless or unknown") {
    const Row rows[] = {
        {"-cpu host,+aes -smbios type=0,vendor='A B' -fw_cfg name=opt/a,file=/a -no-hpet", ""},
        {"-device pvpanic -global a.b=c -set device.net0.x=1 -netdev user,id=n -a-new-flag", ""},
        {"-append '' -cdrom /a.iso -drive file=/a,media=cdrom -drive file=/a,readonly=on", ""},
        {"-drive if=none,id=empty -object secret,id=s,file=/key", ""},
        {"-object memory-backend-file,mem-path=/dev/shm/looking-glass,share=on", ""},
        {"-drive file=/a,,b,if=virtio --drive \"file=/c d\"", "file /a,b|file /c d"},
        {"-drive file=/a,data-file.filename=/b,backing.read-only=on", "file /a|file /b"},
        {"-blockdev file,filename=/a,node-name=f -blockdev driver=raw,file=f", "file /a"},
        {R"(-blockdev '{"file": {"filename": "/a"}, "backing": {"read-only": true}}')", "file /a"},
        {R"(-blockdev '{"file": {"filename": "/a"}, "read-only": true}')", ""},
        {"-hdb /a\\ b -enable-kvm /c", "file /a b|file /c"},
        {"-object memory-backend-file,mem-path=/dev/netapp/a", "file /dev/netapp/a"},
        {"-virtfs local,path=/a,mount_tag=a", "dir /a"},
        {"-drive file=iscsi://user%secret@192.0.2.9/a/0", "unknown storage"},
        {"-drive file=/dev/fdset/1", "unknown storage"},
        {"-blockdev driver=rbd,pool=vms,image=a", "unknown storage"},
        {"-device vhost-user-blk-pci,chardev=a", "unknown storage"},
        {"-set drive.a.file=/a", "unknown storage"},
        {"-nic user,smb=/a", "unknown storage"},
        {"-readconfig /a", "unknown storage"},
        {"-a-new-option a", "unknown storage"},
    };
    for (const Row& row : rows) {
        CAPTURE(std::string(row.text));
        CHECK(sources_in(domain::disks_in_arguments(domain::split_arguments(row.text))) ==
              row.sources);
    }
}

TEST_CASE("extra disks: a domain's XML names them in many places") {
    const Row rows[] = {
        {"<disk type='file'><source file='/a'><dataStore type='block'><source "
         "dev='/b'/></dataStore></source></disk>",
         "dev /b"},
        {"<disk type='file'><source file='/a'><dataStore/></source><readonly/></disk>", ""},
        {"<memory model='nvdimm'><source><path>/a</path></source></memory>", "file /a"},
        {"<memory model='dimm'/>", ""},
        {"<filesystem><source dir='/a'/></filesystem>", "dir /a"},
        {"<filesystem><source dir='/a'/><readonly/></filesystem>", ""},
        {"<filesystem><source socket='/a'/></filesystem>", "unknown storage"},
        {"<hostdev type='scsi'/><hostdev type='usb'/>", "unknown storage"},
        {"</devices><os><nvram type='block'><source dev='/a'/></nvram></os><devices>", "dev /a"},
        {"</devices><qemu:commandline><qemu:arg value='-drive'/><qemu:arg "
         "value='file=/a'/></qemu:commandline><devices>",
         "file /a"},
    };
    for (const Row& row : rows) {
        CAPTURE(std::string(row.text));
        CHECK(sources_in(domain::extra_disks_of(on_ceph(row.text))) == row.sources);
    }
}

TEST_CASE("extra disks: a varstore takes the place of the NVRAM") {
    CHECK(firmware_files("<domain><os firmware='efi'><varstore path='/a.json'/></os></domain>") ==
          std::vector<FirmwareFile>{{"NVRAM", "/a.json"}});
}

TEST_CASE("extra disks: a storage cut frees a VM only if it covers them") {
    CHECK(is_freed("", {"rbd:vms"}));
    CHECK_FALSE(is_freed(pmem("/srv/a"), {"rbd:vms"}));
    CHECK(is_freed(pmem("/srv/a"), {"rbd:vms", "nfs"}));
    CHECK_FALSE(is_freed(pmem("/a"), {"rbd:vms", "local"}));
    CHECK_FALSE(is_freed("<filesystem><source dir='/srv/a'/></filesystem>", {"rbd:vms", "nfs"}));
    CHECK_FALSE(is_freed("<hostdev type='scsi'/>", {"rbd:vms", ""}));
}

TEST_CASE("extra disks: two guests may share a folder, and a shared file gets a warning") {
    const auto last_note = [](const std::string& devices) {
        Enrollment beside;
        domain::Claimant{beside.extra_claims, "2", "mail"}.claim_agreed(
            {}, domain::extra_disks_of(on_ceph(devices)));
        return enrolled(devices, beside).notes.back();
    };
    CHECK(last_note(pmem("/srv/a")).starts_with("the guarded VM mail writes to the same disk"));
    CHECK(last_note("<filesystem><source dir='/srv/a'/></filesystem>").starts_with("it writes"));
}

TEST_CASE("extra disks: they claim nothing, break no limit, and do not hide unknown drives") {
    const auto extra = domain::extra_entries(
        domain::extra_disks_of(on_ceph(pmem("/srv/a") + pmem("/srv/b"))), identity_of);
    domain::Claims claims;
    domain::Claimant{claims, "1", "web"}.claim_agreed(extra, {});
    CHECK(claims.empty());
    CHECK(domain::with_extra({{1, 2}}, extra, 2).size() == 2);
    CHECK(domain::with_extra({{1, 2}}, extra, 1).empty());
    CHECK(domain::with_extra({}, extra, 2).empty());
}

}  // namespace inquest::vmguard::extra_disks_test
