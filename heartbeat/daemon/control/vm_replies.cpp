#include "heartbeat/daemon/control/vm_replies.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/daemon/control/forecast_reply.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/guests/service_watch.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "heartbeat/placement/start_order.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>

#include <map>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

const ClusterState* agreed(const ReplyContext& k) {
    const bool follows = k.membership.follows_ledger() && !k.membership.removed();
    return follows ? &k.membership.runner()->agreement().state() : nullptr;
}

ordered_json name_of(const ClusterState& state, MemberId member) {
    const AgreedMember* known = state.member(member);
    return known == nullptr ? fmt::format("member-{}", member.value) : known->name;
}

ordered_json owner(const ClusterState& state, const GuardedVm& vm) {
    return is_owned(state, vm) ? name_of(state, vm.owner->member) : ordered_json(nullptr);
}

ordered_json names_of(const ClusterState& state, const std::vector<MemberId>& members) {
    ordered_json names = ordered_json::array();
    for (const MemberId member : members) names.push_back(name_of(state, member));
    return names;
}

enum class Listed : std::uint8_t { failures, actions };

/// Releases before 0.4 list a shutdown from inside among the failures, so it stays there.
ordered_json history(const ClusterState& state, const GuardedVm& vm, Listed listed) {
    ordered_json all = ordered_json::array();
    for (const VmFailure& failure : vm.failures) {
        const bool has_failed =
            is_failure(failure.what) || failure.what == VmFailure::What::shut_down;
        if (has_failed != (listed == Listed::failures)) continue;
        const std::chrono::seconds since_1970(failure.wall_seconds);
        all.push_back({{"what", word(failure.what)},
                       {"node", name_of(state, failure.member)},
                       {"epoch", failure.epoch},
                       {"why", failure.why},
                       {"time", reboot_reason::wall_phrase(reboot_reason::Wall(since_1970))},
                       {"uses_restart", failure.uses_restart}});
    }
    return all;
}

ordered_json failed_move(const ClusterState& state, const GuardedVm& vm) {
    if (!vm.failed_move) return nullptr;
    return {{"to", name_of(state, vm.failed_move->to)},
            {"cause", word(vm.failed_move->cause)},
            {"why", vm.failed_move->why}};
}

ordered_json seen_ms(const guests::VmSummary& standing) {
    return standing.since_seen ? ordered_json(ms(*standing.since_seen)) : ordered_json(nullptr);
}

ordered_json findings(const guests::VmOverview& picture, const GuardedVm& vm) {
    ordered_json all = ordered_json::array();
    for (const guests::VmFinding& finding : guests::all_findings(picture, vm))
        all.push_back({{"kind", finding.kind},
                       {"node", finding.node},
                       {"what", finding.what},
                       {"remedy", finding.remedy},
                       {"alert", finding.alerts}});
    return all;
}

/// Digest and name of each storage. The ledger has the digests; this node's guard knows the names.
using StorageNames = std::vector<std::pair<std::uint64_t, std::string>>;

ordered_json storages(const StorageNames& known, const GuardedVm& vm) {
    ordered_json names = ordered_json::array();
    for (const auto& storage : known) {
        const auto lies_there = [&](const AgreedDisk& disk) {
            return disk.storage == storage.first;
        };
        if (std::any_of(vm.settings.disks.begin(), vm.settings.disks.end(), lies_there))
            names.push_back(storage.second);
    }
    return names;
}

/// Null unless the VM is down beyond its bound.
ordered_json down_ms(const VmSnapshot& known, const GuardedVm& vm) {
    const std::optional<Instant> since = known.outages.overdue_since(vm.uuid);
    return since ? ordered_json(ms(known.clocks.now - *since)) : ordered_json(nullptr);
}

