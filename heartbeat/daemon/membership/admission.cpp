#include "heartbeat/daemon/membership/admission.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"

#include <fmt/format.h>

#include <chrono>

namespace inquest::daemon {
namespace {

constexpr Duration boot_retry_delay = std::chrono::seconds(5);

}  // namespace

agreement::OwnStatus Admission::own_status() const {
    return {.self = port_.identity().self,
            .incarnation = port_.identity().incarnation,
            .boot_tag = port_.identity().boot_tag,
            .invitation = secret_ ? std::optional(wire::digest(*secret_)) : std::nullopt,
            .watchdog = watchdog_,
            .guests = guests_,
            .durable = port_.agreement().is_durable(),
            .machine = MachineId(port_.identity().machine),
            .enforces_lease = enforces_lease_,
            .may_have_watchdog = may_have_watchdog_};
}

void Admission::submit_next() {
    if (port_.agreement().coordinator() == no_member_id || error_) return;
    const AgreedMember* self = port_.state().member(port_.identity().self);
    const bool joined = self != nullptr && self->join_state == AgreedMember::JoinState::joined;
    if (joined && secret_) {
        secret_.reset();
        on_joined_();
    }
    std::optional<RequestId>& open = joined ? boot_request_ : join_request_;
    if (open || (joined && read_clocks().now < retry_boot_at_)) return;
    if (auto body = agreement::next_self_report(port_.state(), own_status()))
        port_.ask_tracked(open, std::move(*body), own_request_time);
}

void Admission::take(const agreement::Answered& answered) {
    using Stage = agreement::RequestStatus::Stage;
    const EntryRefusal outcome = answered.status.outcome;
    const bool done = answered.status.stage == Stage::handled && outcome == EntryRefusal::none;
    if (answered.request == join_request_) {
        join_request_.reset();
        const bool used_before =
            outcome == EntryRefusal::joined_already && !port_.state().founded();
        if (used_before) {
            refused_invitation_ = outcome;
            fail(
                "the token was used before, and this node has lost its state since: run "
                "`inquest reset-node` here, remove this node on a member, and invite it again");
        } else if (!done && outcome != EntryRefusal::none &&
                   outcome != EntryRefusal::joined_already) {
            refused_invitation_ = outcome;
            fail(fmt::format(
                "the invitation was not accepted ({}): run `inquest invite` for this node again, "
                "and `inquest join` here with the new token",
                word(outcome)));
        }
    }
    if (answered.request == boot_request_) {
        boot_request_.reset();
        wait_for_former_machine(outcome == EntryRefusal::other_machine);
        if (outcome == EntryRefusal::other_boot || outcome == EntryRefusal::old_incarnation) {
            fail(fmt::format(
                "this boot is not accepted ({}): another machine runs as this node, or its state "
                "is an old copy: remove it, reset it and invite it again",
                word(outcome)));
        }
    }
}

void Admission::fail(std::string why) {
    error_ = std::move(why);
    journal_.log(Level::error, *error_);
}

/// This node has moved to other hardware, and its VMs may still run on the old machine. The cluster
/// accepts this boot once that machine is proven off.
void Admission::wait_for_former_machine(bool waits) {
    if (!waits) return not_accepted_.reset();
    retry_boot_at_ = read_clocks().now + boot_retry_delay;
    if (not_accepted_) return;
    not_accepted_ = fmt::format(
        "another machine ran as {0} before, and may still run its guarded VMs: the cluster accepts "
        "this one when that one is proven off: see `inquest explain {0}` on another node; if you "
        "have powered it off: `inquest confirm-off {0}` there",
        port_.name());
    journal_.log(Level::warning, *not_accepted_);
}

}  // namespace inquest::daemon
