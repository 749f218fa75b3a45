#include "heartbeat/base/files/reading.hpp"
#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/migration/route.hpp"
#include "vmguard/migration/tls_files.hpp"

#include <doctest/doctest.h>

#include <filesystem>

namespace inquest::vmguard::migration::own_setups_test {

namespace fs = std::filesystem;

struct Etc : storage::Tree {
    TlsFiles tls{root};
    Credentials first{"-----BEGIN a\n", "c\n", "k\n"}, second{"A\n", "C\n", "K\n"};
};

TEST_CASE_FIXTURE(Etc, "the TLS files are replaced together or not at all, and leave nothing") {
    tls.write(first);
    CHECK(fs::status(root / "pki/libvirt/private/clientkey.pem").permissions() == fs::perms(0600));
    const fs::path obstacle = root / "pki/libvirt/private/clientkey.pem.next";
    fs::create_directory(obstacle);
    CHECK_THROWS(tls.write(second));
    CHECK(tls.hold(first));
    fs::remove(obstacle);
    tls.write(second);
    CHECK(tls.hold(second));
    tls.remove();
    CHECK(fs::is_empty(root / "pki"));
}

TEST_CASE_FIXTURE(Etc, "an administrator's certificate is never overwritten") {
    tls.write(first);
    const fs::path file = root / "pki/CA/cacert.pem";
    SUBCASE("replaced") { put(file, "-----BEGIN own"); }
    SUBCASE("appended") { put(file, *files::read_start(file) + "-----BEGIN own"); }
    CHECK(tls.foreign_file() == file);
    CHECK(tls.has_own_authority() == files::read_start(file)->starts_with("#"));
    CHECK_THROWS(tls.write(second));
    CHECK(files::read_start(file)->ends_with("own\n"));
}

TEST_CASE_FIXTURE(Etc, "a libvirtd that would admit any client gets no port") {
    put("libvirt/libvirtd.conf", "#ca_file = \"/a\"\n\ntls_no_verify_certificate = 0 # default\r");
    CHECK(!tls.foreign_setup());
    put("libvirt/libvirtd.conf", "  tls_no_verify_certificate = 1");
    CHECK(tls.foreign_setup().value_or("").ends_with("sets tls_no_verify_certificate"));
}

TEST_CASE_FIXTURE(Etc, "a configured URI comes before the managed TLS") {
    CHECK(!route(root, default_migration_uri).is_managed);
    put("migration-tls", "");
    CHECK(route(root, default_migration_uri).is_managed);
    put("node.toml", "[migration]\nuri = 'qemu+ssh://root@{}/system'");
    CHECK(route(root, default_migration_uri).uri == "qemu+ssh://root@{}/system");
    CHECK(!route(root, default_migration_uri).is_managed);
    CHECK(route(root, "qemu+tcp://{}/system").uri == "qemu+tcp://{}/system");
}

}  // namespace inquest::vmguard::migration::own_setups_test
