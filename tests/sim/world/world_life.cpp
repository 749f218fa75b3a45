// How members come and go: what people do with `inquest invite`, `join`, `remove` and the rest, and
// what a node that was removed learns of it.
#include "heartbeat/guests/unguarded_runs.hpp"
#include "heartbeat/guests/vm_requests.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/sim/world/founding.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/pve_node.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// How long a person waits until the cluster has agreed; `inquest` says then what it waits for.
constexpr Duration errand_time = 60s;
/// How often somebody looks whether the member that was asked still runs.
constexpr Duration look_every = 500ms;
/// A member tells a removed one what it is once in so long, whoever beats to it.
constexpr Duration strangers_every = 1s;

/// The next entry of `inquest vm guard`. An option that the event does not name stays as it is.
std::optional<ClusterEntry::Body> options_entry(const Event& event, const ClusterState& state,
                                                std::string& why_not) {
    std::map<std::string, std::string> patch;
    for (const auto& [flag, value] : event.options) {
        std::string name = flag;
        std::ranges::replace(name, '-', '_');
        patch[name] = name == "max_restarts" ? value + "/1h" : value;
    }
    const wire::VmGuardChange change{
        .vm = vm_name(event.vms.front()), .keeps_definition = true, .patch = patch};
    guests::VmAnswer answer = guests::entry_for(change, state, {}, nullptr);
    if (answer) return std::move(answer->body);
    why_not = answer.error().why;
    return std::nullopt;
}

/// The next entry of `inquest vm guard`, for a VM whose definition on that host is stopped.
std::optional<ClusterEntry::Body> new_vm_entry(const VmUuid& uuid, const Host& host, Moment now,
                                               std::string& why_not) {
    const agreement::Agreement& agreement = host.scribe().agreement();
    if (host.guard() == nullptr || host.guard()->hypervisor().pve() != nullptr ||
        host.executes(uuid, now)) {
        why_not = "libvirt has no stopped VM of that name there";
        return std::nullopt;
    }
    const Images images = unguarded_images(uuid);
    const wire::VmLookupResult found{.name = vm_name(uuid),
                                     .uuid = uuid,
                                     .memory_mib = vm_mib,
                                     .vcpus = 1,
                                     .definition = domain_text(uuid, vm_name(uuid), images),
                                     .disks = agreed_disks(images),
                                     .evidence = agreed_evidence(images)};
    const auto doubt =
        guests::unconfirmed_stop(agreement.state(), agreement.vm_hosts(), host.self(), found);
    guests::VmAnswer answer = doubt ? tl::unexpected(*doubt)
                                    : guests::entry_for(wire::VmGuardChange{.vm = found.name},
                                                        agreement.state(), {host.self()}, &found);
    if (answer) return std::move(answer->body);
    why_not = answer.error().why;
    return std::nullopt;
}

/// As `inquest vm move --incoming`, which the target's hook runs.
std::optional<ClusterEntry::Body> incoming_move(const Event& event, const ClusterState& state,
                                                MemberId to, std::string& why_not) {
    const GuardedVm* vm = state.vms.vm(vm_uuid(event.vms.front()));
    if (vm == nullptr || !vm->owner || vm->owner->member == to) {
        why_not = "Proxmox VE cannot migrate it there";
        return std::nullopt;
    }
    return VmTargetSet{.uuid = vm->uuid,
                       .destination = to,
                       .from = vm->owner->member,
                       .is_live_only = true,
                       .is_external = true};
}

/// The start whose hook has asked for that migration. Null for any other errand.
PveStart* start_behind(const Errand& errand, std::vector<Host>& hosts, Moment now) {
    if (errand.event.verb != Verb::qm_migrate || !hosts[errand.node()].is_up(now)) return nullptr;
    Guard* guard = hosts[errand.node()].guard();
    PveNode* node = guard == nullptr ? nullptr : guard->hypervisor().pve();
    return node == nullptr ? nullptr : &node->guest(vm_uuid(errand.event.vms.front()), now).start();
}

}  // namespace

// ---- Errands ------------------------------------------------------------------------------------

