// The keys that the guard sets in a VM's file, and what the hook records of Proxmox's tasks.
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/proxmox/config/twins.hpp"

#include <doctest/doctest.h>

namespace inquest::proxmox::protection_test {
namespace {

using Words = std::vector<std::string>;

TEST_CASE("proxmox: a user's hook script is chained, and found again by the name alone") {
    CHECK(hook_with("nas:snippets/gpu.pl") == "local:snippets/inquest+nas+gpu.pl");
    CHECK(chained_script("local:snippets/inquest+nas+gpu.pl") == "nas:snippets/gpu.pl");
    CHECK(chained_script(our_hook_script) == "");
    for (const char* odd : {"nas:snippets/a b", "nas:snippets/$(x)", "nas:snippets/a+b", "/bin/x"})
        CHECK_FALSE(hook_with(odd));
    for (const char* other : {"", "local:snippets/inquest2", "local:snippets/inquest+",
                              "local:snippets/inquest+nas", "local:snippets/inquest+nas+../x"})
        CHECK_FALSE(chained_script(other));
}

TEST_CASE("proxmox: unguarding takes back what guarding has set") {
    CHECK(protecting_arguments({}) == Words{"--hookscript", our_hook_script, "--tags", "inquest"});
    const Keys plain{{"hookscript", our_hook_script}, {"tags", "inquest"}};
    CHECK(protecting_arguments(plain).empty());
    CHECK(restoring_arguments(plain, false) == Words{"--delete", "hookscript,tags"});

    const Keys own{{"hookscript", "nas:snippets/a"}, {"tags", "db, web"}, {"onboot", "1"}};
    CHECK(protecting_arguments(own) == Words{"--onboot", "0", "--hookscript",
                                             "local:snippets/inquest+nas+a", "--tags",
                                             "db;web;inquest"});
    const Keys guarded{{"hookscript", "local:snippets/inquest+nas+a"}, {"tags", "db;inquest;web"}};
    CHECK(protecting_arguments(guarded).empty());
    CHECK(restoring_arguments(guarded, true) ==
          Words{"--onboot", "1", "--hookscript", "nas:snippets/a", "--tags", "db;web"});
    CHECK(restoring_arguments(own, true).empty());
}

TEST_CASE("proxmox: a new VM under a guarded ID is told from an edit") {
    const Keys before{{"smbios1", "uuid=1"}, {"meta", "ctime=5"}};
    const auto is_other = [&](const char* smbios, const char* meta, bool has_hook) {
        Keys now{{"smbios1", smbios}, {"meta", meta}};
        now["hookscript"] = has_hook ? our_hook_script : "nas:snippets/of-the-template";
        return is_other_vm(before, now);
    };
    CHECK_FALSE(is_other("uuid=2", "ctime=5", true));
    CHECK_FALSE(is_other("uuid=1,serial=7", "ctime=5", false));
    CHECK(is_other("uuid=2", "ctime=9", true));
    CHECK(is_other("uuid=2", "ctime=5", false));
    CHECK_FALSE(is_other_vm({}, before));
}

TEST_CASE("proxmox: a removed guest is known again after its restore, and no other is") {
    const Keys vm{{"smbios1", "uuid=1"}, {"meta", "ctime=5"}, {"name", "db"}};
    const Keys container{{"rootfs", "san:a"}, {"net0", "hwaddr=A"}, {"hostname", "db"}};
    const Keys offline{{"rootfs", "san:a"}, {"hostname", "db"}};
    struct Row {
        const char* why;
        Keys before;
        Keys changes;
        bool is_same;
    };
    const Row rows[] = {
        {"a backup", vm, {{"name", "old"}}, true},
        {"one from before `vm guard`", vm, {{"hookscript", ""}, {"meta", "ctime=5,uid=7"}}, true},
        {"a clone of its sibling", vm, {{"smbios1", "uuid=2"}}, false},
        {"a new VM with a fixed uuid", vm, {{"hookscript", ""}, {"meta", "ctime=9"}}, false},
        {"a template", vm, {{"template", "1"}}, false},
        {"a container under its ID", vm, {{"rootfs", "san:a"}}, false},
        {"a container's backup", container, {{"rootfs", "nas:b"}}, true},
        {"a container's clone", container, {{"net0", "hwaddr=B"}}, false},
        {"a new container with a fixed address", container, {{"hookscript", ""}}, false},
        {"a container without a card", offline, {}, true},
        {"another one", offline, {{"hostname", "web"}}, false},
        {"no record", {}, {}, false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Keys now = row.changes;
        now.insert(row.before.begin(), row.before.end());
        now.emplace("hookscript", our_hook_script);
        CHECK(is_same_guest(identity_of(row.before), now) == row.is_same);
    }
}

TEST_CASE("proxmox: a twin has the same uuid, address or written disk") {
    struct Row {
        const char* key;
        const char* value;
        const char* shared;
    };
    constexpr Row rows[] = {
        {"smbios1", "uuid=1", "1"},
        {"net1", "virtio=BC:24:11:00:00:01,bridge=vmbr0", "BC:24:11:00:00:01"},
        {"net0", "name=eth0,ip=192.0.2.7/24", "192.0.2.7"},
        {"ipconfig0", "ip6=2001:db8::7/64", "2001:db8::7"},
        {"scsi1", "/dev/mapper/data,backup=0", "/dev/mapper/data"},
        {"mp0", "/srv/data,mp=/data,shared=1", "/srv/data"},
        {"args", "-drive file=/dev/mapper/data,format=raw", "/dev/mapper/data"},
        {"net0", "name=eth0,bridge=vmbr0,ip=dhcp,gw=192.0.2.1", ""},
        {"ide2", "nas:iso/a.iso,media=cdrom", ""},
        {"mp0", "/srv/data,mp=/data,ro=1", ""},
    };
    for (const Row& row : rows) {
        CAPTURE(row.value);
        Survey cluster;
        cluster.guests["101"].settings = {{"scsi0", "san:vm-101-disk-0"}, {row.key, row.value}};
        cluster.guests["102"].settings = {{"scsi0", "san:vm-102-disk-0"}, {row.key, row.value}};
        CHECK(twin_of(cluster, "102").value_or(Twin{}).shared == row.shared);
        cluster.guests["101"].settings["template"] = "1";
        CHECK_FALSE(twin_of(cluster, "102"));
    }
}

TEST_CASE("proxmox: a task's title names its type and its user, unless it was cut") {
    const auto task = parse_task_title("task UPID:n1:0A:0B:0C:qmstop:101:ann@pve!deploy:");
    CHECK(task.value().type == "qmstop");
    CHECK(task.value().user == "ann@pve!deploy");
    CHECK(parse_task_title("task UPID:n1:0A:0B:0C:qmstop:101:an").value().user.empty());
    CHECK_FALSE(parse_task_title("task UPID:n1:0A"));
    CHECK_FALSE(parse_task_title("pvedaemon worker"));
    const TaskRecord record{TaskRecord::Kind::by_user, "the task qmstop"};
    CHECK(parse_task_record(to_text(record)) == record);
    CHECK_FALSE(parse_task_record(""));
}

}  // namespace
}  // namespace inquest::proxmox::protection_test
