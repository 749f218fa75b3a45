// The guard while it lacks descriptors.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/base/shortage.hpp"
#include "tests/unit/vmguard/tree.hpp"
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/storage/block_device.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cerrno>
#include <sys/resource.h>

namespace inquest::vmguard::shortages_test {

TEST_CASE("shortage: a missing file is none") {
    const storage::Tree tree;
    const service::ShortageWatch watch;
    CHECK(!files::read_start(tree.root / "missing"));
    CHECK(!storage::device_identity(tree.root, "8:0").disk.empty());
    CHECK(!watch.error());
}

TEST_CASE("shortage: a VM is not taken for a container") {
    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &usual) == 0);
    const rlimit none{0, usual.rlim_max};
    ::setrlimit(RLIMIT_NOFILE, &none);
    const bool is_container = proxmox::has_container_processes("999999999");
    ::setrlimit(RLIMIT_NOFILE, &usual);
    CHECK_FALSE(is_container);
}

TEST_CASE("shortage: a read that lacked a descriptor is repeated") {
    const storage::Tree tree;
    const std::filesystem::path file = tree.root / "pid";
    tree.put("pid", "42");
    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &usual) == 0);
    int tries = 0;
    const auto text = service::without_shortage([&] {
        const rlimit limit{++tries == 1 ? 0 : usual.rlim_cur, usual.rlim_max};
        ::setrlimit(RLIMIT_NOFILE, &limit);
        auto read = files::read_start(file);
        ::setrlimit(RLIMIT_NOFILE, &usual);
        return read;
    });
    CHECK(tries == 2);
    CHECK(text.value_or("") == "42\n");
}

TEST_CASE("shortage: an event loop gets a failure instead of waiting") {
    const service::NoWaiting on_event_loop;
    CHECK(service::without_shortage([] { return true; }));
    CHECK_THROWS_AS(service::without_shortage([] { return note_shortage(EMFILE); }),
                    service::Failure);
}

TEST_CASE("shortage: a mark that no listing confirms is not repeated at once") {
    GuardWorld world;
    world.run_state = ListedVm::RunState::running;
    world.marked = false;
    world.blind = true;
    world.say(wire::VmGoal::run, 1);
    world.show();
    world.reconciler.receive_listing({world.now().now, Error{"no descriptors"}}, world.now());
    for (int i = 0; i < 50; ++i) world.step();
    CHECK(std::ranges::count(world.done, VmAction::mark) == 1);
}

}  // namespace inquest::vmguard::shortages_test
