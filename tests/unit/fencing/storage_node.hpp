// One node's decisions about storage devices, with a ledger that commits at once.
#pragma once

#include "heartbeat/fencing/storage_fencing.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <vector>

namespace inquest::test {

/// Member 3 can be cut off by `san`, and switched off by a BMC.
struct StorageNode {
    using Action = fencing::DeviceCommand::Action;
    using Outcome = fencing::CommandResult::Outcome;

    VmsTold told;
    MemberId self;
    fencing::StorageFencing decisions;
    Instant now = Instant{} + 1h;
    bool in_touch = true;
    bool commits = true;  ///< false: its requests are lost
    Instant confirmed_until{};
    RunningVms guests = RunningVms::none;
    bool has_only_own_vms = true;
    fencing::CommandId last_order = 0;
    std::vector<std::string> alerts;

    explicit StorageNode(int member = 3, std::uint32_t boot = 4, const std::string& saved = "")
        : self(id(member)), decisions(self, Incarnation(boot), saved, boot + saved.size()) {
        FenceDevice san = *state().device("san");
        san.covers = {"nfs:san"};
        told.told.accept(FenceDeviceSet{san});
        told.told.accept(FencePlanSet{id(3), plan({"san+bmc-n3", "san", "self"})});
    }
    const ClusterState& state() const { return told.told.state; }
    const fencing::Unfencing& access() const { return decisions.own_access(); }

    /// Steps until nothing more is asked of the ledger: "cancel status on".
    std::string look() {
        std::vector<std::string> words;
        for (bool has_asked = true; has_asked;) {
            const bool has_recent_read_barrier = now < confirmed_until;
            const fencing::Steps steps =
                decisions.step({state(), now, has_recent_read_barrier, in_touch, in_touch, guests,
                                has_only_own_vms});
            words.insert(words.end(), steps.cancel.size(), "cancel");
            for (const fencing::DeviceCommand& order : steps.run) {
                last_order = order.id;
                words.emplace_back(order.action == Action::status ? "status"
                                   : order.action == Action::on   ? "on"
                                                                  : "off");
            }
            for (const fencing::CutAlert& alert : steps.alerts) alerts.push_back(alert.to);
            has_asked = commits && !steps.requests.empty();
            for (const fencing::LedgerRequest& request : steps.requests) {
                if (commits) commit(request);
            }
        }
        return fmt::format("{}", fmt::join(words, " "));
    }
    void commit(const fencing::LedgerRequest& request) {
        told.told.tell(ClusterEntry{.request = request.id,
                                    .asked_by = self,
                                    .body = request.body,
                                    .asked_after = state().index});
        confirmed_until = now + 3s;
    }
    void answer(Outcome outcome) { decisions.take({last_order, outcome, "no route"}, now); }
    void unfence() {
        REQUIRE(look() == "on");
        answer(Outcome::switched);
        REQUIRE(look().empty());
        REQUIRE(access().has_access());
    }
    /// `san` has cut member 3 off, and the BMC of the same level has failed.
    void half_cut() {
        condemn(told.told);
        told.told.accept(begin(told.told, 0, {id(1), id(2)}));
        told.told.accept(test::answer(told.told, 0, id(1)));
        told.told.accept(test::answer(told.told, 1, id(2), FenceStatus::failed));
    }
    void acquit() { told.told.accept(Acquitted{id(3), condemnation(told.told).index}); }
};

}  // namespace inquest::test
