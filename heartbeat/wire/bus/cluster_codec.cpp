#include "heartbeat/wire/bus/cluster_codec.hpp"

#include "heartbeat/core/cluster/vm_extended_settings.hpp"
#include "heartbeat/wire/bus/entry_fields.hpp"
#include "heartbeat/wire/bus/state_fields.hpp"
#include "heartbeat/wire/bytes/variants.hpp"

#include <algorithm>
#include <variant>

namespace inquest::wire {
namespace {

constexpr Duration wait_max = std::chrono::hours(1);  ///< as config.cpp allows

// Invariants that the rules keep, and that bytes from outside may break.

template <typename List, typename Key>
bool ascending(const List& list, Key key) {
    return std::adjacent_find(list.begin(), list.end(), [&](const auto& a, const auto& b) {
               return key(a) >= key(b);
           }) == list.end();
}

/// Delays are computed from these before the rules have checked them.
bool sound(const Timing& timing) {
    const auto fits = [](Duration length) {
        return length > Duration::zero() && length <= wait_max;
    };
    return fits(timing.lease) && fits(timing.watchdog) && fits(timing.margin) &&
           fits(timing.pulse_limit);
}

bool sound(const SelfFencing& fencing) {
    const Duration reset = fencing.watchdog.reset_within;
    return reset > Duration::zero() && reset <= reset_within_max &&
           fencing.lease > Duration::zero() && fencing.lease <= wait_max;
}

bool members_in_order(const ClusterState& state) {
    const auto& members = state.members;
    if (!ascending(members, [](const AgreedMember& member) { return member.id; })) return false;
    if (!members.empty() &&
        (members.front().id == no_member_id || members.back().id > state.newest_id))
        return false;
    return std::all_of(members.begin(), members.end(), [&](const AgreedMember& member) {
        const auto& on = member.addresses;
        const bool condemned_now =
            !member.condemnation || member.condemnation->incarnation == member.incarnation;
        return ascending(on, [](const PathAddress& address) { return address.path; }) &&
               (on.empty() || on.back().path.value < state.paths.size()) && condemned_now &&
               (!member.self_fencing || sound(*member.self_fencing));
    });
}

bool devices_in_order(const ClusterState& state) {
    return ascending(state.devices, [](const FenceDevice& device) { return device.name; });
}

bool vms_in_order(const GuardedVms& vms) {
    const bool sound = std::all_of(vms.list.begin(), vms.list.end(), [](const GuardedVm& vm) {
        return vm.settings.definition.has_definition() && are_well_formed(vm.settings.options) &&
               vm.settings.restarts.window > Duration::zero() &&
               std::all_of(vm.failures.begin(), vm.failures.end(), [](const VmFailure& failure) {
                   return failure.wall_seconds >= 0 && failure.wall_seconds <= wall_seconds_max;
               });
    });
    return sound && ascending(vms.list, [](const GuardedVm& vm) { return vm.uuid; });
}

/// The pending key must be the one that does not sign.
bool keys_in_order(const ClusterState& state) {
    if (state.key_waiting == KeyNumber{}) return true;
    return state.keys.size() == agreed_keys_max && state.keys.back().number == state.key_waiting;
}

std::optional<Level> level_since(std::span<const std::byte> bytes, std::uint8_t first) {
    if (bytes.empty()) return std::nullopt;
    const auto version = std::to_integer<std::uint8_t>(bytes.front());
    if (version < first) return std::nullopt;
    return static_cast<Level>(version - first);
}

}  // namespace

Bytes encode(const ClusterEntry& entry) {
    Bytes bytes;
    const Level level = level_of(entry);
    Writer writer(bytes, level);
    writer.number(static_cast<std::uint8_t>(entry_version + level));
    writer.number(static_cast<std::uint8_t>(entry.body.index()));
    envelope(writer, entry);
    std::visit([&](const auto& body) { fields(writer, body); }, entry.body);
    return bytes;
}

std::optional<ClusterEntry> decode_entry(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t version = 0;
    std::uint8_t number = 0;
    reader.number(version);
    reader.number(number);
    reader.must(version >= entry_version && version <= entry_version + supported_level &&
                number < std::variant_size_v<EntryVariant>);
    const auto level = static_cast<Level>(version - entry_version);
    reader.read_as(level);
    ClusterEntry entry;
    select_alternative(entry.body, number);
    envelope(reader, entry);
    std::visit([&](auto& body) { fields(reader, body); }, entry.body);
    if (!reader.complete() || level_of(entry) != level) return std::nullopt;
    return entry;
}

std::optional<Level> level_of_entry(std::span<const std::byte> bytes) {
    return level_since(bytes, entry_version);
}

std::optional<Level> level_of_state(std::span<const std::byte> bytes) {
    return level_since(bytes, state_version);
}

Bytes encode(const ClusterState& state) {
    Bytes bytes;
    Writer writer(bytes, state.level);
    writer.number(static_cast<std::uint8_t>(state_version + state.level));
    fields(writer, state);
    return bytes;
}

std::optional<ClusterState> decode_state(std::span<const std::byte> bytes) {
    Reader reader(bytes);
    std::uint8_t version = 0;
    reader.number(version);
    reader.must(version >= state_version && version <= state_version + supported_level);
    const auto level = static_cast<Level>(version - state_version);
    reader.read_as(level);
    ClusterState state;
    fields(reader, state);
    reader.must(state.level == level);
    const bool times_fit =
        state.members.empty() || (sound(state.timing) && state.timing_index <= state.index);
    if (!reader.complete() || !members_in_order(state) || !keys_in_order(state) ||
        !devices_in_order(state) || !vms_in_order(state.vms) || !times_fit)
        return std::nullopt;
    return state;
}

}  // namespace inquest::wire
