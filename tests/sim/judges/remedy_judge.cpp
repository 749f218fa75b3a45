#include "tests/sim/judges/remedy_judge.hpp"

#include "tests/sim/judges/lost_service.hpp"
#include "tests/sim/judges/steady_hosts.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A read, a guard's report, a member's report, and the order that follows from them.
constexpr Duration news_acted_on = 12s;

bool has_platform(const World& world, std::size_t host) {
    return (world.ceph() == nullptr || world.ceph()->has(host)) &&
           (world.corosync() == nullptr || world.corosync()->has(host));
}

}  // namespace

void RemedyJudge::object(const World& world, std::string what) {
    findings_.note({world.now(), "acts-where-it-helps", std::move(what)});
}

// ---- Migrations ---------------------------------------------------------------------------------

void RemedyJudge::sampled(const World& world) {
    const Moment now = world.now();
    for (std::size_t host = 0; host < world.size() && world.vms() > 0; ++host) {
        OfHost& known = hosts_[host];
        if (world.host(host).shutdown() == Host::Shutdown::none &&
            (truth_.is_in_quorum(host) || !truth_.has_quorum() || truth_.is_heard(world, host)))
            known.seemed_to_stay = now;
        const bool is_in_platform = has_platform(world, host);
        if (std::exchange(known.is_in_platform, is_in_platform) && !is_in_platform)
            known.left_platform = now;
        if (truth_.last_ready(host) != now) known.could_not_report = now;
    }
    for (const GuardedVm& vm : truth_.state().vms.list) {
        if (now - guests_.of(vm.uuid).migrated > sample_interval) continue;
        for (std::size_t host = 0; host < world.size(); ++host) {
            if (world.host(host).guard() != nullptr) watch_copy(world, vm, host);
        }
    }
}

Duration RemedyJudge::loss_known_for(const World& world, const VmUuid& vm, std::size_t at,
                                     std::size_t other) {
    const Period& loss = guests_.of(vm).at[at].unreadable;
    if (!loss.has(world.now())) return {};
    const Duration timeout = recovery_policy(truth_.state()).storage_timeout +
                             (hypervisor_at(world, at).has_multipath ? multipath_waits : 0s);
    return world.now() - timeout * 11 / 10 -
           std::max({loss.begin, hosts_[at].could_not_report, hosts_[other].could_not_report});
}

void RemedyJudge::watch_copy(const World& world, const GuardedVm& vm, std::size_t target) {
    const Hypervisor::Domain* copy = hypervisor_at(world, target).active_domain(vm.uuid);
    if (copy == nullptr) return;
    Copy& known = incoming_[{target, vm.uuid}];
    const auto owner = owner_of(world, truth_.state(), vm);
    if (owner && copy->has_partial_memory) known = {copy->seen.pid, *owner};
    if (known.pid != copy->seen.pid) return;
    const Duration at_target = loss_known_for(world, vm.uuid, target, known.source);
    const Duration at_source = loss_known_for(world, vm.uuid, known.source, target);
    if (!copy->has_partial_memory) {
        known = {};
        if (at_target > news_acted_on)
            object(world, fmt::format("{} has migrated to {}, which had long lost its storage",
                                      vm.name, host_name(world, target)));
    } else if (std::min(std::max(at_target, at_source), world.now() - copy->launched) >
               news_acted_on) {
        object(world, fmt::format("{} still migrates to {}, although one end has lost its storage",
                                  vm.name, host_name(world, target)));
    }
}

// ---- The coordinator's decisions ----------------------------------------------------------------

void RemedyJudge::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    if (world.vms() == 0) return;
    for (const ClusterEntry& entry : decided_entries(world, host, action)) {
        const ClusterState& state = world.host(host).scribe().agreement().state();
        const auto judge = [&](MemberId member, const char* step, const std::string& why) {
            if (!why.empty())
                object(world,
                       fmt::format("{} {}, although {}", state.member(member)->name, step, why));
        };
        if (const auto* ordered = std::get_if<VmMoveOrdered>(&entry.body))
            judge_move(world, state, *ordered);
        if (const auto* begun = std::get_if<FenceBegun>(&entry.body))
            judge(begun->member, "gets a fence attempt",
                  against_attempt(world, state, *state.member(begun->member)));
        const auto* said = std::get_if<Condemned>(&entry.body);
        if (said != nullptr && said->cause == Cause::lost_storage)
            judge(said->member, "is condemned for its storage",
                  against_storage_fence(world, state, world.place(said->member).value()));
    }
}

