#include "vmguard/domain/claims.hpp"

#include <doctest/doctest.h>

#include <map>

namespace inquest::domain::domain_claims_test {
namespace {

using Kind = Identity::Kind;

Disk at_path(const char* path) { return {.source = {.kind = Source::Kind::file, .path = path}}; }

Disk image(const char* name, const char* monitor) {
    return {
        .source = {
            .kind = Source::Kind::network, .protocol = "rbd", .name = name, .hosts = {monitor}}};
}

Disk with(Disk disk, bool Disk::*flag) {
    disk.*flag = true;
    return disk;
}

Identify on_node(const std::string& node) {
    return [node](const Source& source) -> Identity {
        if (source.kind == Source::Kind::network) return network_identity(source);
        const std::map<std::string, Identity> all{
            {"/dev/sdb", {Kind::lun, "wwn:1", "wwn:1"}},
            {"/dev/by-id", {Kind::lun, "wwn:1", "wwn:1"}},
            {"/dev/sdb1", {Kind::lun, "wwn:1-part1", "wwn:1"}},
            {"/dev/sdb2", {Kind::lun, "wwn:1-part2", "wwn:1"}},
            {"/dev/drbd0", {Kind::local_device, node + ":147:0", node + ":147:0"}},
            {"/local", {Kind::local_file, node + "#7", node}},
            {"/srv/top", {Kind::shared, "nfs#1", "nfs"}},
            {"/srv/base", {Kind::shared, "nfs#2", "nfs"}}};
        return all.at(source.path);
    };
}

TEST_CASE("claims: a file keeps the name that it was agreed under, whichever mount gave it") {
    const auto on = [](const std::string& storage,
                       const std::vector<std::string>& names) -> Identify {
        return [=](const Source& source) -> Identity {
            return {Kind::shared, storage + (source.path.ends_with("top") ? "#1" : "#2"), storage,
                    names};
        };
    };
    const Identify old_release = on("nfs:/iso", {}),
                   here = on("nfs:/vms", {"nfs:/iso", "nfs:/vms"});
    const Disk base = at_path("/vms/base"), top = at_path("/vms/top");
    const auto stored = agreed_disks({base}, old_release);
    CHECK(is_agreed(here(base.source), stored));
    CHECK_FALSE(is_agreed(here(top.source), stored));
    CHECK(agreed_disks({base}, here, stored) == stored);
    CHECK(agreed_disks({base}, on("nfs:/vms", {"nfs:/vms", "nfs:/iso"}), stored) == stored);
    CHECK(agreed_disks({top}, here, stored) == agreed_disks({top}, old_release));
    CHECK(agreed_disks({base}, here) == agreed_disks({base}, on("nfs:/vms", {})));
    Claims claims;
    Claimant{claims, "1", "web"}.claim_agreed(stored, {base});
    CHECK(collision(claims, "2", {at_path("/link/base")}, here).has_value());
    CHECK_FALSE(collision(claims, "2", {top}, here).has_value());
}

TEST_CASE("claims: a new disk on a second export is not named after the VM's first export") {
    const Identify identify = [](const Source& source) -> Identity {
        const std::string storage = "nfs:" + source.path.substr(0, 4);
        return {
            Kind::shared, storage + "#" + source.path.substr(5), storage, {"nfs:/ssd", "nfs:/hdd"}};
    };
    const Disk system = at_path("/ssd/1");
    Disk added = at_path("/hdd/2");
    const auto stored = agreed_disks({system}, identify);
    CHECK(agreed_disks({system, added}, identify, stored) ==
          agreed_disks({system, added}, identify));
    added.backing = {system.source};
    CHECK(agreed_disks({added}, identify, stored) == agreed_disks({added}, identify));
}

TEST_CASE("claims: another domain may not write a disk of a guarded VM") {
    Disk overlay = at_path("/srv/top");
    overlay.backing = {at_path("/srv/base").source};
    const Disk lun = at_path("/dev/sdb"), open = with(lun, &Disk::is_shareable);
    struct Row {
        const char* why;
        Disk guarded;
        Disk other;
        bool collides;
    };
    const Row rows[] = {
        {"by another name", lun, at_path("/dev/by-id"), true},
        {"a partition of it", lun, at_path("/dev/sdb1"), true},
        {"the disk around its partition", at_path("/dev/sdb1"), lun, true},
        {"another partition", at_path("/dev/sdb1"), at_path("/dev/sdb2"), false},
        {"a device that only its name identifies", at_path("/dev/drbd0"), at_path("/dev/drbd0"),
         true},
        {"a local file of the same name", at_path("/local"), at_path("/local"), false},
        {"another file of its storage", at_path("/srv/top"), at_path("/srv/base"), false},
        {"the image below its snapshot", overlay, at_path("/srv/base"), true},
        {"by another monitor", image("vms/web", "a"), image("vms/web", "b"), true},
        {"in the default pool", image("rbd/web", "a"), image("web", "a"), true},
        {"in another pool", image("vms/web", "a"), image("ssd/web", "a"), false},
        {"only to read it", lun, with(lun, &Disk::is_readonly), false},
        {"shareable in both", open, open, false},
        {"shareable in the other alone", lun, open, true},
        {"shareable in the guarded one alone", open, lun, true},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Claims claims;
        Claimant{claims, "1", "my web"}.claim_agreed(agreed_disks({row.guarded}, on_node("n1")),
                                                     {row.guarded});
        CHECK(parse_claims("no claim\n" + to_text(claims)) == claims);
        CHECK(collision(claims, "2", {row.other}, on_node("n2")).has_value() == row.collides);
        CHECK_FALSE(collision(claims, "1", {row.other}, on_node("n2")));
    }
}

}  // namespace
}  // namespace inquest::domain::domain_claims_test
