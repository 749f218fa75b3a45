// A node starts a few VMs at a time, and the others wait without harm.
#include "tests/unit/vmguard/worlds.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard::start_turns_test {
namespace {

using Numbers = std::vector<int>;

VmUuid uuid_of(int number) {
    VmUuid uuid = web;
    uuid.back() = static_cast<VmUuid::value_type>(number);
    return uuid;
}

/// A node that has got VM 7 first, and VM 1 last. No start ends by itself.
struct Crowded {
    Crowded() {
        for (int number = 1; number <= 7; ++number) {
            const VmUuid uuid = uuid_of(number);
            duty.vms.push_back({.uuid = uuid,
                                .name = "web",
                                .owner = "n1",
                                .epoch = 2,
                                .goal = wire::VmGoal::run,
                                .digest = wire::definition_digest(xml_of(uuid), {}),
                                .ownership_index = static_cast<std::uint64_t>(20 - number)});
            listing.vms.push_back({.uuid = uuid, .name = "web", .marked = true});
        }
    }

    Clocks now() const { return {at(clock), 1'790'000'000s + clock, clock}; }
    ListedVm& listed(int number) { return listing.vms.at(static_cast<std::size_t>(number - 1)); }

    /// Returns the VMs whose starts the step has requested.
    Numbers step(Duration later = 10ms) {
        clock += later;
        duty.lease = {now().reading(), 1h};
        reconciler.receive(duty, now());
        listing.asked = now().now;
        reconciler.receive_listing(listing, now());
        const Tasks tasks = reconciler.step(now());
        if (tasks.records) reconciler.records_written(write_error, now());
        for (const wire::DefinitionChunkRequest& wanted : tasks.piece_requests) {
            const std::string xml = xml_of(wanted.uuid);
            const auto bytes = static_cast<std::uint32_t>(xml.size());
            reconciler.receive(wire::DefinitionPiece{wanted.uuid, wanted.digest, {}, bytes, 0, xml},
                               now());
        }
        for (const auto& check : tasks.write_checks)
            reconciler.checked_writes(check.first, std::nullopt, now());
        if (on_dead_storage && tasks.disk_searches.contains(*on_dead_storage))
            reconciler.located(*on_dead_storage, {{.storage = "/nfs", .name = "/nfs/web"}});
        for (const domain::DiskProbe& probe : tasks.disk_reads)
            reconciler.read_disk(probe, {domain::DiskRead::Outcome::failed, "I/O error"}, now());
        Numbers started;
        for (const ActionRequest& request : tasks.requests) {
            if (request.action == VmAction::start)
                started.push_back(static_cast<int>(request.uuid.back()));
        }
        return started;
    }

    Numbers starts_within(Duration time) {
        Numbers all;
        for (const Duration end = clock + time; clock < end;) {
            for (const int number : step(100ms)) all.push_back(number);
        }
        return all;
    }

    void finish(int number, const std::optional<ActionError>& error = std::nullopt) {
        if (!error) listed(number).run_state = ListedVm::RunState::running;
        reconciler.done({VmAction::start, uuid_of(number), error}, now());
    }

    wire::VmStatus seen(int number) const {
        return reconciler.status(now()).vms.at(static_cast<std::size_t>(number - 1));
    }

    Reconciler reconciler{libvirt_xml(), {}};
    Duration clock = 100s;
    wire::DesiredState duty{.member = MemberId(1), .node = "n1", .incarnation = Incarnation(7)};
    Listing listing;
    std::optional<Error> write_error;
    std::optional<VmUuid> on_dead_storage;
};

TEST_CASE_FIXTURE(Crowded, "start turns: four at once, in the order in which the node got them") {
    CHECK(starts_within(5s) == Numbers{4, 5, 6, 7});
    CHECK(seen(3).why == "it waits until others have started");
    finish(5);
    CHECK(starts_within(200ms) == Numbers{3});
    finish(7);
    finish(3);
    CHECK(starts_within(200ms) == Numbers{1, 2});
}

TEST_CASE_FIXTURE(Crowded, "start turns: inquestd learns the limit, and which VMs wait") {
    listing.starts_at_once = 2;
    CHECK(starts_within(5s) == Numbers{6, 7});
    const wire::GuardStatus status = reconciler.status(now());
    CHECK(status.starts_at_once == 2);
    CHECK(status.services.at(4).awaits_start_turn);
    CHECK_FALSE(status.services.at(5).awaits_start_turn);
}

TEST_CASE_FIXTURE(Crowded, "start turns: a higher priority passes those that the node got first") {
    listing.starts_at_once = 1;
    duty.vms.at(0).priority = 5;
    duty.vms.at(2).priority = 9;
    for (const int number : {3, 1, 7}) {
        CHECK(starts_within(1s) == Numbers{number});
        finish(number);
    }
}

TEST_CASE_FIXTURE(Crowded, "start turns: a long wait is no failure, and uses up no permit") {
    listing.starts_at_once = 1;
    for (int number = 7; number >= 1; --number) {
        CHECK(starts_within(50s) == Numbers{number});
        CHECK(seen(1).state == (number == 1 ? wire::VmState::starting : wire::VmState::absent));
        CHECK_FALSE(reconciler.answer({.uuid = uuid_of(number), .marked = true}, now()));
        finish(number);
    }
    CHECK(reconciler.status(now()).failures.empty());
}

TEST_CASE_FIXTURE(Crowded, "start turns: a start that hangs loses its turn after a minute") {
    listing.starts_at_once = 1;
    CHECK(starts_within(59s) == Numbers{7});
    CHECK(starts_within(2s) == Numbers{6});
}

TEST_CASE_FIXTURE(Crowded, "start turns: a locked VM tries again behind the others") {
    listing.starts_at_once = 1;
    CHECK(starts_within(1s) == Numbers{7});
    finish(7, ActionError{ActionError::Kind::locked, "locked"});
    for (const int number : {6, 5, 4, 3, 2, 1, 7}) {
        CHECK(starts_within(10s) == Numbers{number});
        finish(number);
    }
}

TEST_CASE_FIXTURE(Crowded, "start turns: a VM whose storage fails lets the others go first") {
    listing.starts_at_once = 1;
    on_dead_storage = uuid_of(6);
    CHECK(starts_within(20s) == Numbers{7});
    finish(7);
    CHECK(starts_within(1s) == Numbers{5});
}

TEST_CASE_FIXTURE(Crowded, "start turns: a full state disk holds no VM that has its record") {
    listing.starts_at_once = 1;
    CHECK(starts_within(1s) == Numbers{7});
    write_error = Error{"no space left"};
    finish(7, ActionError{ActionError::Kind::locked, "locked"});
    CHECK(starts_within(10s) == Numbers{7});
}

TEST_CASE_FIXTURE(Crowded, "start turns: the platform's own start does not wait in the hook") {
    CHECK(starts_within(1s) == Numbers{4, 5, 6, 7});
    listed(1).is_start_waiting = true;
    CHECK(starts_within(200ms) == Numbers{1});
}

TEST_CASE_FIXTURE(Crowded, "start turns: a VM that is stopped while it waits never starts") {
    CHECK(starts_within(1s) == Numbers{4, 5, 6, 7});
    duty.vms[2].goal = wire::VmGoal::stop;
    finish(7);
    CHECK(starts_within(1s) == Numbers{2});
    CHECK(seen(3).state == wire::VmState::gone);
}

}  // namespace
}  // namespace inquest::vmguard::start_turns_test
