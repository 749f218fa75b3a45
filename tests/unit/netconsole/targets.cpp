// The table [netconsole], and the paths that get a target. The rack tests the kernel's side.
#include "heartbeat/netconsole/targets.hpp"

#include "heartbeat/config/netconsole_reader.hpp"
#include "heartbeat/config/reader.hpp"
#include "tests/unit/reboot_reason/files.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::netconsole::targets_test {
namespace {

const std::string node_toml = "node = \"n1\"\n";
const std::string cluster_toml =
    "cluster = \"lab\"\n"
    "[[path]]\nname = \"lan-a\"\nkind = \"udp\"\nfate = \"sw-a\"\n"
    "[[path]]\nname = \"lan-b\"\nkind = \"udp\"\nfate = \"sw-b\"\n"
    "[[node]]\nname = \"n1\"\nid = 1\n"
    "address = {lan-a = \"192.0.2.1\", lan-b = \"2001:db8::1\"}\n"
    "[[node]]\nname = \"n2\"\nid = 2\n"
    "address = {lan-a = \"192.0.2.2\", lan-b = \"2001:db8::2\"}\n";

/// lan-a is on eth0, and lan-b on a VLAN above a bridge.
struct Machine {
    Machine() {
        host.root = sys.path();
        sys.write("module/netconsole/parameters/oops_only", "Y\n");
        for (const std::string name : {"eth0", "vmbr0", "vmbr0.7"}) {
            sys.write("class/net/" + name + "/type", "1\n");
            sys.write("class/net/" + name + "/flags", "0x1003\n");
        }
        sys.write("class/net/vmbr0/bridge/stp_state", "0\n");
        std::filesystem::create_directory_symlink("../vmbr0",
                                                  sys.path() / "class/net/vmbr0.7/lower_vmbr0");
    }
    TargetPlan plan() const {
        return plan_targets(config::read({node_toml, cluster_toml}).value(), 7742, host);
    }

    reboot_reason::Folder sys;
    Host host{sys.path(), "6.8.12-9-pve", {{"eth0:1", "192.0.2.1"}, {"vmbr0.7", "2001:db8::1"}}};
};

}  // namespace

TEST_CASE("netconsole: it is off without its table") {
    const reboot_reason::Folder etc;
    const auto port_with = [&](const std::string& table) {
        REQUIRE(config::read({node_toml + table, cluster_toml}).has_value());
        etc.write("node.toml", node_toml + table);
        return config::netconsole_port(etc.path()).value_or(0);
    };
    CHECK(port_with("") == 0);
    CHECK(port_with("[netconsole]\n") == 7742);
    CHECK(port_with("[netconsole]\nport = 6666\n") == 6666);
    for (const char* wrong :
         {"[netconsole]\nport = 0\n", "[netconsole]\nprot = 1\n", "netconsole = 1"})
        CHECK_FALSE(config::read({node_toml + wrong, cluster_toml}).has_value());
}

TEST_CASE("netconsole: each IP path gets a broadcast target") {
    const TargetPlan plan = Machine().plan();
    CHECK(plan.obstacles.empty());
    REQUIRE(plan.targets.size() == 2);
    CHECK(plan.targets[0].interface == "eth0");
    CHECK(std::string(plan.targets[0].destination()) == "255.255.255.255");
    CHECK(plan.targets[1].source.text == "2001:db8::1");
    CHECK(std::string(plan.targets[1].destination()) == "ff02::1");
}

TEST_CASE("netconsole: a path that cannot carry a target is left out, with the reason") {
    Machine machine;
    std::string reason;
    SUBCASE("a bridge under Linux 6.12") {
        machine.host.kernel_release = "6.12.38+deb13-amd64";
        reason = "vmbr0.7 uses a bridge";
    }
    SUBCASE("IPoIB") {
        machine.sys.write("class/net/vmbr0.7/type", "32\n");
        reason = "is not Ethernet";
    }
    SUBCASE("an interface that is down") {
        machine.sys.write("class/net/vmbr0.7/flags", "0x1002\n");
        reason = "is down";
    }
    SUBCASE("a dummy") {
        machine.sys.write("class/net/vmbr0.7/flags", "0x83\n");
        reason = "is a dummy";
    }
    SUBCASE("a missing address") {
        machine.host.addresses.pop_back();
        reason = "lan-b has no address";
    }
    const TargetPlan plan = machine.plan();
    REQUIRE(plan.targets.size() == 1);
    CHECK(plan.targets[0].path == "lan-a");
    REQUIRE(plan.obstacles.size() == 1);
    CHECK(plan.obstacles[0].find(reason) != std::string::npos);
}

TEST_CASE_FIXTURE(Machine, "netconsole: Linux 7.0 announces only a panic after which it halts") {
    host.kernel_release = "7.0.2-1-pve";
    sys.write("proc/sys/kernel/panic", "0\n");
    sys.write("kernel/kexec_crash_loaded", "0\n");
    CHECK(plan().targets.size() == 1);
    SUBCASE("a countdown") { sys.write("proc/sys/kernel/panic", "2\n"); }
    SUBCASE("a reboot at once") { sys.write("proc/sys/kernel/panic", "-1\n"); }
    SUBCASE("kdump") { sys.write("kernel/kexec_crash_loaded", "1\n"); }
    CHECK(plan().targets.empty());
    CHECK(plan().obstacles.at(0).starts_with("from Linux 7.0 on"));
    host.kernel_release = "6.17.2-1-pve";
    CHECK(plan().targets.size() == 1);
}

TEST_CASE_FIXTURE(Machine, "netconsole: it needs the module, and a kernel of its own") {
    const auto why = [&] {
        return why_unannounced(config::read({node_toml, cluster_toml}).value(), host);
    };
    sys.write("module/netconsole/parameters/oops_only", "N\n");
    CHECK(why() == "netconsole is in use without oops_only");
    std::filesystem::remove_all(sys.path() / "module");
    host.is_module_installed = [] { return false; };
    CHECK(why() == "this kernel lacks the module netconsole");
    host.is_module_installed = [] { return true; };
    CHECK(why().empty());
    sys.write("run/systemd/container", "lxc\n");
    CHECK(why() == "a container has no kernel of its own");
}

}  // namespace inquest::netconsole::targets_test