/// One for each node that is named.
void World::begin_errand(const Event& event) {
    const auto begin = [&](Nodes nodes) {
        Errand errand{.event = event, .deadline = now_ + errand_time};
        errand.event.nodes = std::move(nodes);
        errands_.push_back(std::move(errand));
    };
    if (event.verb == Verb::arm || event.verb == Verb::disarm || event.verb == Verb::cluster_stop ||
        event.verb == Verb::cluster_start || event.verb == Verb::rekey ||
        event.verb == Verb::recovery)
        begin({});
    if (is_of_vms(event.verb)) {
        for (const std::size_t vm : event.vms) {
            begin(event.nodes);
            errands_.back().event.vms = {vm};
        }
    } else {
        for (const std::size_t node : event.nodes) begin({node});
    }
    look_after_errands();
}

/// Whoever was asked and has died is not waited for; whoever could be asked may be there by now.
void World::look_after_errands() {
    for (std::size_t i = 0; i < errands_.size(); ++i) {
        Errand& errand = errands_[i];
        if (errand.over) continue;
        if (now_ >= errand.deadline) {
            fail(errand, "the cluster has not agreed in time");
            continue;
        }
        const Host& asked = hosts_[errand.asked];
        if (errand.waits && asked.is_member() && asked.run() == errand.run) continue;
        if (attend(errand)) ask(errand.asked, *errand.entry, errand.deadline - now_);
    }
    std::erase_if(errands_, [](const Errand& errand) { return errand.over; });
    if (errands_.empty() || errands_due_) return;
    errands_due_ = true;
    put(Due::Kind::errands, now_ + look_every);
}

/// Finds whom to ask, and what: the same as before, where somebody has died over it. False: nobody
/// can be asked, or it is over.
bool World::attend(Errand& errand) {
    const auto asked = whom_to_ask(errand);
    if (!asked) return false;
    // The asked member runs the devices of a power-on, so the command ends with its daemon.
    if (errand.event.verb == Verb::fence_on && errand.entry && *asked != errand.asked) {
        errand.over = true;
        return false;
    }
    errand.waits = true;
    errand.asked = *asked;
    errand.run = hosts_[*asked].run();
    if (errand.entry) return true;
    std::string why_not;
    auto body = body_of(errand, *asked, why_not);
    if (!body) {
        if (!why_not.empty()) fail(errand, why_not);
        errand.over = true;
        return false;
    }
    errand.entry = ClusterEntry{.request = RequestId(people_.next() >> 1 | 1)};
    errand.entry->body = std::move(*body);
    return true;
}

/// Preferably one that knows of a coordinator; never the node that is to be removed, but to leave.
std::optional<std::size_t> World::whom_to_ask(const Errand& errand) const {
    std::optional<std::size_t> found;
    for (std::size_t place = 0; place < hosts_.size(); ++place) {
        const Host& host = hosts_[place];
        if (!host.is_member() || !host.awake(now_)) continue;
        const agreement::Agreement& agreement = host.scribe().agreement();
        const AgreedMember* self = agreement.state().member(host.self());
        if (self == nullptr || self->join_state != AgreedMember::JoinState::joined) continue;
        const bool is_local =
            errand.event.verb == Verb::leave || errand.event.verb == Verb::vm_guard_new;
        if (is_local && place != errand.node()) continue;
        const bool needs_another =
            errand.event.verb == Verb::remove || errand.event.verb == Verb::fence_on;
        if (needs_another && place == errand.node()) continue;
        if (agreement.coordinator() != no_member_id) return place;
        if (!found) found = place;
    }
    return found;
}

