// Proxmox's own settings: `startup`, `onboot` and node maintenance.
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/node_request.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/startup.hpp"

#include <doctest/doctest.h>

namespace inquest::proxmox::settings_test {
namespace {

TEST_CASE("proxmox: the key startup") {
    CHECK(parse_startup("order=2,up=30,down=120") == VmStartup{2, 30, 120});
    CHECK(parse_startup("0") == VmStartup{0});
    CHECK(parse_startup("") == VmStartup{});
    CHECK(parse_startup("99999999999,down=99999999999") ==
          VmStartup{no_start_order - 1, 0, startup_seconds_max});
    for (const char* text : {"order=any", "first", "up=", "wait=3", "order=-1"})
        CHECK(!parse_startup(text));
}

TEST_CASE("proxmox: Start at boot is remembered until its key is deleted") {
    const Keys on{{"onboot", "1"}};
    const Keys off{{"onboot", "0"}};
    CHECK(starts_at_boot(on, off));
    CHECK(starts_at_boot(off, on));
    CHECK(!starts_at_boot(off, off));
    CHECK(!starts_at_boot(on, {}));
    CHECK(with_onboot("onboot: 0\n\n[a]\nonboot: 0\n") == "onboot: 1\n\n[a]\nonboot: 0\n");
    CHECK(with_onboot("#onboot: 0\n[a]\nonboot: 0\n") == "#onboot: 0\n[a]\nonboot: 0\n");
}

TEST_CASE("proxmox: a copy's own file tells its Start at boot") {
    Keys settings{{"onboot", "0"}, {"smbios1", "uuid=2"}, {"meta", "ctime=9"}};
    CHECK(has_users_zero({}, settings));
    settings["hookscript"] = our_hook_script;
    CHECK(starts_at_boot({}, settings));
    CHECK(starts_at_boot({{"onboot", "0"}, {"smbios1", "uuid=1"}}, settings));
    CHECK(has_users_zero({{"onboot", "0"}, {"smbios1", "uuid=2"}}, settings));
    CHECK(!has_users_zero({{"onboot", "1"}, {"smbios1", "uuid=2"}}, settings));
    settings.erase("onboot");
    CHECK(!starts_at_boot({}, settings));
}

TEST_CASE("proxmox: only a later boot starts a guest that Bulk Shutdown has stopped") {
    using Step = BulkStopStep;
    CHECK(next_step({.is_wanted = true}) == Step::return_onboot);
    CHECK(next_step({.is_wanted = true, .runs_on = true}) == Step::forget);
    BulkStop stop{.is_stopped = true, .starts_at_boot = true};
    CHECK(next_step(stop) == Step::return_onboot);
    stop.is_of_this_boot = false;
    CHECK(next_step(stop) == Step::start);
    stop.is_stopped = false;
    CHECK(next_step(stop) == Step::wait);
    stop.starts_at_boot = false;
    CHECK(next_step(stop) == Step::forget);
}

TEST_CASE("proxmox: a damaged status of ha-manager ends no maintenance") {
    const char* status = R"({"node_request":{"n1":{"maintenance":1},"n2":{},"n3":7}})";
    CHECK(is_maintenance_requested(status, "n1") == true);
    for (const char* node : {"n2", "n3", "n4"})
        CHECK(is_maintenance_requested(status, node) == false);
    CHECK(!is_maintenance_requested(R"({"node_request":)", "n1").has_value());
}

}  // namespace
}  // namespace inquest::proxmox::settings_test