void RemedyJudge::judge_move(const World& world, const ClusterState& state,
                             const VmMoveOrdered& ordered) {
    const AutomaticMove& move = ordered.move;
    const std::size_t from = world.place(move.from).value(), to = world.place(move.to).value();
    const auto is_lost = [&](const GuardedVm& vm) {
        return has_lost_storage(world, state, guests_.of(vm.uuid), from, world.now());
    };
    bool helps = true;
    if (move.cause == MoveCause::network)
        helps = has_lost_uplink(world, from) && has_had_uplink(world, to);
    if (move.cause == MoveCause::evacuation) helps = std::ranges::any_of(state.vms.list, is_lost);
    if (move.cause == MoveCause::storage)
        helps = is_lost(*state.vms.vm(ordered.uuid)) &&
                has_had_storage(world, state, guests_.of(ordered.uuid), to);
    if (!helps)
        object(world, fmt::format("a VM is to leave {} for {}, where it is no better off",
                                  host_name(world, from), host_name(world, to)));
}

std::string RemedyJudge::against_attempt(const World& world, const ClusterState& state,
                                         const AgreedMember& member) {
    if (!member.condemnation) return "";
    const Condemnation& condemnation = *member.condemnation;
    const bool is_for_storage = condemnation.cause == Cause::lost_storage;
    if (!is_for_storage && !condemnation.requested_by.empty()) return "";
    if (state.armed == Armed::no) return "the cluster is disarmed";
    const std::size_t host = world.place(member.id).value();
    // The last sample may be older than the loss of its power.
    if (world.host(host).power() == Host::Power::off) return "";
    const auto back = truth_.in_quorum_since(host);
    // Only a fence ends the guests of a host that is gone, or that a device has cut off.
    if (!back || world.now() - *back < news_acted_on || world.host(host).guard() == nullptr ||
        !condemnation.fenced_storages.empty() || !hypervisor_at(world, host).cut().empty())
        return "";
    return is_for_storage ? against_storage_fence(world, state, host) : "it has long been back";
}

std::string RemedyJudge::against_storage_fence(const World& world, const ClusterState& state,
                                               std::size_t host) {
    bool helps = false;
    for (const GuardedVm& vm : state.vms.list) {
        if (owner_of(world, state, vm) != host) continue;
        const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
        if (!has_lost_storage(world, state, guest, host, world.now())) {
            if (guest.service.lack == Lack::nothing && guest.service.host == host)
                return vm.name + " serves there";
            continue;
        }
        for (std::size_t other = 0; other < world.size(); ++other)
            helps = helps || (other != host && has_had_storage(world, state, guest, other));
    }
    if (!helps) return "none of its VMs has lost a storage that is better elsewhere";
    const bool is_needed = truth_.is_in_quorum(host) && !could_be_spared(world, state, host);
    return is_needed ? "Inquest, corosync or Ceph cannot spare it" : "";
}

/// A person who sets maintenance mode has announced that the node may go at any moment.
bool RemedyJudge::could_be_spared(const World& world, const ClusterState& state, std::size_t host) {
    Nodes staying;
    std::size_t votes = 0;
    bool is_news = false;  // another host has only just left corosync or Ceph
    for (std::size_t other = 0; other < world.size(); ++other) {
        const AgreedMember* member = state.member(world.host(other).self());
        if (other == host || (member != nullptr && truth_.is_in_maintenance(*member))) continue;
        staying.push_back(other);
        const bool left_since_sample = hosts_[other].is_in_platform && !has_platform(world, other);
        is_news = is_news || left_since_sample ||
                  world.now() - hosts_[other].left_platform < news_acted_on;
        if (member != nullptr && member->votes == Vote::yes &&
            world.now() - hosts_[other].seemed_to_stay < news_acted_on)
            ++votes;
    }
    return 2 * votes > state.votes() && (is_news || platform_survives_on(world, staying));
}

}  // namespace inquest::sim
