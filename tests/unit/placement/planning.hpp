// Hosts with free memory and findings, and the plan for them as a short text.
#pragma once

#include "heartbeat/placement/plans.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <utility>

namespace inquest::test::planning {

using namespace placement;

inline constexpr std::int64_t some_time = 10'000;

inline Host host(int number, std::uint32_t free_mib = 4096, std::uint16_t vcpus = 4) {
    Host result{.member = id(number)};
    result.resources = {
        .as_of = 1'000'000, .ready = true, .memory = {8192, free_mib}, .vcpus = vcpus};
    return result;
}

/// What the plan says: "vm1->n2", or why it waits: "vm1 no-memory".
inline std::string next_of(const VmsTold& guests, const Hosts& hosts,
                           std::int64_t wall_seconds = some_time) {
    const VmPlan plan = plan_vms(guests.told.state, hosts, wall_seconds);
    if (plan.next) {
        const ClusterEntry said = entry(*plan.next);
        CHECK(word(check(guests.told.state, said)) == "accepted");
        return guests.vms().vm(plan.next->uuid)->name + "->n" +
               std::to_string(plan.next->member.value);
    }
    if (plan.waiting.empty()) return "";
    const WaitingVm& first = plan.waiting.front();
    CHECK_FALSE(describe(guests.told.state, first).empty());
    return guests.vms().vm(first.vm)->name + " " + std::string(word(first.blocker));
}

struct Guests : VmsTold {
    void add(int number, int owner = 0, const std::string& group = "") {
        VmGuarded said = guarded(number);
        said.settings.group = group;
        accept(said);
        if (owner != 0) accept(given(number, owner));
    }
};

inline Host with(Host host, Findings findings) {
    host.findings = std::make_shared<const Findings>(std::move(findings));
    return host;
}

inline Host finds(int number, Finding::Kind kind, std::uint32_t free_mib = 4096) {
    return with(host(number, free_mib), {{kind, "no bridge br0", 0, {uuid(1)}}});
}

}  // namespace inquest::test::planning
