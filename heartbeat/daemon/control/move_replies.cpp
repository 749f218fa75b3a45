#include "heartbeat/daemon/control/move_replies.hpp"

#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <vector>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

std::string refusal(std::string why, std::string remedy) {
    return wire::to_text(wire::ErrorReply{{"no move is planned", std::move(why), std::move(remedy)},
                                          wire::Exit::failed});
}

std::string no_node(const std::string& name) {
    return refusal("there is no node " + name, "see `inquest status` for their names");
}

/// The command has said already that this node cannot take the VM.
std::string bare_cause(const guests::VmOverview& picture, const GuardedVm& vm,
                       const AgreedMember& member, const placement::Obstacle& obstacle) {
    using Why = placement::Obstacle::Kind;
    const Why why = obstacle.kind;
    if (why == Why::wrong_disk || why == Why::no_answer || why == Why::missing ||
        why == Why::backing_off) {
        if (!obstacle.text.empty()) return std::string(obstacle.text);
    } else if (why == Why::silent || why == Why::not_ready) {
        const auto* room = picture.view.room(member.id, picture.now);
        if (room != nullptr && !room->ready && !room->error.empty()) return room->error;
    }
    return member.name + " " + guests::obstacle_text(picture, vm, member, obstacle);
}

std::string fit_text(const guests::VmOverview& picture, const GuardedVm& vm,
                     const AgreedMember& member) {
    std::vector<std::string> blocking;
    std::string warning;
    for (const placement::Obstacle& obstacle :
         picture.scheduler.obstacles(vm, member.id, placement::Transfer::live)) {
        // `--restart` overrides this, and the ledger refuses any other request.
        if (obstacle.refusal == EntryRefusal::memory_elsewhere) continue;
        const std::string text = bare_cause(picture, vm, member, obstacle);
        const bool is_waived =
            obstacle.kind == placement::Obstacle::Kind::memory &&
            placement::may_exceed_free_memory(picture.state, vm, obstacle.page_kib);
        if (blocks(obstacle, placement::Purpose::requested) && !is_waived)
            blocking.push_back(text);
        else if (blocks(obstacle, placement::Purpose::automatic))
            warning = text;
    }
    const bool lacks_uplink =
        picture.scheduler.finding(member.id, vm, placement::Finding::Kind::no_uplink) != nullptr;
    return dump({{"obstacle", join(blocking, "; ")},
                 {"warning", warning},
                 {"lacks_uplink", lacks_uplink},
                 {"restart_reason", picture.scheduler.restart_reason(vm, member.id)}});
}

ordered_json moves(const ClusterState& state, const std::vector<placement::Move>& plan) {
    ordered_json all = ordered_json::array();
    for (const placement::Move& move : plan) {
        const GuardedVm& vm = *state.vms.vm(move.vm);
        const bool is_under_way = may_be_migrating(state, vm);
        const MemberId to = is_under_way ? vm.destination : move.to;
        all.push_back(
            {{"uuid", wire::uuid_text(vm.uuid)},
             {"vm", vm.name},
             {"from", guests::name_of(state, move.from)},
             {"to", to == no_member_id ? "" : guests::name_of(state, to)},
             {"restart_reason", is_under_way ? "" : move.restart_reason},
             {"under_way", is_under_way},
             {"stays_for_uplink", move.stays_for_uplink},
             {"was_cancelled", vm.failed_move && failure_rank(vm, vm.failed_move->to) == 0}});
    }
    return all;
}

ordered_json arriving(const ClusterState& state, MemberId member) {
    ordered_json names = ordered_json::array();
    for (const GuardedVm& vm : state.vms.list) {
        const bool has_migrated = !vm.owner && vm.target_role == TargetRole::running &&
                                  vm.last_migration && vm.last_migration->member == member &&
                                  vm.last_migration->epoch == vm.epoch;
        if (has_migrated || is_co_owner(vm, member) ||
            (may_be_migrating(state, vm) && vm.destination == member))
            names.push_back(vm.name);
    }
    return names;
}

/// The command asks before it ends the maintenance, so that it can name the restarts first.
std::vector<placement::Move> way_back(ClusterState state, const placement::Hosts& hosts,
                                      MemberId member) {
    for (AgreedMember& one : state.members) {
        if (one.id == member) one.maintenance = Maintenance::off;
    }
    return placement::plan_return(state, hosts, member);
}

}  // namespace

LongReply fit_reply(const ReplyContext& k, const std::string& vm, const std::string& node) {
    return [known = vm_snapshot(k), vm, node] {
        const GuardedVm* guarded = known.state.vms.vm(std::string_view(vm));
        if (guarded == nullptr)
            return refusal("no VM of the name " + vm + " is guarded", "see `inquest vm list`");
        const AgreedMember* member = known.state.member(std::string_view(node));
        return member == nullptr ? no_node(node) : fit_text(vm_picture(known), *guarded, *member);
    };
}

LongReply drain_reply(const ReplyContext& k, const std::string& node) {
    return [known = vm_snapshot(k), node] {
        const ClusterState& state = known.state;
        const AgreedMember* member = state.member(std::string_view(node));
        if (member == nullptr) return no_node(node);
        const ClusterState untried = placement::without_failed_moves(state);
        return dump(
            {{"drain", moves(state, placement::plan_drain(untried, known.hosts, member->id))},
             {"retry", moves(state, placement::plan_drain(state, known.hosts, member->id))},
             {"return", moves(state, way_back(state, known.hosts, member->id))},
             {"arriving", arriving(state, member->id)}});
    };
}

}  // namespace inquest::daemon