std::optional<ClusterEntry::Body> World::body_of(const Errand& errand, std::size_t asked,
                                                 std::string& why_not) {
    const Verb verb = errand.event.verb;
    const ClusterState& state = hosts_[asked].scribe().agreement().state();
    if (verb == Verb::arm) return ArmedSet{Armed::yes};
    if (verb == Verb::disarm) return ArmedSet{Armed::no};
    if (verb == Verb::cluster_stop) return ClusterTargetSet{TargetRole::stopped};
    if (verb == Verb::cluster_start) return ClusterTargetSet{TargetRole::running};
    if (verb == Verb::recovery) {
        RecoveryPolicy policy = proposed_recovery(state.recovery);
        if (errand.event.length > Duration::zero()) policy.storage_timeout = errand.event.length;
        return RecoveryPolicySet{std::move(policy)};
    }
    if (verb == Verb::rekey) return KeyAdded{keys_.draw(state.keys)};
    if (verb == Verb::invite || verb == Verb::join) return invitation_of(errand, asked, why_not);
    if ((verb == Verb::vm_start && errand.event.nodes.empty()) || verb == Verb::vm_stop)
        return VmTargetSet{vm_uuid(errand.event.vms.front()),
                           verb == Verb::vm_start ? TargetRole::running : TargetRole::stopped};
    if (verb == Verb::vm_guard) return options_entry(errand.event, state, why_not);
    if (verb == Verb::vm_guard_new)
        return new_vm_entry(vm_uuid(errand.event.vms.front()), hosts_[asked], now_, why_not);
    if (verb == Verb::vm_start_from_agreed)
        return VmTargetSet{.uuid = vm_uuid(errand.event.vms.front()), .discard_drift = true};
    const std::string& name = setup_.cluster.members[errand.node()].name;
    const AgreedMember* member = state.member(name);
    for (const RemovedMachine& machine : state.removed_machines) {
        if (verb == Verb::confirm_off && machine.name == name && (!member || !member->condemnation))
            return RemovedMachineOff{machine.id, Receipt::operator_confirmed, {}, "root"};
    }
    if (member == nullptr) {
        why_not = "there is no node " + name;
        return std::nullopt;
    }
    if (verb == Verb::vm_move || verb == Verb::vm_move_restart || verb == Verb::vm_start)
        return VmTargetSet{.uuid = vm_uuid(errand.event.vms.front()),
                           .destination = member->id,
                           .is_live_only = verb != Verb::vm_move_restart};
    if (verb == Verb::qm_migrate) return incoming_move(errand.event, state, member->id, why_not);
    if (verb == Verb::maintenance)
        return MaintenanceSet{member->id,
                              errand.event.word == "off" ? Maintenance::off : Maintenance::on,
                              errand.event.word == "keep-vms"};
    if (verb == Verb::remove || verb == Verb::leave)
        return Removed{member->id, keys_.draw(state.keys)};
    if (verb == Verb::fence_confirm) return DevicesConfirmed{member->id, "root"};
    if (verb == Verb::fence_plan)
        return FencePlanSet{member->id, setup_.cluster.members[errand.node()].fence};
    if (verb == Verb::fence_on)
        return PowerOnSet{member->id, {.by = hosts_[asked].self(), .user = "root"}};
    if (verb == Verb::fence_off)
        return Condemned{.member = member->id, .incarnation = member->incarnation, .user = "root"};
    if (verb == Verb::confirm_off && !member->condemnation &&
        member->maintenance == Maintenance::on)
        return Condemned{.member = member->id,
                         .incarnation = member->incarnation,
                         .user = "root",
                         .is_confirmed_off = true};
    if (!member->condemnation) {
        why_not = name + " is not condemned";
        return std::nullopt;
    }
    const std::uint64_t index = member->condemnation->index;
    if (verb == Verb::release) return HoldLifted{member->id, index};
    if (verb == Verb::revoke) return ConfirmationRevoked{member->id, index, "root"};
    return ConfirmedOff{member->id, index, "root"};
}

/// A machine that was a member is made bare first. One that is invited already gets its token once
/// more, with the keys of now.
std::optional<ClusterEntry::Body> World::invitation_of(const Errand& errand, std::size_t asked,
                                                       std::string& why_not) {
    const ClusterState& state = hosts_[asked].scribe().agreement().state();
    const std::size_t node = errand.node();
    const bool joins = errand.event.verb == Verb::join;
    const AgreedMember* member = state.member(setup_.cluster.members[node].name);
    if (member != nullptr && member->join_state == AgreedMember::JoinState::joined) {
        why_not = member->name + " is a member: remove it first";
        return std::nullopt;
    }
    // A member that lags does not know a recent invitation, and `inquest invite` fails there.
    const MemberId former = hosts_[node].self();
    const bool is_unknown = former != no_member_id && former >= state.next_id();
    if (joins && !is_unknown && state.member(former) == nullptr) hosts_[node].reset();
    if (member == nullptr) {
        SecretDigest secret{};
        for (std::byte& byte : secret) byte = static_cast<std::byte>(people_.next());
        AgreedMember newcomer = invited(setup_.cluster, node, state.next_id(), secret);

        newcomer.token_expires = (hosts_[asked].clock().realtime(now_) + 1h) / 1s;
        return Invited{std::move(newcomer)};
    }
    if (joins) hand_token(node, asked);
    return std::nullopt;
}

