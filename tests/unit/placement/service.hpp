// A cluster whose hosts report findings, for the tests of recovery, order and wishes.
#pragma once

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/recovery.hpp"
#include "heartbeat/placement/wishes.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <set>
#include <string>

namespace inquest::test {

struct Service : VmsTold {
    using Fact = placement::Finding::Kind;

    Service() {
        told.accept(FencePlanSet{id(3), plan({"pdu-a"})});
        for (const int number : {1, 2, 3})
            hosts.push_back({.member = id(number),
                             .resources = {.as_of = 1'000'000,
                                           .ready = true,
                                           .memory = {8192, 4096},
                                           .vcpus = 8},
                             .ready_for = 1h,
                             .is_vote_needed = false});
    }

    /// On that member; 0: it has no owner yet.
    void add(int vm, int member, const ServiceOptions& options = {}, std::uint16_t priority = 0) {
        VmSettings settings = vm_settings();
        settings.priority = priority;
        set_service_options(settings, options);
        accept(guarded(vm, settings));
        if (member != 0) accept(given(vm, member));
    }

    placement::Host& host(int member) { return hosts.at(static_cast<std::size_t>(member - 1)); }

    void report(int member, Fact kind, int vm, const std::string& subject = "") {
        auto& findings = host(member).findings;
        placement::Findings all = findings ? *findings : placement::Findings{};
        all.push_back({kind, subject, static_cast<std::uint32_t>(subject.size()), {uuid(vm)}});
        findings = std::make_shared<const placement::Findings>(std::move(all));
    }

    /// The next entry of the recovery, which is committed; or else what happens to the first VM.
    std::string recover(const std::set<VmUuid>& overdue = {}) {
        const placement::RecoveryPlan plan = plan_recovery(told.state, hosts, wall, overdue);
        if (!plan.next) return plan.troubles.empty() ? "" : describe(told.state, plan.troubles[0]);
        accept(*plan.next);
        const auto* move = std::get_if<VmMoveOrdered>(&*plan.next);
        return move == nullptr ? "fence" : text_of(*move);
    }

    std::string fulfil_wishes() {
        const auto move = plan_wishes(told.state, hosts, wall);
        if (move) accept(*move);
        return move ? text_of(*move) : "";
    }

    /// The next assignment, which is committed.
    std::string start(const std::set<VmUuid>& overdue = {}) {
        const placement::VmPlan plan = plan_vms(told.state, hosts, wall, overdue);
        if (!plan.next) return "";
        accept(*plan.next);
        return vms().vm(plan.next->uuid)->name + " n" + std::to_string(plan.next->member.value);
    }

    /// The move of the VM succeeds.
    void arrive(int number) {
        const int to = vm(number).destination.value;
        const std::uint64_t epoch = vm(number).epoch;
        accept(released(number, vm(number).owner->member.value, epoch));
        accept(given(number, to, epoch + 1));
    }

    std::string text_of(const VmMoveOrdered& order) const {
        return vms().vm(order.uuid)->name + " n" + std::to_string(order.move.to.value) + " " +
               std::string(word(order.move.cause));
    }

    placement::Hosts hosts;
    std::int64_t wall = 1'000'000;
};

}  // namespace inquest::test
