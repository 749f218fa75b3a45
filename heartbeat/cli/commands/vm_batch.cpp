#include "heartbeat/cli/commands/vm_batch.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/text/stop_text.hpp"
#include "heartbeat/core/cluster/stop_order.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

using VmList = std::vector<api::Vm>;

/// An election or the restart of a daemon is over within this time.
constexpr const char* silence_awaited = "5s";

/// Ends a `cluster stop` that waits only for silent hosts, since a battery may be running out.
class EarlyEnd {
 public:
    std::optional<wire::ErrorReply> of(const api::Status& status, const api::Vms& vms) {
        std::optional<wire::ErrorReply> end = early_end_of_stop(status, vms);
        if (!std::exchange(is_counting_, end.has_value())) patience_.renew();
        return patience_.left() == Duration::zero() ? end : std::nullopt;
    }
    /// Time without a reply does not count: a daemon that has just started hears nobody yet.
    void interrupt() { is_counting_ = false; }

 private:
    Waiting patience_{silence_awaited};
    bool is_counting_ = false;
};

/// Follows the VMs whose new target the cluster has agreed on.
class VmBatch {
 public:
    explicit VmBatch(const Command& command)
        : command_(command),
          stops_(command.verb == Verb::vm_stop || command.verb == Verb::cluster_stop) {}

    bool stops() const { return stops_; }
    Awaited::State goal() const { return stops_ ? Awaited::State::stopped : Awaited::State::runs; }
    std::string what() const { return stops_ ? "not all VMs are stopped" : "not all VMs run"; }

    /// `vm` is from before the request.
    void add(const api::Vm& vm) { open_.push_back(vm); }
    void fail(const wire::ErrorReply& error) { exit_ = refused(error); }

    wire::Exit finish(Waiting& waiting) {
        EarlyEnd early;
        while (!open_.empty()) {
            const auto reply = ask<api::Vms>(command_);
            const std::string blocker = reply ? follow(*reply, waiting) : reply.error().error.what;
            if (open_.empty()) break;
            if (!reply) early.interrupt();
            if (reply && command_.verb == Verb::cluster_stop && exit_ == wire::Exit::healthy) {
                if (const auto end = early.of(ask_or_empty<api::Status>(command_), *reply))
                    return refused(*end);
            }
            if (waiting.goes_on(blocker)) continue;
            fail(waiting.ended(what(),
                               "the cluster continues without this command; see `inquest vm list`",
                               wire::Exit::failed));
            break;
        }
        if (exit_ != wire::Exit::healthy) return exit_;
        if (command_.json) print(R"({"vms":[)" + join(results_, ",") + "]}\n");
        if (!stops_) say(reserve_warning(ask_or_empty<api::Vms>(command_)));
        return exit_;
    }

 private:
    /// Empty while the VM may still reach the goal.
    std::string why_never(const api::Vm& before, const api::Vm* vm) const {
        if (vm == nullptr) return "is no longer guarded";
        if (stops_ != (vm->wanted == TargetRole::stopped || vm->stops_with_cluster))
            return stops_ ? "was started again meanwhile" : "was stopped again meanwhile";
        return !stops_ && is_given_up_since(*vm, before.epoch) ? vm->why : "";
    }

    /// Reports a VM for which there is nothing left to wait for.
    bool settle(const api::Answer<api::Vms>& reply, const api::Vm& before) {
        const api::Vm* vm = vm_by_uuid(reply, before.uuid);
        if (const std::string why = why_never(before, vm); !why.empty()) {
            fail({{what(), label(before) + " " + why,
                   "see `inquest explain " + shell_name(before.name) + "`"},
                  wire::Exit::failed});
            return true;
        }
        if (vm->state == api::VmState::unknown && command_.verb != Verb::cluster_stop &&
            !command_.vm.has_timeout) {
            if (const auto end =
                    wait_for_person(ask_or_empty<api::Status>(command_), *vm, what())) {
                fail(*end);
                return true;
            }
        }
        if (vm_blocker(*vm, {goal()})) return false;
        if (command_.json)
            results_.push_back(vm_json(reply, *vm));
        else
            print(result_line(*vm));
        if (stops_)
            warn_of_last_stop(*vm);
        else
            warn_of_stopped_dependencies(reply, *vm);
        return true;
    }

    /// Returns what the batch waits for.
    std::string follow(const api::Answer<api::Vms>& reply, Waiting& waiting) {
        std::erase_if(open_, [&](const api::Vm& before) { return settle(reply, before); });
        if (open_.empty()) return "";
        VmList left;
        for (const api::Vm& before : open_) left.push_back(*vm_by_uuid(reply, before.uuid));
        const auto queued = std::stable_partition(left.begin(), left.end(), [&](const api::Vm& vm) {
            return stops_ ? vm.wanted == TargetRole::stopped : !vm.awaits_order;
        });
        if (!command_.vm.has_timeout)
            prolong(left, static_cast<std::size_t>(left.end() - queued), waiting);
        return (left.size() > 1 ? std::to_string(left.size()) + " VMs, first for " : "") +
               vm_blocker(left.front(), {goal()}).value_or("");
    }

    /// The wait begins again whenever a VM gets its turn or reaches the goal.
    void prolong(const VmList& left, std::size_t queued, Waiting& waiting) {
        const bool has_advanced = left.size() + queued < steps_left_;
        steps_left_ = std::min(steps_left_, left.size() + queued);
        const bool some_end = stops_ || std::ranges::any_of(left, [](const api::Vm& vm) {
                                  return vm.state == api::VmState::stopping;
                              });
        if (has_advanced && some_end)
            waiting =
                waiting_for_shutdown(command_, std::ranges::max(left, {}, &api::Vm::shutdown_time));
        else if (has_advanced || (!stops_ && queued > 0))
            waiting.renew();
    }

