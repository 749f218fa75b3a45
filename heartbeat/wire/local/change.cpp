#include "heartbeat/wire/local/change.hpp"

#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/wire/local/change_json.hpp"
#include "heartbeat/wire/local/json_forms.hpp"

#include <array>
#include <chrono>
#include <cstdint>

namespace inquest::wire {
namespace {

/// In the order of Change's alternatives.
constexpr std::array<std::string_view, std::variant_size_v<Change>> change_kinds{
    "invite",
    "remove",
    "arm",
    "maintenance",
    "rekey",
    "timing",
    "path",
    "confirm-off",
    "release",
    "fence-device",
    "fence-device-drop",
    "fence-plan",
    "storm-guard",
    "withdraw-word",
    "switch-off",
    "vm-guard",
    "vm-unguard",
    "vm-want",
    "address",
    "barrier",
    "overcommit",
    "recovery",
    "power-on",
    "notify-target",
    "notified",
    "confirm-devices",
    "mute",
    "cluster-want"};
static_assert(!change_kinds.back().empty());

/// "bmc-n3+pdu-a+pdu-b+self".
constexpr std::size_t level_bytes_max = fence_parts_max * (fence_name_bytes_max + 1);
/// Far above what the rules accept, and low enough that no sum of durations overflows.
constexpr std::uint64_t length_ns_max =
    std::chrono::nanoseconds(std::chrono::hours(24 * 366)).count();

constexpr form::Token name_form{name_bytes_max};
constexpr form::Token device_name_form{fence_name_bytes_max};
constexpr form::Token address_form{address_bytes_max};

struct Nanoseconds {
    nlohmann::json write(Duration value) const { return static_cast<std::uint64_t>(value.count()); }
    JsonResult read(const JsonField& field, Duration& value) const {
        Duration::rep count = 0;
        JsonResult result = form::Number{0, length_ns_max}.read(field, count);
        value = Duration(count);
        return result;
    }
};

/// form::Choice or form::OneOf, with the error of a name for a value that is not even a name.
template <typename Words = form::Choice>
struct Keyword : Words {
    template <typename Value>
    JsonResult read(const JsonField& field, Value& value) const {
        std::string text;
        if (JsonResult result = name_form.read(field, text); !result) return result;
        return Words::read(field, value);
    }
};

/// May be empty or have spaces.
form::Reworded<form::Line> free_text(std::size_t most) {
    return {{0, most}, "is not a text of at most " + std::to_string(most) + " bytes on one line"};
}

struct VmNameForm {
    nlohmann::json write(const std::string& name) const { return name; }
    JsonResult read(const JsonField& field, std::string& name) const {
        JsonResult result = free_text(vm_name_bytes_max).read(field, name);
        return result && name.empty() ? field.is_not("the name of a VM") : result;
    }
};

form::Reworded<form::List<form::Token>> token_list(std::size_t count_max, std::size_t most) {
    return {{count_max, {most}}, "is not a list of texts"};
}

form::Reworded<form::Map<form::Token, form::Line>> device_settings(std::size_t count_max) {
    return {{count_max, {fence_word_bytes_max}, {0, fence_word_bytes_max}},
            "is not an object of texts"};
}

form::Reworded<form::Map<form::Token, form::Token>> address_by_path() {
    return {{paths_max, name_form, address_form}, "is not an object with an address for each path"};
}

form::Reworded<form::Map<form::Token, form::Line>> option_texts() {
    constexpr std::size_t value_bytes_max = 4096;
    return {{vm_options_max, name_form, {0, value_bytes_max}}, "is not an object of texts"};
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<InviteChange>& change) {
    pack.field("name", change.name, name_form);
    pack.field("role", change.role, Keyword<>{});
    pack.field("vote", change.vote, form::Flag<Vote::yes, Vote::no>{});
    pack.field("addresses", change.addresses, address_by_path());
    pack.optional("token_life_ns", change.token_life, Nanoseconds{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<RemoveChange>& change) {
    pack.field("node", change.node, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<ArmChange>& change) {
    pack.field("armed", change.armed, form::Flag<Armed::yes, Armed::no>{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<MaintenanceChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("on", change.maintenance, form::Flag<Maintenance::on, Maintenance::off>{});
    pack.optional("keeps_vms", change.keeps_vms, form::Flag<>{});
}

template <typename Pack>
void change_fields(Pack&, typename Pack::template Of<RekeyChange>&) {}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<TimingChange>& change) {
    pack.field("beat_interval_ns", change.timing.beat_interval, Nanoseconds{});
    pack.field("path_limit_ns", change.timing.path_limit, Nanoseconds{});
    pack.field("condemn_after_ns", change.timing.condemn_after, Nanoseconds{});
    pack.field("boot_grace_ns", change.timing.boot_grace, Nanoseconds{});
    pack.field("lease_ns", change.timing.lease, Nanoseconds{});
    pack.field("restart_grace_ns", change.timing.restart_grace, Nanoseconds{});
    pack.field("watchdog_ns", change.timing.watchdog, Nanoseconds{});
    pack.field("margin_ns", change.timing.margin, Nanoseconds{});
    pack.field("pulse_limit_ns", change.timing.pulse_limit, Nanoseconds{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<PathChange>& change) {
    pack.field("place", change.path, form::Number{0, paths_max - 1});
    pack.field("name", change.settings.name, name_form);
    pack.field("path_kind", change.settings.kind, Keyword<>{});
    pack.field("fate", change.settings.fate, name_form);
    pack.field("port", change.settings.port, form::Number{1, 65535});
    pack.field("off", change.settings.admin, form::Flag<Switched::off, Switched::on>{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<ConfirmOffChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("person", change.user, name_form);
    pack.optional("removed", change.is_removed, form::Flag<>{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<ConfirmDevicesChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("person", change.user, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<WithdrawWordChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("person", change.user, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<SwitchOffChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("person", change.user, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<ReleaseChange>& change) {
    pack.field("node", change.node, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<FenceDeviceChange>& change) {
    pack.field("name", change.name, device_name_form);
    pack.field("agent", change.agent, device_name_form);
    pack.field("proves", change.proves, Keyword<>{});
    pack.field("options", change.options, device_settings(fence_options_max));
    pack.field("plugs", change.plugs, device_settings(members_max));
    pack.field("secrets", change.secrets, free_text(name_bytes_max));
    pack.field("run_by", change.run_by, token_list(members_max, name_bytes_max));
    pack.field("timeout_ns", change.timeout, Nanoseconds{});
    pack.optional("covers", change.covers, token_list(fence_covers_max, fence_word_bytes_max));
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<FenceDeviceDropChange>& change) {
    pack.field("name", change.name, device_name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<FencePlanChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("levels", change.levels, token_list(fence_levels_max, level_bytes_max));
    pack.field("delay_ns", change.delay, Nanoseconds{});
    pack.field("priority", change.priority, form::Number{0, 255});
    pack.field("fate", change.fate, free_text(name_bytes_max));
    pack.optional("any_outlet_suffices", change.any_outlet_suffices, form::Flag<>{});
    pack.optional("panic_delay_ns", change.panic_delay, Nanoseconds{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<FenceRateLimitChange>& change) {
    pack.field("limit", change.storm.limit, form::Number{1, 255});
    pack.field("window_ns", change.storm.window, Nanoseconds{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<VmGuardChange>& change) {
    pack.field("vm", change.vm, VmNameForm{});
    pack.optional("keeps_definition", change.keeps_definition, form::Flag<>{});
    pack.field("options", change.patch, option_texts());
    pack.optional("seen_definition", change.seen_definition, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<AddressChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("path", change.path, name_form);
    pack.field("address", change.address, address_form);
}

template <typename Pack>
void change_fields(Pack&, typename Pack::template Of<BarrierChange>&) {}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<VmUnguardChange>& change) {
    pack.field("vm", change.vm, VmNameForm{});
    pack.optional("keeper", change.keep_node, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<VmTargetChange>& change) {
    pack.field("vm", change.vm, VmNameForm{});
    pack.field("running", change.target_role,
               form::Flag<TargetRole::running, TargetRole::stopped>{});
    pack.field("node", change.node, free_text(name_bytes_max));
    pack.optional("from_agreed", change.discard_drift, form::Flag<>{});
    pack.optional("from", change.from, name_form);
    pack.optional("live_only", change.is_live_only, form::Flag<>{});
    pack.optional("external", change.is_external, form::Flag<>{});
    pack.optional("discards_memory", change.discards_memory, form::Flag<>{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<ClusterTargetChange>& change) {
    pack.field("running", change.target_role,
               form::Flag<TargetRole::running, TargetRole::stopped>{});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<OvercommitChange>& change) {
    pack.field("percent", change.percent, form::Number{0, overcommit_percent_max});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<RecoveryChange>& change) {
    pack.field("on_storage_loss", change.policy.on_storage_loss, Keyword<>{});
    pack.field("storage_timeout_ns", change.policy.storage_timeout, Nanoseconds{});
    pack.field("fence_unguarded", change.policy.fence_unguarded, form::Flag<>{});
    pack.field("on_network_loss", change.policy.on_network_loss, Keyword<>{});
    pack.field("probe_vlans", change.policy.probe_vlans, form::Flag<>{});
    pack.field("power_on", change.policy.power_on, form::Flag<>{});
    pack.optional("mend_bonds", change.policy.mend_bonds, form::Flag<>{});
    pack.optional("migration_path", change.policy.migration_path, name_form);
    pack.optional("migration_exclude", change.policy.migration_exclude,
                  token_list(paths_max, name_bytes_max));
    pack.optional("detour_over", change.policy.detour_over, token_list(paths_max, name_bytes_max));
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<PowerOnChange>& change) {
    pack.field("node", change.node, name_form);
    pack.field("person", change.user, name_form);
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<NotifyTarget>& change) {
    pack.field("name", change.name, name_form);
    pack.field("settings", change.settings, form::Line{0, notify_text_bytes_max});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<FindingMuted>& change) {
    pack.field("code", change.code, name_form);
    pack.field("subject", change.subject, form::Line{0, mute_subject_bytes_max});
    pack.field("person", change.user, name_form);
    pack.field("length_s", change.length_seconds, form::Number{0, length_ns_max / 1'000'000'000});
}

template <typename Pack>
void change_fields(Pack& pack, typename Pack::template Of<Notified>& change) {
    pack.field("target", change.target, name_form);
    pack.field("topics", change.topics, form::Token{notify_text_bytes_max});
}

template <typename Pack>
void kind_and_fields(Pack& pack, typename Pack::template Of<Change>& change) {
    pack.alternative("kind", change, Keyword<form::OneOf>{{change_kinds}});
    std::visit([&](auto& body) { change_fields(pack, body); }, change);
}

}  // namespace

nlohmann::json to_json(const Change& change) {
    JsonWriter writer;
    kind_and_fields(writer, change);
    return writer.finish();
}

tl::expected<Change, std::string> change_of(const nlohmann::json& json) {
    if (!json.is_object()) return tl::unexpected<std::string>("it is not an object");
    JsonReader reader(json);
    Change change;
    kind_and_fields(reader, change);
    const JsonResult result = reader.finish("it has a field that does not go with its `kind`");
    if (!result) return tl::unexpected(result.error());
    return change;
}

}  // namespace inquest::wire
