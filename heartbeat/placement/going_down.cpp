#include "heartbeat/placement/going_down.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest::placement {
namespace {

/// An announcement outlasts its host by a lease and this time, so that no guest starts on what is
/// left of that lease, or before the probes have found its storage gone.
constexpr Duration announcement_lingers = std::chrono::seconds(30);

bool is_announcing(const ClusterState& state, const Host& host) {
    return host.is_leaving && host.findings && state.member(host.member) != nullptr &&
           host.age <= state.timing.lease + announcement_lingers;
}

/// This node may hear a voter that has returned since the announcement.
bool ends_quorum(const ClusterState& state, const Host& host) {
    return state.armed == Armed::yes && host.quorum == QuorumOutlook::ends &&
           finding_of(host, Finding::Kind::ends_quorum) != nullptr;
}

bool outlives_lease(const ClusterState& state, const GuardedVm& vm) {
    if (state.armed == Armed::no) return true;
    if (vm.settings.on_isolation != OnIsolation::keep_running) return false;
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    return owner == nullptr || is_confirmed_by_power(state, owner->fence);
}

/// A cut may leave some hosts their leases. Those keep their VMs, and take the ones that move.
bool has_lasting_lease(const ClusterState& state, const Hosts& hosts, const GuardedVm& vm) {
    const auto lasts = [](const Host& host) {
        return !host.is_leaving && host.quorum == QuorumOutlook::kept;
    };
    const auto owner = is_owned(state, vm)
                           ? std::ranges::find(hosts, vm.owner->member, &Host::member)
                           : hosts.end();
    if (owner != hosts.end() && !owner->is_leaving) return lasts(*owner);
    return std::ranges::any_of(hosts, lasts);
}

/// Such a guest waits for its disks, as an unguarded one does.
bool is_left_running(const ClusterState& state, const Hosts& hosts, const GuardedVm& vm) {
    if (!outlives_lease(state, vm) || !is_owned(state, vm)) return false;
    const auto owner = std::ranges::find(hosts, vm.owner->member, &Host::member);
    return owner == hosts.end() || !owner->is_leaving;
}

bool ends_storage(const Host& host, const GuardedVm& vm) {
    return std::ranges::any_of(*host.findings, [&](const Finding& finding) {
        return finding.kind == Finding::Kind::ends_storage &&
               std::ranges::count(finding.vms, vm.uuid) > 0;
    });
}

/// A host that has gone withdraws nothing, and one that has come since may have revived the
/// storage.
bool is_replaced(const Hosts& hosts, const Host& gone) {
    return gone.age > report_age_max && std::ranges::any_of(hosts, [&](const Host& other) {
               return other.is_heard() && other.resources.ready && !other.is_leaving &&
                      other.ready_for + report_age_max < gone.age;
           });
}

}  // namespace

void forget_returned_witnesses(const ClusterState& state, Hosts& hosts) {
    std::erase_if(hosts, [&](const Host& host) {
        const AgreedMember* member = state.member(host.member);
        return member != nullptr && member->role == Role::witness && !host.is_leaving &&
               finding_of(host, Finding::Kind::shuts_down) != nullptr;
    });
}

const Finding* finding_of(const Host& host, Finding::Kind kind) {
    if (!host.findings) return nullptr;
    const auto found = std::ranges::find(*host.findings, kind, &Finding::kind);
    return found == host.findings->end() ? nullptr : &*found;
}

bool says_of_shutdown(const Host& host, unsigned number) {
    return host.findings &&
           std::ranges::count(*host.findings, Finding{Finding::Kind::shuts_down, "", number}) > 0;
}

bool is_rebooting(const Host& host) {
    return host.is_leaving && host.age < boot_time_max &&
           !says_of_shutdown(host, shutdown_powers_off);
}

std::string announcement_of(const ClusterState& state, const Host& host) {
    if (!is_announcing(state, host)) return "";
    const std::string lead = "the shutdown of " + state.member(host.member)->name;
    if (ends_quorum(state, host)) return lead + " ends the cluster's quorum";
    const Finding* storage = finding_of(host, Finding::Kind::ends_storage);
    return storage == nullptr ? "" : lead + " stops " + storage->text;
}

bool leaves_half(const ClusterState& state, const Hosts& hosts, const Host& host) {
    if (!is_announcing(state, host) || !host.is_heard() || !host.is_vote_needed ||
        state.member(host.member)->votes == Vote::no)
        return false;
    const auto stays = [&](const AgreedMember& member) {
        const auto other = std::ranges::find(hosts, member.id, &Host::member);
        return member.votes == Vote::yes &&
               (other == hosts.end() ? member.role == Role::witness
                                     : other->is_heard() && !other->is_leaving);
    };
    return 2 * static_cast<std::size_t>(std::ranges::count_if(state.members, stays)) ==
           state.votes();
}

bool is_undecided(const ClusterState& state, const Hosts& hosts, MemberId member) {
    const auto host = std::ranges::find(hosts, member, &Host::member);
    if (host == hosts.end() || !host->is_leaving || ends_quorum(state, *host)) return false;
    const Finding* own = finding_of(*host, Finding::Kind::shuts_down);
    if (own != nullptr && own->number == shutdown_awaits_count) return true;
    return state.armed == Armed::yes && host->quorum != QuorumOutlook::kept;
}

std::map<VmUuid, MemberId> vms_going_down(const ClusterState& state, const Hosts& hosts) {
    std::map<VmUuid, MemberId> all;
    for (const Host& host : hosts) {
        if (!is_announcing(state, host)) continue;
        const bool ends_leases = ends_quorum(state, host);
        if (!ends_leases && is_replaced(hosts, host)) continue;
        for (const GuardedVm& vm : state.vms.list) {
            if ((ends_leases && !outlives_lease(state, vm) &&
                 !has_lasting_lease(state, hosts, vm)) ||
                (ends_storage(host, vm) && !is_left_running(state, hosts, vm)))
                all.try_emplace(vm.uuid, host.member);
        }
    }
    return all;
}

}  // namespace inquest::placement
