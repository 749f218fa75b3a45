#include "vmguard/lanes/guest_step.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "tests/unit/vmguard/tree.hpp"
#include "vmguard/proxmox/context.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <string>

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
    for (GuestStep* step : {&context.boot_starts, &context.unguardings, &context.unmappings,
                            &context.task_entries, &context.bulk_stops})
        step->record("100", Error{"refused"});
    const Instant failed = boot_now();
    context.expire_failures(before + 59s);
    CHECK(files::failed_steps_of(run.root, "inquest-guardd").size() == 5);
    context.expire_failures(failed + 1min);
    CHECK(shown_in(run) ==
          "could not stop unguarded guests (100: refused)"
          "could not write to the task list (100: refused)");
    context.expire_failures(failed + 15min);
    CHECK(shown_in(run).empty());
}

}  // namespace inquest::vmguard::guest_step_test