void World::answered(Errand& errand, const agreement::RequestStatus& handling) {
    using Stage = agreement::RequestStatus::Stage;
    errand.waits = false;
    // A request that is withdrawn never takes effect: the next try is another one.
    if (handling.stage == Stage::expired && handling.index != 0) errand.entry.reset();
    if (handling.stage == Stage::expired) return;
    // Somebody else was invited meanwhile, or this one was: look again.
    if (handling.outcome == EntryRefusal::id_taken || handling.outcome == EntryRefusal::name_taken)
        return errand.entry.reset();
    if (handling.outcome == EntryRefusal::key_taken) return errand.entry.reset();
    // The options of a VM travel in parts, before the entry that sets them.
    if (handling.outcome == EntryRefusal::no_definition ||
        handling.outcome == EntryRefusal::stale_settings ||
        (errand.entry && std::holds_alternative<DefinitionPart>(errand.entry->body)))
        return errand.entry.reset();
    if (handling.outcome != EntryRefusal::none)
        fail(errand, std::string(word(handling.outcome)));
    else if (errand.event.verb == Verb::join)
        hand_token(errand.node(), errand.asked);
    else if (PveStart* task = start_behind(errand, hosts_, now_)) {
        task->request_index = handling.index;
        arm_guard(errand.node());
    }
    errand.over = true;
}

void World::fail(Errand& errand, const std::string& why) {
    errand.over = true;
    for (Watcher* watcher : watchers_) watcher->failed(*this, errand.event, why);
    // The hook of a migration gives up when its request has ended.
    if (PveStart* task = start_behind(errand, hosts_, now_)) {
        task->has_request_failed = task->has_requested;
        arm_guard(errand.node());
    }
}

/// `inquest join` with what `inquest invite` has printed: the daemon starts where there is power.
void World::hand_token(std::size_t newcomer, std::size_t inviting) {
    const ClusterState& state = hosts_[inviting].scribe().agreement().state();
    const AgreedMember* member = state.member(setup_.cluster.members[newcomer].name);
    Host& host = hosts_[newcomer];
    if (member == nullptr) return;  // removed in the same instant
    if (host.self() == no_member_id) host.scribe().disk().format();
    host.enroll({.self = member->id,
                 .cluster = configuration(state),
                 .keys = hosts_[inviting].papers().keys,
                 .keys_index = state.index,
                 .invitation = member->invitation});
    if (host.power() == Host::Power::on) start(newcomer);
}

// ---- Those who came and went --------------------------------------------------------------------

void World::meet(const ClusterState& state) {
    for (const AgreedMember& member : state.members) meet(member.id, member.name);
}

void World::meet(MemberId member, const std::string& name) {
    if (place(member)) return;
    const auto& machines = setup_.cluster.members;
    const auto machine = std::find_if(machines.begin(), machines.end(),
                                      [&](const auto& each) { return each.name == name; });
    members_.emplace_back(member, static_cast<std::size_t>(machine - machines.begin()));
}

/// As heartbeat/daemon/network/traffic.cpp does: whoever was removed and beats all the same is told
/// so, on the path on which the beat came and under its key.
void World::answer_stranger(std::size_t place, const Beat& beat, PathId path) {
    if (beat.via != no_member_id || hosts_[place].knows(beat.sender)) return;
    if (now_ - strangers_answered_[place] < strangers_every) return;
    const Tombstone* gone = hosts_[place].scribe().agreement().state().tombstone(beat.sender);
    const auto to = this->place(beat.sender);
    if (gone == nullptr || !to) return;
    strangers_answered_[place] = now_;
    for (const Network::Passage& passage : network_.carry(place, *to, path, bus_random_)) {
        if (passage.bytes == Network::Passage::Bytes::sound)
            put(Due::Kind::farewell, now_ + passage.delay, *to, beat.sender.value, path);
    }
}

void World::be_removed(std::size_t place, const std::string& word) {
    Host& host = hosts_[place];
    if (!host.is_member()) return;
    host.be_removed();
    network_.clear_routes(place);
    for (Watcher* watcher : watchers_) watcher->removed(*this, place, word);
    if (host.leaves_at() != end_of_time) host.end_daemon(Scribe::Ending::in_peace);
}

}  // namespace inquest::sim