    const Command& command_;
    bool stops_;
    VmList open_;
    std::vector<std::string> results_;
    std::size_t steps_left_ = std::numeric_limits<std::size_t>::max();
    wire::Exit exit_ = wire::Exit::healthy;
};

/// A VM waits only for those that are requested before it.
VmList in_start_order(const ClusterState& state, VmList vms) {
    std::vector<StoppingGuest> guests;
    guests.reserve(state.vms.list.size());
    for (const GuardedVm& vm : state.vms.list)
        guests.push_back(stopping_guest(state, vm, std::chrono::seconds(1)));
    const auto delays = stop_delays(std::move(guests));
    std::ranges::stable_sort(vms, std::greater(), [&](const api::Vm& vm) {
        const GuardedVm* known = state.vms.vm(std::string_view(exact_name(vm)));
        return known == nullptr ? Duration() : delays.at(known->uuid);
    });
    return vms;
}

/// A repeated command also waits for the VMs that the first one has left on their way.
bool is_part_of(const VmBatch& batch, const api::Vm& vm) {
    if (vm.stops_with_cluster) return true;
    if (batch.stops()) return vm.owner.has_value();
    return vm.wanted == TargetRole::running && vm.state != api::VmState::paused &&
           !is_given_up_since(vm, 0);
}

VmBatch batch_of(const Command& command, const api::Vms& marked) {
    VmBatch batch(command);
    for (const api::Vm& vm : marked.vms) {
        if (is_part_of(batch, vm)) batch.add(vm);
    }
    return batch;
}

void note_unguarded_guests(const api::Vms& reply) {
    std::vector<std::string> nodes;
    for (const api::Room& room : reply.rooms) {
        if (room.unguarded_vms > 0) nodes.push_back(room.node);
    }
    if (!nodes.empty())
        say("note: guests that are not guarded keep running on " + listing(nodes) + "\n");
}

/// The quorum may end at any moment, as the other hosts go down. So no single request gets the
/// whole timeout, except the last.
Or<Agreed> agree_on_stop(const Command& command, const std::string& what, Waiting& waiting) {
    const auto request = [&](Waiting& time) -> Or<Agreed> {
        if (const auto behind = catch_up(command, what, time)) return tl::unexpected(*behind);
        return agree(command, wire::ClusterTargetChange{TargetRole::stopped}, what, time);
    };
    EarlyEnd early;
    for (;;) {
        Waiting briefly(silence_awaited);
        if (waiting.left() <= briefly.left()) return request(waiting);
        const auto status = ask_or_empty<api::Status>(command);
        if (status.ledger && !status.removed && !status.quorate && !status.coordinator) {
            if (const auto end = early.of(status, ask_or_empty<api::Vms>(command)))
                return tl::unexpected(*end);
            waiting.goes_on("a quorum");
            continue;
        }
        Or<Agreed> agreed = request(briefly);
        if (agreed || briefly.left() > Duration::zero()) return agreed;
        early.interrupt();
    }
}

wire::Exit stop_cluster(const Command& command) {
    Waiting waiting(command.vm.timeout);
    const Or<Agreed> agreed = agree_on_stop(command, "the cluster is not stopped", waiting);
    if (!agreed) return refused(agreed.error());
    const auto marked = ask<api::Vms>(command);
    if (!marked) return refused(marked.error());
    note_unguarded_guests(*marked);
    const wire::Exit exit = batch_of(command, *marked).finish(waiting);
    if (exit == wire::Exit::healthy && !command.json)
        print("No guarded VM runs. `inquest cluster start` starts those that ran.\n");
    return exit;
}

wire::Exit start_cluster(const Command& command) {
    const std::string what = "the cluster is not started";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    // The start takes the marks away.
    const auto marked = ask<api::Vms>(command);
    const Or<Agreed> agreed =
        agree(command, wire::ClusterTargetChange{TargetRole::running}, what, waiting);
    if (!agreed) return refused(agreed.error());
    if (!marked) return refused(marked.error());
    if (agreed->news == Agreed::News::no)
        say("note: nothing to start: `inquest cluster stop` has left no VM stopped\n");
    return batch_of(command, *marked).finish(waiting);
}

}  // namespace

wire::Exit run_cluster(const Command& command) {
    return command.verb == Verb::cluster_stop ? stop_cluster(command) : start_cluster(command);
}

wire::Exit run_for_several_vms(const Command& command) {
    VmBatch batch(command);
    const std::string what = batch.stops() ? "no VM is stopped" : "no VM is started";
    Waiting waiting(command.vm.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const auto reply = ask<api::Vms>(command);
    if (!reply) return refused(reply.error());
    std::vector<std::string> names = command.vm.more_names;
    names.insert(names.begin(), command.vm.name);
    VmList named;
    for (const std::string& name : names) {
        const api::Vm* vm = find_vm(*reply, name);
        if (vm == nullptr) return refused(not_guarded(what, name));
        if (std::ranges::count(named, vm->uuid, &api::Vm::uuid) == 0) named.push_back(*vm);
    }
    const Or<ClusterState> state = agreed_state(command);
    if (!state) return refused(state.error());
    Command about_one = command;
    for (const api::Vm& vm : in_start_order(*state, std::move(named))) {
        about_one.vm.name = exact_name(vm);
        const Or<Agreed> agreed = request_vm_state(about_one, batch.goal());
        if (agreed)
            batch.add(vm);
        else if (waiting.left() == Duration::zero())
            return refused(agreed.error());
        else
            batch.fail(agreed.error());
    }
    return batch.finish(waiting);
}

}  // namespace inquest::cli