ordered_json service(const ClusterState& state, const GuardedVm& vm) {
    const ServiceOptions options = service_options(vm.settings);
    ordered_json after = ordered_json::array();
    for (const GuardedVm* other : placement::dependencies_of(state, vm))
        after.push_back(other->name);
    ordered_json moves = ordered_json::array();
    for (const AutomaticMove& move : vm.automatic_moves) {
        const std::chrono::seconds since_1970(
            std::clamp<std::int64_t>(move.wall_seconds, 0, std::int64_t{1} << 33));
        moves.push_back({{"cause", word(move.cause)},
                         {"from", name_of(state, move.from)},
                         {"to", name_of(state, move.to)},
                         {"time", reboot_reason::wall_phrase(reboot_reason::Wall(since_1970))}});
    }
    return {{"on_storage_loss", word(on_storage_loss(state, vm))},
            {"on_network_loss", word(on_network_loss(state, vm))},
            {"health", options.health},
            {"health_timeout_ms", ms(options.health_timeout)},
            {"after", std::move(after)},
            {"after_delay_ms",
             options.after_delay ? ordered_json(ms(*options.after_delay)) : ordered_json()},
            {"after_timeout_ms", ms(options.after_timeout)},
            {"prefer", names_of(state, options.prefer)},
            {"failback", options.failback},
            {"placed_by_hand", vm.is_placed_by_hand},
            {"spread", options.spread},
            {"together", options.together},
            {"automatic_moves", std::move(moves)}};
}

/// The reply has the effective values of these options. This lists those that the VM sets itself.
ordered_json overrides(const VmSettings& settings) {
    ordered_json names = ordered_json::array();
    if (!option_value(settings, "migration_timeout_s").empty())
        names.push_back("migration_timeout");
    for (const char* name : {"on_storage_loss", "on_network_loss"}) {
        if (!option_value(settings, name).empty()) names.push_back(name);
    }
    return names;
}

/// `fits` comes last: a reader that keeps the order of the fields copies the earlier ones.
std::string vm(const guests::VmOverview& picture, const StorageNames& known, const GuardedVm& vm,
               const ordered_json& down, const std::string& fits) {
    const ClusterState& state = picture.state;
    const guests::VmSummary standing = guests::summary_of(picture, vm);
    const VmSettings& settings = vm.settings;
    return JsonText::object()
        .add("name", vm.name)
        .add("uuid", wire::uuid_text(vm.uuid))
        .add("owner", owner(state, vm))
        .add("epoch", vm.epoch)
        .add("state", standing.state)
        .add("why", standing.why)
        .add("down_ms", down)
        .add("seen_ms", seen_ms(standing))
        .add("storage", standing.storage)
        .add("wanted", word(vm.target_role))
        .add("home", vm.home == no_member_id ? ordered_json(nullptr) : name_of(state, vm.home))
        .add("moving_to", may_be_migrating(state, vm) ? ordered_json(name_of(state, vm.destination))
                                                      : ordered_json(nullptr))
        .add("co_owner",
             vm.co_owner ? name_of(state, vm.co_owner->boot.member) : ordered_json(nullptr))
        .add("move_cancelled", may_be_migrating(state, vm) && vm.move.is_cancelled)
        .add("failed_move", failed_move(state, vm))
        .add("priority", settings.priority)
        .add("group", settings.group)
        .add("nodes", names_of(state, settings.allowed))
        .add("on_isolation", word(settings.on_isolation))
        .add("restarts", settings.restarts.most)
        .add("window_ms", ms(settings.restarts.window))
        .add("probes", settings.probes)
        .add("shutdown_timeout_ms", ms(settings.shutdown_timeout))
        .add("on_shutdown", word(on_shutdown(settings)))
        .add("migration_timeout_ms", ms(migration_timeout(settings)))
        .add("service", service(state, vm))
        .add("overrides", overrides(settings))
        .add("last_stop", vm.last_stop)
        .add("memory_mib", settings.memory_mib)
        .add("vcpus", settings.vcpus)
        .add("domain", fmt::format("{:016x}", settings.definition.digest()))
        .add("storages", storages(known, vm))
        .add("findings", findings(picture, vm))
        .add("failures", history(state, vm, Listed::failures))
        .add("actions", history(state, vm, Listed::actions))
        .add_text("fits", fits)
        .text();
}

std::string vms(const VmSnapshot& known, const guests::VmOverview& picture,
                const StorageNames& storages) {
    JsonText all = JsonText::array();
    // Most VMs fit the same nodes.
    std::map<std::vector<MemberId>, std::string> lists;
    for (const GuardedVm& one : picture.state.vms.list) {
        const auto [fits, is_new] = lists.try_emplace(guests::fitting_members(picture, one));
        if (is_new) fits->second = dump(names_of(picture.state, fits->first));
        all.push(vm(picture, storages, one, down_ms(known, one), fits->second));
    }
    return all.text();
}

