// Whether other nodes may rely on this machine's reset.
#include "heartbeat/watchdog/trust.hpp"

#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace inquest::watchdog::trust_test {
namespace {

/// A physical machine whose kernel cannot suspend it.
struct Root {
    Root() {
        for (const char* name : {"proc", "sys/power", "sys/hypervisor", "etc/systemd/system"})
            std::filesystem::create_directories(folder.path() / name);
        write("proc/cpuinfo", "flags : fpu vmx\n");
    }
    void write(const char* name, const char* text) const {
        std::ofstream(folder.path() / name) << text;
    }
    void link(const char* name, const char* target) const {
        std::filesystem::create_symlink(target, folder.path() / name);
    }
    std::string doubt() const { return why_no_reset_is_certain(folder.path()).value_or(""); }
    bool doubts(const char* words) const { return doubt().find(words) != std::string::npos; }

    reboot_reason::Folder folder;
};

}  // namespace

TEST_SUITE("certain reset") {
    TEST_CASE("a machine that can be paused or suspended is not trusted") {
        const Root root;
        CHECK(root.doubt() == "");
        root.write("sys/power/state", "freeze mem\n");
        CHECK(root.doubts("can be suspended"));
        root.link("etc/systemd/system/sleep.target", "/dev/null");
        CHECK(root.doubt() == "");
        root.write("proc/cpuinfo", "flags : fpu hypervisor\n");
        CHECK(root.doubts("is a virtual machine"));
    }

    TEST_CASE("node.toml tells whether a watchdog will be trusted") {
        const Root root;
        const auto is_trusted = [&](const config::WatchdogConfig& watchdog) {
            return expected_trust(watchdog, root.folder.path()) == Trusted::yes;
        };
        CHECK(is_trusted({.path = "identity:iTCO_wdt"}));
        CHECK_FALSE(is_trusted({.path = "identity:Software Watchdog"}));
        CHECK_FALSE(is_trusted({.door = WatchdogDoor::mux}));
        CHECK(is_trusted({.door = WatchdogDoor::mux, .trusted_because = "tested"}));
        root.write("sys/power/state", "freeze mem\n");
        CHECK_FALSE(is_trusted({.path = "identity:iTCO_wdt"}));
        CHECK_FALSE(can_be_paused(root.folder.path()));
    }

    TEST_CASE("softdog is judged alike with and without watchdog-mux") {
        const Root root;
        const std::filesystem::path& top = root.folder.path();
        std::filesystem::create_directories(top / "sys/class/watchdog/watchdog0");
        root.write("sys/class/watchdog/watchdog0/identity", "iTCO_wdt\n");
        CHECK_FALSE(is_softdog(WatchdogKind::shared, top));
        CHECK(doubt_about(WatchdogKind::shared, top).has_value());
        root.write("sys/class/watchdog/watchdog0/identity", "Software Watchdog\n");
        CHECK(doubt_about(WatchdogKind::software, top).has_value());
        CHECK(doubt_about(WatchdogKind::shared, top) == doubt_about(WatchdogKind::software, top));
    }

    TEST_CASE("the reason that the wizard of 0.5 wrote counts only below level 5") {
        CHECK(overrules_doubt(former_default_reason, 4));
        CHECK_FALSE(overrules_doubt(former_default_reason, 5));
        CHECK(overrules_doubt("tested", 5));
    }

    TEST_CASE("a machine is not trusted if its files cannot be read") {
        const Root root;
        root.link("sys/power/state", "state");
        CHECK(root.doubts("sys/power/state cannot be read"));
        root.link("sys/hypervisor/type", "type");
        CHECK(root.doubts("sys/hypervisor/type cannot be read"));
        std::filesystem::remove(root.folder.path() / "proc/cpuinfo");
        CHECK(root.doubts("proc/cpuinfo cannot be read"));
    }
}

}  // namespace inquest::watchdog::trust_test
