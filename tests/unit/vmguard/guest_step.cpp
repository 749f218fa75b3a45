#include "vmguard/lanes/guest_step.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/libvirt/autostart.hpp"
#include "vmguard/proxmox/context.hpp"
#include "vmguard/write_watch.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <unistd.h>

namespace inquest::vmguard::guest_step_test {
namespace {

using namespace std::chrono_literals;

std::string shown_in(const storage::Tree& run) {
    std::string text;
    for (const files::StepFailure& one : files::failed_steps_of(run.root, "inquest-guardd"))
        text += one.what + " (" + one.cause + ")";
    return text;
}

}  // namespace

TEST_CASE("guest step: a success ends only the failure of its own guest") {
    const storage::Tree run;
    GuestStep step(run.root, "cannot start", GuestStep::retried);
    step.record("100", Error{"no room"});
    step.record("101", Error{"locked"});
    step.record("102", std::nullopt);
    CHECK(shown_in(run) == "cannot start (100: no room; 101: locked)");
    step.record("100", std::nullopt);
    CHECK(shown_in(run) == "cannot start (101: locked)");
    step.record("101", std::nullopt);
    CHECK(shown_in(run).empty());
}

TEST_CASE("guest step: a failure that no try follows expires") {
    const storage::Tree run;
    const proxmox::Context context([](const std::string&) {}, run.root);
    const Instant before = boot_now();
    for (GuestStep* step :
         {&context.boot_starts, &context.unguardings, &context.unmappings, &context.insertions,
          &context.task_entries, &context.bulk_stops, &context.move_marks})
        step->record("100", Error{"refused"});
    const Instant failed = boot_now();
    context.expire_failures(before + 59s);
    CHECK(files::failed_steps_of(run.root, "inquest-guardd").size() == 7);
    context.expire_failures(failed + 1min);
    CHECK(shown_in(run) ==
          "could not stop unguarded guests (100: refused)"
          "could not write to the task list (100: refused)");
    context.expire_failures(failed + 15min);
    CHECK(shown_in(run).empty());
}

TEST_CASE("guest step: disks that cannot be recorded are a failure until they can") {
    const storage::Tree run;
    boost::asio::io_context io;
    const auto work = boost::asio::make_work_guard(io);
    StorageLanes lanes(io);
    GuestStep step(run.root, "cannot record", GuestStep::retried);
    WriteWatch watch(run.root, lanes, step, [](const std::string&) {});
    ListedVm vm{.name = "web", .run_state = ListedVm::RunState::running, .pid = ::getpid()};
    const auto record_at = [&](Instant now) {
        watch.update_from(vm, writes::LendLocks::no, now);
        REQUIRE(io.run_one_for(1min) == 1);
    };
    run.put("guard.open", "a file in place of the folder");
    record_at(Instant(1h));
    CHECK(shown_in(run).starts_with("cannot record (web: " + (run.root / "guard.open").string()));
    std::filesystem::remove(run.root / "guard.open");
    record_at(Instant(2h));
    CHECK(shown_in(run).empty());
}

TEST_CASE("guest step: an autostart that libvirt refuses has its cause") {
    REQUIRE(virInitialize() == 0);
    const std::vector<Autostart> starts = retry_autostart(Connection());
    REQUIRE(starts.size() == 2);
    CHECK(starts[0].kind == "pool");
    CHECK(starts[1].kind == "domain");
    for (const Autostart& one : starts) CHECK_FALSE(message_or_empty(one.error).empty());
}

}  // namespace inquest::vmguard::guest_step_test