/// Which VMs would fit nowhere without it.
ordered_json stranded(const ClusterState& state, const std::vector<placement::Shortage>& shortages,
                      MemberId lost) {
    ordered_json names = ordered_json::array();
    for (const placement::Shortage& shortage : shortages) {
        if (shortage.lost != lost) continue;
        for (const VmUuid& uuid : shortage.unplaced) names.push_back(state.vms.vm(uuid)->name);
    }
    return names;
}

/// What placement knows of the member, after the reservations of moves.
void add_placement(const guests::VmOverview& picture, MemberId member, ordered_json& room) {
    const placement::Host* host = picture.scheduler.host(member);
    const HostMemory memory = host == nullptr ? HostMemory{} : host->resources.memory;
    room["memory_promised_mib"] = memory.committed_mib;
    // Placement hears of small changes late, so its figure can lie above the newest report.
    room["memory_placeable_mib"] = std::clamp<std::int64_t>(
        picture.scheduler.uncommitted_mib(member), 0, room["memory_free_mib"].get<std::int64_t>());
    const bool reports = host != nullptr && host->is_heard() && host->resources.ready;
    room["unguarded_vms"] = reports ? ordered_json(host->resources.unguarded_vms) : ordered_json();
    room["huge_pages"] = ordered_json::array();
    for (const HugePagePool& pool : memory.pools)
        room["huge_pages"].push_back({{"page_kib", pool.page_kib}, {"free_mib", pool.free_mib}});
    room["no_migration_to"] = ordered_json::array();
    if (host == nullptr || !host->findings) return;
    for (const placement::Finding& finding : *host->findings) {
        if (finding.kind != placement::Finding::Kind::no_connection) continue;
        const MemberId peer(static_cast<std::uint16_t>(finding.number));
        room["no_migration_to"].push_back(
            {{"node", name_of(picture.state, peer)}, {"why", finding.text}});
    }
}

/// Why the ledger refuses every VM on this member; empty if it does not.
std::string room_obstacle(const ClusterState& state, const AgreedMember& member) {
    const GuardedVm any{};
    const EntryRefusal refusal = check_owner(state, any, member.id, HasCopy::no);
    if (refusal != EntryRefusal::condemned && refusal != EntryRefusal::being_fenced &&
        refusal != EntryRefusal::in_maintenance)
        return "";
    return "it " + placement::describe({.refusal = refusal}, any, member);
}

ordered_json rooms(const guests::VmOverview& picture,
                   const std::vector<placement::Shortage>& shortages) {
    ordered_json all = ordered_json::array();
    for (const AgreedMember& member : picture.state.members) {
        const guests::VmView::Room* told = picture.view.room(member.id, picture.now);
        ordered_json json{{"node", member.name}, {"role", word(member.role)}};
        json["ready"] = told != nullptr && told->ready;
        json["trouble"] = told == nullptr ? "it does not report its VMs" : told->error;
        json["obstacle"] = room_obstacle(picture.state, member);
        json["enforces"] = member.self_fencing.has_value();
        json["memory_mib"] = told == nullptr ? 0 : told->memory_mib;
        json["memory_free_mib"] = told == nullptr ? 0 : told->memory_free_mib;
        json["vcpus"] = told == nullptr ? 0 : told->vcpus;
        add_placement(picture, member.id, json);
        json["stranded"] = stranded(picture.state, shortages, member.id);
        all.push_back(std::move(json));
    }
    return all;
}

/// VMs that are no longer guarded, with the nodes that still have to tidy their definitions.
ordered_json unguarded(const guests::VmOverview& picture) {
    ordered_json all = ordered_json::array();
    for (const UnguardedVm& vm : picture.state.vms.unguarded) {
        ordered_json pending = ordered_json::array();
        for (const MemberId member : vm.pending) {
            const guests::VmView::Room* told = picture.view.room(member, picture.now);
            pending.push_back({{"node", guests::name_of(picture.state, member)},
                               {"reached", told != nullptr && told->ready}});
        }
        all.push_back({{"name", vm.name},
                       {"keeper", guests::name_of(picture.state, vm.keep_node)},
                       {"pending", std::move(pending)}});
    }
    return all;
}

}  // namespace

