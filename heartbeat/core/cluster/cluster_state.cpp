#include "heartbeat/core/cluster/cluster_state.hpp"

#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>

namespace inquest {
namespace {

MemberConfig configured(const AgreedMember& member) {
    MemberConfig result{.id = member.id,
                        .name = member.name,
                        .role = member.role,
                        .votes = member.votes == Vote::yes,
                        .paths = {},
                        .joined = member.join_state == AgreedMember::JoinState::joined,
                        .fence = member.fence};
    for (const PathAddress& address : member.addresses) result.paths.push_back(address.path);
    return result;
}

void add(Digest& digest, const FenceDevice& device) {
    digest.add(device.name);
    digest.add(device.agent);
    digest.add(word(device.proves));
    for (const FenceOption& option : device.options) {
        digest.add(option.name);
        digest.add(option.value);
    }
    for (const FencePlug& plug : device.plugs) {
        digest.add(plug.member.value);
        digest.add(plug.plug);
    }
    digest.add(device.secrets);
    for (const MemberId member : device.run_by) digest.add(member.value);
    digest.add(static_cast<std::uint64_t>(device.timeout.count()));
    for (const std::string& storage : device.covers) digest.add(storage);
}

void add(Digest& digest, const FenceTopology& plan) {
    for (const FenceLevel& level : plan.levels) {
        digest.add(level.size());
        for (const FenceMethod& part : level) {
            digest.add(static_cast<std::uint64_t>(part.kind));
            digest.add(part.device);
        }
    }
    digest.add(static_cast<std::uint64_t>(plan.delay.count()));
    digest.add(plan.priority);
    digest.add(plan.fate);
    if (plan.any_outlet_suffices) digest.add(std::string_view("any_outlet_suffices"));
    if (plan.panic_delay != Duration::zero())
        digest.add(static_cast<std::uint64_t>(plan.panic_delay.count()));
}

void add(Digest& digest, const RecoveryPolicy& policy) {
    digest.add(word(policy.on_storage_loss));
    digest.add(static_cast<std::uint64_t>(policy.storage_timeout.count()));
    digest.add(word(policy.on_network_loss));
    for (const bool flag : {policy.fence_unguarded, policy.probe_vlans, policy.power_on})
        digest.add(static_cast<std::uint64_t>(flag));
    if (policy.mend_bonds) digest.add(std::string_view("mend_bonds"));
    if (!policy.migration_path.empty()) digest.add("migration_path " + policy.migration_path);
    for (const std::string& path : policy.migration_exclude)
        digest.add("migration_exclude " + path);
    for (const std::string& path : policy.detour_over) digest.add("detour_over " + path);
}

/// What members compare in their beats: all that the state says of the configuration.
std::uint32_t configuration_hash(const ClusterState& state) {
    Digest digest;
    digest.add(state.name);
    for (const Duration length :
         {state.timing.beat_interval, state.timing.path_limit, state.timing.condemn_after,
          state.timing.boot_grace, state.timing.lease, state.timing.restart_grace,
          state.timing.watchdog, state.timing.margin, state.timing.pulse_limit}) {
        digest.add(static_cast<std::uint64_t>(length.count()));
    }
    for (const AgreedPath& path : state.paths) {
        digest.add(path.name);
        digest.add(word(path.kind));
        digest.add(path.fate);
        digest.add(path.port);
        digest.add(static_cast<std::uint64_t>(path.admin));
    }
    for (const AgreedMember& member : state.members) {
        digest.add(member.id.value);
        digest.add(member.name);
        digest.add(static_cast<std::uint64_t>(member.role));
        for (const PathAddress& address : member.addresses) {
            digest.add(address.path.value);
            digest.add(address.address);
        }
        add(digest, member.fence);
    }
    for (const FenceDevice& device : state.devices) add(digest, device);
    digest.add(state.storm.limit);
    digest.add(static_cast<std::uint64_t>(state.storm.window.count()));
    if (state.overcommit_percent) digest.add(*state.overcommit_percent);
    if (state.recovery) add(digest, *state.recovery);
    return static_cast<std::uint32_t>(digest.value() ^ digest.value() >> 32);
}

}  // namespace

bool can_self_fence(const AgreedMember& member) {
    if (member.enforcement != Enforcement::on) return false;
    const bool trusted =
        member.self_fencing && member.self_fencing->watchdog.trusted == Trusted::yes;
    return trusted &&
           (member.fence.levels.empty() ||
            std::any_of(member.fence.levels.begin(), member.fence.levels.end(), has_self_fencing));
}

const AgreedMember* ClusterState::member(MemberId id) const {
    return find_in(members, [&](const AgreedMember& member) { return member.id == id; });
}

AgreedMember* ClusterState::member(MemberId id) {
    return find_in(members, [&](const AgreedMember& member) { return member.id == id; });
}

std::size_t ClusterState::votes() const {
    return static_cast<std::size_t>(
        std::count_if(members.begin(), members.end(),
                      [](const AgreedMember& member) { return member.votes == Vote::yes; }));
}

const AgreedMember* ClusterState::member(std::string_view called) const {
    return find_in(members, [&](const AgreedMember& member) { return member.name == called; });
}

const FenceDevice* ClusterState::device(std::string_view called) const {
    return find_in(devices, [&](const FenceDevice& device) { return device.name == called; });
}

const Tombstone* ClusterState::tombstone(MemberId id) const {
    return find_in(tombstones, [&](const Tombstone& tombstone) { return tombstone.id == id; });
}

const HandledRequest* ClusterState::request(RequestId id) const {
    return find_in(requests, [&](const HandledRequest& request) { return request.id == id; });
}

ClusterConfig configuration(const ClusterState& state) {
    ClusterConfig result{.name = state.name,
                         .timing = state.timing,
                         .paths = {},
                         .members = {},
                         .hash = 0,
                         .devices = state.devices,
                         .storm = state.storm,
                         .overcommit_percent = state.overcommit_percent,
                         .recovery = state.recovery};
    for (const AgreedPath& path : state.paths) {
        result.paths.push_back(
            {.name = path.name, .kind = path.kind, .fate = path.fate, .admin = path.admin});
    }
    for (const AgreedMember& member : state.members) result.members.push_back(configured(member));
    result.hash = configuration_hash(state);
    return result;
}

}  // namespace inquest
