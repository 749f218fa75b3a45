#include "heartbeat/daemon/membership/ledger_requests.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/membership/asked_changes.hpp"
#include "heartbeat/daemon/membership/lost_majority.hpp"
#include "heartbeat/daemon/membership/recovering.hpp"
#include "heartbeat/guests/unguarded_runs.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/back_end.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <string_view>
#include <variant>

namespace inquest::daemon {
namespace {

/// How long the ledger tries to commit a change, unless the request names another time.
constexpr Duration request_time = std::chrono::seconds(60);
constexpr std::chrono::seconds token_life = std::chrono::hours(1);

Wall read_wall() { return Wall(read_clock(CLOCK_REALTIME)); }

void describe_keeper(const VmUnguarded& unguarded, const ClusterState& state,
                     nlohmann::ordered_json& reply) {
    const std::string_view definition = state.vms.vm(unguarded.uuid)->settings.definition.text();
    if (const AgreedMember* keep_node = state.member(unguarded.keep_node))
        reply["keeper"] = keep_node->name;
    else
        reply["leaves_copies"] = domain::back_end_of(definition).defines_on_each_node;
}

/// A VM that was guarded from a leftover definition counts as stopped, and may run on another node.
std::optional<wire::ErrorMessage> second_copy_error(const wire::Change& change,
                                                    const AgreementRunner& runner) {
    const auto* start = std::get_if<wire::VmTargetChange>(&change);
    if (start == nullptr || start->target_role != TargetRole::running) return std::nullopt;
    const ClusterState& state = runner.agreement().state();
    const GuardedVm* vm = state.vms.vm(std::string_view(start->vm));
    if (vm == nullptr || vm->owner || vm->target_role == TargetRole::running) return std::nullopt;
    const AgreedMember* host =
        state.member(runner.vm_view().unowned_runner(vm->uuid, read_clocks().now));
    if (host == nullptr || host->name == start->node) return std::nullopt;
    return wire::ErrorMessage{vm->name + " is not started",
                              "it already runs on " + host->name + ", without an owner",
                              "guard it on " + host->name};
}

}  // namespace

Reply LedgerRequests::reply(const wire::Request& request, const LedgerContext& known,
                            AgreementRunner* runner) {
    if (request.verb == wire::Verb::ledger) return ledger_reply(known);
    if (known.runner == nullptr) return no_ledger_reply(known);
    if (request.verb == wire::Verb::ask) return ask(request, *runner);
    if (request.verb == wire::Verb::handling) return handling_reply(known, request.request);
    if (request.verb == wire::Verb::token)
        return token_reply(known, request.node, *request.secret,
                           wall_seconds() + token_life.count());
    if (request.verb == wire::Verb::state_text) return state_text_reply(known);
    if (request.verb == wire::Verb::recover) return recover(*request.recovery, known);
    if (request.verb == wire::Verb::probe) {
        runner->retry_probes();
        return std::string("{}");
    }
    return backup_reply(known, wall_phrase(read_wall()));
}

/// The next start carries out the recovery, from what is on the disk and nothing else. So this run
/// exits at once, before it can vote or accept another entry.
std::string LedgerRequests::recover(const wire::RecoveryOrder& order, const LedgerContext& known) {
    constexpr const char* what = "cannot start a new generation";
    const auto refused = [&](std::string why, std::string remedy) {
        return wire::to_text(
            wire::ErrorReply{{what, std::move(why), std::move(remedy)}, wire::Exit::failed});
    };
    if (const auto obstacle = obstacle_to(order, known))
        return refused(obstacle->why, obstacle->remedy);
    const ledger::Ledger& ledger = known.runner->agreement().ledger();
    const ConfirmedRecovery confirmed{.generation = order.generation + 1,
                                      .term = ledger.term(),
                                      .vote = ledger.vote(),
                                      .last = ledger.log().last(),
                                      .incarnation = identity_.incarnation,
                                      .boot_tag = identity_.boot_tag,
                                      .wall_seconds = wall_seconds(),
                                      .user = order.user};
    if (const auto problem = files::write_own_file(recover_file(state_), recovery_text(confirmed),
                                                   files::Readers::owner))
        return refused(problem->message, "wait, then run the command again");
    journal_.log(
        Level::error,
        fmt::format(
            "{} declared the quorum of generation {} lost: restarting to begin generation {}",
            order.user, order.generation, confirmed.generation));
    exit_soon_();
    return nlohmann::ordered_json{{"generation", confirmed.generation}}.dump();
}

/// Only a node that has joined by its own ledger knows the state that a change refers to.
std::string LedgerRequests::ask(const wire::Request& request, AgreementRunner& runner) {
    const ClusterState& state = runner.agreement().state();
    const AgreedMember* self = state.member(identity_.self);
    if (self == nullptr || self->join_state != AgreedMember::JoinState::joined)
        return wire::to_text(wire::ErrorReply{
            {"cannot submit the change", "this node has not joined its cluster yet",
             "run it on a member; `inquest join` here shows what is missing"},
            wire::Exit::failed});
    const auto* guarded = std::get_if<wire::VmGuardChange>(&*request.change);
    AskedHere here{
        {identity_.self, identity_.incarnation, identity_.boot_tag},
        guarded == nullptr || guarded->keeps_definition ? nullptr : find_domain_(guarded->vm)};
    if (const auto twin = second_copy_error(*request.change, runner))
        return wire::to_text(wire::ErrorReply{*twin, wire::Exit::failed});
    if (const auto doubt = here.found == nullptr
                               ? std::nullopt
                               : guests::unconfirmed_stop(state, runner.agreement().vm_hosts(),
                                                          identity_.self, *here.found))
        return wire::to_text(wire::ErrorReply{*doubt, wire::Exit::failed});
    if (here.found != nullptr && last_definition_.text() != here.found->definition)
        last_definition_ = VmDefinition(here.found->definition);
    here.digested = last_definition_;
    here.seconds_ahead = runner.agreement().seconds_ahead().value_or(0);
    auto entry = entry_for(*request.change, state, here);
    if (!entry) return wire::to_text(wire::ErrorReply{entry.error(), wire::Exit::failed});
    if (auto* lifted = std::get_if<HoldLifted>(&entry->body))
        lifted->last_fence_age = Duration::zero();  // an administrator's request skips the delay
    nlohmann::ordered_json reply;
    if (const auto* invited = std::get_if<Invited>(&entry->body))
        reply["id"] = invited->member.id.value;
    if (const auto* again = std::get_if<Reinvited>(&entry->body)) {
        reply["id"] = again->member.value;
        reply["anew"] = true;
        reply["was_used"] = is_token_used(*state.member(again->member));
    }
    if (const auto* unguarded = std::get_if<VmUnguarded>(&entry->body))
        describe_keeper(*unguarded, state, reply);
    if (entry->secret) reply["secret"] = wire::hex(*entry->secret);
    if (entry->more) reply["more"] = true;
    const Duration time = request.within.value_or(request_time);
    reply["request"] = wire::to_text(runner.ask(std::move(entry->body), time));
    return reply.dump();
}

}  // namespace inquest::daemon