VmSnapshot vm_snapshot(const ReplyContext& k) {
    const ClusterState* state = agreed(k);
    if (state == nullptr) return {{}, {}, {}, k.clocks};
    const AgreementRunner& runner = *k.membership.runner();
    const bool is_in_quorum = runner.agreement().coordinator() != no_member_id &&
                              k.node.lease().remaining(k.node.latest_reading()) > Duration::zero();
    return {*state,       runner.vm_view(), runner.agreement().vm_hosts(),          k.clocks,
            is_in_quorum, k.outages,        runner.agreement().ledger().is_behind()};
}

guests::VmOverview vm_picture(const VmSnapshot& known) {
    guests::VmOverview seen =
        guests::overview_of(known.state, known.view, known.hosts, known.clocks.now,
                            known.clocks.realtime / std::chrono::seconds(1));
    seen.is_in_quorum = known.is_in_quorum;
    seen.is_behind = known.is_behind;
    return seen;
}

std::string vms_of_status(const VmSnapshot& known) {
    JsonText all = JsonText::array();
    const guests::VmOverview seen = vm_picture(known);
    for (const GuardedVm& one : known.state.vms.list) {
        const guests::VmSummary standing = guests::summary_of(seen, one);
        all.push(JsonText::object()
                     .add("name", one.name)
                     .add("owner", owner(known.state, one))
                     .add("epoch", one.epoch)
                     .add("state", standing.state)
                     .add("why", standing.why)
                     .add("down_ms", down_ms(known, one))
                     .add("seen_ms", seen_ms(standing))
                     .text());
    }
    return all.text();
}

LongReply vms_reply(const ReplyContext& k) {
    StorageNames names;
    if (k.preflight != nullptr) {
        for (const std::string& name : k.preflight->storages)
            names.emplace_back(digest_of(name), name);
    }
    VmSnapshot snapshot = vm_snapshot(k);
    forecast::Inputs seen_here = forecast_inputs(k, snapshot.state);
    return [known = std::move(snapshot), inputs = std::move(seen_here),
            storage_names = std::move(names), node = k.node.roster().name(k.node.roster().self()),
            has_ledger = agreed(k) != nullptr] {
        const guests::VmOverview seen = vm_picture(known);
        const std::optional<std::uint16_t> overcommit = known.state.overcommit_percent;
        const std::vector<placement::Shortage> shortages = capacity(seen.state, seen.hosts);
        JsonText reply = JsonText::object();
        reply.add("node", node)
            .add("ledger", has_ledger)
            .add("armed", has_ledger && known.state.armed == Armed::yes)
            .add("outage_bound_ms", ms(guests::outage_bound(known.state)))
            .add("overcommit_percent", overcommit ? ordered_json(*overcommit) : ordered_json())
            .add("has_recovery_policy", known.state.recovery.has_value())
            .add("rooms", rooms(seen, shortages))
            .add("unguarded", unguarded(seen));
        add_forecast(known.state, seen.hosts, inputs, shortages, reply);
        return reply.add_text("vms", vms(known, seen, storage_names)).text();
    };
}

std::optional<ExplainedVm> explained_vm(const ReplyContext& k, const std::string& name) {
    const VmSnapshot known = vm_snapshot(k);
    const GuardedVm* vm = known.state.vms.vm(std::string_view(name));
    if (vm == nullptr) return std::nullopt;
    const guests::VmOverview seen = vm_picture(known);
    return ExplainedVm{guests::summary_of(seen, *vm).state, guests::explain_vm(seen, *vm)};
}

std::string domain_reply(const wire::VmLookupResult* found) {
    if (found == nullptr) return dump({{"whole", false}});
    return dump({{"whole", true},
                 {"name", found->name},
                 {"there", found->uuid != VmUuid{}},
                 {"uuid", wire::uuid_text(found->uuid)},
                 {"running", found->running},
                 {"memory_mib", found->memory_mib},
                 {"vcpus", found->vcpus},
                 {"xml_bytes", found->definition_bytes},
                 {"notes", found->notes},
                 {"problems", found->problems}});
}

}  // namespace inquest::daemon
