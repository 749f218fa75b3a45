#include "heartbeat/wire/local/change.hpp"

#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/wire/local/change_fields.hpp"
#include "heartbeat/wire/local/change_json.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <type_traits>
#include <utility>

namespace inquest::wire {
namespace {

using Json = nlohmann::json;

std::uint64_t ns(Duration length) { return static_cast<std::uint64_t>(length.count()); }

// ---- Writing ------------------------------------------------------------------------------------

Json written(const InviteChange& change) {
    return {{"kind", "invite"},
            {"name", change.name},
            {"role", word(change.role)},
            {"vote", change.vote == Vote::yes},
            {"addresses", change.addresses}};
}
Json written(const RemoveChange& change) { return {{"kind", "remove"}, {"node", change.node}}; }
Json written(const ArmChange& change) {
    return {{"kind", "arm"}, {"armed", change.armed == Armed::yes}};
}
Json written(const MaintenanceChange& change) {
    Json fields = {{"kind", "maintenance"},
                   {"node", change.node},
                   {"on", change.maintenance == Maintenance::on}};
    if (change.keeps_vms) fields["keeps_vms"] = true;
    return fields;
}
Json written(const RekeyChange&) { return {{"kind", "rekey"}}; }
Json written(const TimingChange& change) {
    return {{"kind", "timing"},
            {"beat_interval_ns", ns(change.timing.beat_interval)},
            {"path_limit_ns", ns(change.timing.path_limit)},
            {"condemn_after_ns", ns(change.timing.condemn_after)},
            {"boot_grace_ns", ns(change.timing.boot_grace)},
            {"lease_ns", ns(change.timing.lease)},
            {"restart_grace_ns", ns(change.timing.restart_grace)},
            {"watchdog_ns", ns(change.timing.watchdog)},
            {"margin_ns", ns(change.timing.margin)},
            {"pulse_limit_ns", ns(change.timing.pulse_limit)}};
}
Json written(const PathChange& change) {
    return {{"kind", "path"},
            {"place", change.path.value},
            {"name", change.settings.name},
            {"path_kind", word(change.settings.kind)},
            {"fate", change.settings.fate},
            {"port", change.settings.port},
            {"off", change.settings.admin == Switched::off}};
}
Json written(const ConfirmOffChange& change) {
    return {{"kind", "confirm-off"}, {"node", change.node}, {"person", change.person}};
}
Json written(const WithdrawWordChange& change) {
    return {{"kind", "withdraw-word"}, {"node", change.node}, {"person", change.person}};
}
Json written(const SwitchOffChange& change) {
    return {{"kind", "switch-off"}, {"node", change.node}, {"person", change.person}};
}
Json written(const ReleaseChange& change) { return {{"kind", "release"}, {"node", change.node}}; }
Json written(const FenceDeviceChange& change) {
    Json fields = {{"kind", "fence-device"},          {"name", change.name},
                   {"agent", change.agent},           {"proves", word(change.proves)},
                   {"options", change.options},       {"plugs", change.plugs},
                   {"secrets", change.secrets},       {"run_by", change.run_by},
                   {"timeout_ns", ns(change.timeout)}};
    if (!change.covers.empty()) fields["covers"] = change.covers;
    return fields;
}
Json written(const FenceDeviceDropChange& change) {
    return {{"kind", "fence-device-drop"}, {"name", change.name}};
}
Json written(const FencePlanChange& change) {
    Json fields = {{"kind", "fence-plan"},        {"node", change.node},
                   {"levels", change.levels},     {"delay_ns", ns(change.delay)},
                   {"priority", change.priority}, {"fate", change.fate}};
    if (change.any_outlet_suffices) fields["any_outlet_suffices"] = true;
    return fields;
}
Json written(const StormGuardChange& change) {
    return {{"kind", "storm-guard"},
            {"limit", change.storm.limit},
            {"window_ns", ns(change.storm.window)}};
}

Json written(const VmGuardChange& change) {
    Json fields = {{"kind", "vm-guard"},
                   {"vm", change.vm},
                   {"priority", change.priority},
                   {"group", change.group},
                   {"nodes", change.nodes},
                   {"on_isolation", word(change.on_isolation)},
                   {"restarts", change.restarts.most},
                   {"window_ns", ns(change.restarts.window)},
                   {"probes", change.probes}};
    if (change.shutdown_timeout != Duration::zero())
        fields["shutdown_timeout_ns"] = ns(change.shutdown_timeout);
    if (change.on_shutdown) fields["on_shutdown"] = word(*change.on_shutdown);
    if (change.migration_timeout) fields["migration_timeout_ns"] = ns(*change.migration_timeout);
    if (change.keeps_definition) fields["keeps_definition"] = true;
    return fields;
}
Json written(const AddressChange& change) {
    return {{"kind", "address"},
            {"node", change.node},
            {"path", change.path},
            {"address", change.address}};
}
Json written(const BarrierChange&) { return {{"kind", "barrier"}}; }
Json written(const VmUnguardChange& change) {
    Json fields = {{"kind", "vm-unguard"}, {"vm", change.vm}};
    if (!change.keeper.empty()) fields["keeper"] = change.keeper;
    return fields;
}
Json written(const VmWantChange& change) {
    Json fields = {{"kind", "vm-want"},
                   {"vm", change.vm},
                   {"running", change.wanted == Wanted::running},
                   {"node", change.node}};
    if (change.from_agreed) fields["from_agreed"] = true;
    if (!change.from.empty()) fields["from"] = change.from;
    if (change.is_live_only) fields["live_only"] = true;
    return fields;
}
Json written(const OvercommitChange& change) {
    return {{"kind", "overcommit"}, {"percent", change.percent}};
}

// ---- Reading ------------------------------------------------------------------------------------

constexpr std::array<std::string_view, 21> kinds{"invite",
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
                                                 "overcommit"};
/// "bmc-n3+pdu-a+pdu-b+self".
constexpr std::size_t level_bytes_max = fence_parts_max * (fence_name_bytes_max + 1);

// Each reads into a change of its kind; one field a statement, for the first mistake is told.

void read(Fields& fields, InviteChange& change) {
    change.name = fields.text("name", name_bytes_max);
    change.role = fields.choice<Role>("role");
    change.vote = fields.flag("vote") ? Vote::yes : Vote::no;
    change.addresses = fields.addresses("addresses");
}
void read(Fields& fields, RemoveChange& change) {
    change.node = fields.text("node", name_bytes_max);
}
void read(Fields& fields, ArmChange& change) {
    change.armed = fields.flag("armed") ? Armed::yes : Armed::no;
}
void read(Fields& fields, MaintenanceChange& change) {
    change.node = fields.text("node", name_bytes_max);
    change.maintenance = fields.flag("on") ? Maintenance::on : Maintenance::off;
    change.keeps_vms = fields.flag_if_any("keeps_vms");
}
void read(Fields&, RekeyChange&) {}
void read(Fields& fields, TimingChange& change) {
    change.timing.beat_interval = fields.length("beat_interval_ns");
    change.timing.path_limit = fields.length("path_limit_ns");
    change.timing.condemn_after = fields.length("condemn_after_ns");
    change.timing.boot_grace = fields.length("boot_grace_ns");
    change.timing.lease = fields.length("lease_ns");
    change.timing.restart_grace = fields.length("restart_grace_ns");
    change.timing.watchdog = fields.length("watchdog_ns");
    change.timing.margin = fields.length("margin_ns");
    change.timing.pulse_limit = fields.length("pulse_limit_ns");
}
void read(Fields& fields, PathChange& change) {
    change.path = PathId(static_cast<std::uint8_t>(fields.number("place", 0, paths_max - 1)));
    change.settings.name = fields.text("name", name_bytes_max);
    change.settings.kind = fields.choice<PathKind>("path_kind");
    change.settings.fate = fields.text("fate", name_bytes_max);
    change.settings.port = static_cast<std::uint16_t>(fields.number("port", 1, 65535));
    change.settings.admin = fields.flag("off") ? Switched::off : Switched::on;
}

void read(Fields& fields, ConfirmOffChange& change) {
    change.node = fields.text("node", name_bytes_max);
    change.person = fields.text("person", name_bytes_max);
}
void read(Fields& fields, WithdrawWordChange& change) {
    change.node = fields.text("node", name_bytes_max);
    change.person = fields.text("person", name_bytes_max);
}
void read(Fields& fields, SwitchOffChange& change) {
    change.node = fields.text("node", name_bytes_max);
    change.person = fields.text("person", name_bytes_max);
}
void read(Fields& fields, ReleaseChange& change) {
    change.node = fields.text("node", name_bytes_max);
}

void read(Fields& fields, FenceDeviceChange& change) {
    change.name = fields.text("name", fence_name_bytes_max);
    change.agent = fields.text("agent", fence_name_bytes_max);
    change.proves = fields.choice<FenceProof>("proves");
    change.options = fields.texts("options", fence_options_max, fence_word_bytes_max);
    change.plugs = fields.texts("plugs", members_max, fence_word_bytes_max);
    change.secrets = fields.line("secrets", name_bytes_max);
    change.run_by = fields.list("run_by", members_max, name_bytes_max);
    change.timeout = fields.length("timeout_ns");
    change.covers = fields.list_if_any("covers", fence_covers_max, fence_word_bytes_max);
}
void read(Fields& fields, FenceDeviceDropChange& change) {
    change.name = fields.text("name", fence_name_bytes_max);
}
void read(Fields& fields, FencePlanChange& change) {
    change.node = fields.text("node", name_bytes_max);
    change.levels = fields.list("levels", fence_levels_max, level_bytes_max);
    change.delay = fields.length("delay_ns");
    change.priority = static_cast<std::uint8_t>(fields.number("priority", 0, 255));
    change.fate = fields.line("fate", name_bytes_max);
    change.any_outlet_suffices = fields.flag_if_any("any_outlet_suffices");
}
void read(Fields& fields, StormGuardChange& change) {
    change.storm.limit = static_cast<std::uint8_t>(fields.number("limit", 1, 255));
    change.storm.window = fields.length("window_ns");
}

void read(Fields& fields, VmGuardChange& change) {
    change.vm = fields.vm_name("vm");
    change.priority = static_cast<std::uint16_t>(fields.number("priority", 0, 65535));
    change.group = fields.line("group", name_bytes_max);
    change.nodes = fields.list("nodes", members_max, name_bytes_max);
    change.on_isolation = fields.choice<OnIsolation>("on_isolation");
    change.restarts.most = static_cast<std::uint8_t>(fields.number("restarts", 0, vm_failures_max));
    change.restarts.window = fields.length("window_ns");
    change.probes = fields.list("probes", probe_addresses_max, address_bytes_max);
    change.shutdown_timeout = fields.length_if_any("shutdown_timeout_ns");
    if (fields.has("on_shutdown")) change.on_shutdown = fields.choice<OnShutdown>("on_shutdown");
    if (fields.has("migration_timeout_ns"))
        change.migration_timeout = fields.length("migration_timeout_ns");
    change.keeps_definition = fields.flag_if_any("keeps_definition");
}
void read(Fields& fields, AddressChange& change) {
    change.node = fields.text("node", name_bytes_max);
    change.path = fields.text("path", name_bytes_max);
    change.address = fields.text("address", address_bytes_max);
}
void read(Fields&, BarrierChange&) {}
void read(Fields& fields, VmUnguardChange& change) {
    change.vm = fields.vm_name("vm");
    change.keeper = fields.text_if_any("keeper", name_bytes_max);
}
void read(Fields& fields, VmWantChange& change) {
    change.vm = fields.vm_name("vm");
    change.wanted = fields.flag("running") ? Wanted::running : Wanted::stopped;
    change.node = fields.line("node", name_bytes_max);
    change.from_agreed = fields.flag_if_any("from_agreed");
    change.from = fields.text_if_any("from", name_bytes_max);
    change.is_live_only = fields.flag_if_any("live_only");
}
void read(Fields& fields, OvercommitChange& change) {
    change.percent =
        static_cast<std::uint16_t>(fields.number("percent", 0, overcommit_percent_max));
}

/// The change of this kind, at its defaults.
template <std::size_t... Number>
Change blank(std::size_t number, std::index_sequence<Number...>) {
    Change change;
    ((Number == number ? static_cast<void>(change.emplace<Number>()) : void()), ...);
    return change;
}

}  // namespace

Json to_json(const Change& change) {
    return std::visit([](const auto& one) { return written(one); }, change);
}

tl::expected<Change, std::string> change_of(const Json& json) {
    static_assert(kinds.size() == std::variant_size_v<Change>);
    if (!json.is_object()) return tl::unexpected<std::string>("it is not an object");
    Fields fields(json);
    Change change = blank(fields.choice("kind", kinds), std::make_index_sequence<kinds.size()>());
    std::visit([&](auto& one) { read(fields, one); }, change);
    if (std::string mistake = fields.mistake(); !mistake.empty())
        return tl::unexpected(std::move(mistake));
    return change;
}

}  // namespace inquest::wire
