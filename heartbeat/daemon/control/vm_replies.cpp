#include "heartbeat/daemon/control/vm_replies.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/daemon/control/forecast_reply.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/guests/service_watch.hpp"
#include "heartbeat/guests/shutdown_time.hpp"
#include "heartbeat/guests/unguarded_runs.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "heartbeat/placement/rebalance.hpp"
#include "heartbeat/placement/start_order.hpp"
#include "heartbeat/vm_options/options.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/guest_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace inquest::daemon {
namespace {

const ClusterState* agreed(const ReplyContext& k) {
    const bool follows = k.membership.follows_ledger() && !k.membership.removed();
    return follows ? &k.membership.runner()->agreement().state() : nullptr;
}

std::string name_of(const ClusterState& state, MemberId member) {
    const AgreedMember* known = state.member(member);
    return known == nullptr ? fmt::format("member-{}", member.value) : known->name;
}

std::vector<std::string> names_of(const ClusterState& state, const std::vector<MemberId>& members) {
    std::vector<std::string> names;
    for (const MemberId member : members) names.push_back(name_of(state, member));
    return names;
}

enum class Listed : std::uint8_t { failures, actions };

/// Scripts expect a shutdown from inside among the failures.
std::vector<api::VmRecord> history(const ClusterState& state, const GuardedVm& vm, Listed listed) {
    std::vector<api::VmRecord> all;
    for (const VmFailure& failure : vm.failures) {
        const bool has_failed =
            is_failure(failure.what) || failure.what == VmFailure::What::shut_down;
        if (has_failed != (listed == Listed::failures)) continue;
        const std::chrono::seconds since_1970(failure.wall_seconds);
        all.push_back({.what = failure.what,
                       .node = name_of(state, failure.member),
                       .epoch = failure.epoch,
                       .why = failure.why,
                       .time = wall_phrase(Wall(since_1970)),
                       .uses_restart = failure.uses_restart});
    }
    return all;
}

std::optional<api::MoveFailure> failed_move(const ClusterState& state, const GuardedVm& vm) {
    if (!vm.failed_move) return std::nullopt;
    return api::MoveFailure{.to = name_of(state, vm.failed_move->to),
                            .cause = vm.failed_move->cause,
                            .why = vm.failed_move->why};
}

std::vector<api::VmFinding> findings(const guests::VmOverview& picture, const GuardedVm& vm) {
    std::vector<api::VmFinding> all;
    for (const guests::VmFinding& finding : guests::all_findings(picture, vm))
        all.push_back({.kind = std::string(finding.kind),
                       .node = finding.node,
                       .what = finding.what,
                       .remedy = finding.remedy,
                       .alert = finding.alerts,
                       .subject = finding.subject});
    return all;
}

/// As this node is wired, and only where the VM's policy promises a remedy.
void add_unwatched(const ClusterState& state, const GuardedVm& vm, const forecast::VmInput& input,
                   const std::string& self, std::vector<api::VmFinding>& all) {
    const auto remedy = [&](const char* better, const std::string& option) {
        return fmt::format("{}, or accept that with `inquest vm guard {}`", better,
                           shell_name(vm.name, "", option + " report"));
    };
    if (!input.unwatched_uplink.empty() && on_network_loss(state, vm) != OnNetworkLoss::report)
        all.push_back({.kind = "uplink-unwatched",
                       .node = self,
                       .what = fmt::format(
                           "{} cannot watch the uplink of {}, so its loss would not move the VM",
                           self, input.unwatched_uplink),
                       .remedy = remedy("use a bridge on a card or a bond", "--on-network-loss")});
    if (!input.unwatched_disk.empty() && on_storage_loss(state, vm) == OnStorageLoss::recover)
        all.push_back(
            {.kind = "storage-unwatched",
             .node = self,
             .what =
                 fmt::format("no probe reads {}, so the loss of its storage would not move the VM",
                             input.unwatched_disk),
             .remedy = remedy("use a shared file, an RBD image or a LUN", "--on-storage-loss")});
}

/// Digest and name of each storage. The ledger has the digests; this node's guard knows the names.
using StorageNames = std::vector<std::pair<std::uint64_t, std::string>>;

/// There are none in a cluster without a storage cut.
std::set<std::uint64_t> uncovered_storages(const ClusterState& state, const GuardedVm& vm) {
    std::set<std::uint64_t> left;
    if (std::ranges::count(state.devices, FenceProof::storage, &FenceDevice::proves) == 0)
        return left;
    for (const AgreedDisk& disk : vm.settings.disks) left.insert(disk.storage);
    for (const FenceDevice& device : state.devices) {
        for (const std::string& storage : device.covers) left.erase(digest_of(storage));
    }
    return left;
}

std::vector<std::string> storages(const StorageNames& known, const GuardedVm& vm) {
    std::vector<std::string> names;
    for (const auto& storage : known) {
        const auto lies_there = [&](const AgreedDisk& disk) {
            return disk.storage == storage.first;
        };
        if (std::any_of(vm.settings.disks.begin(), vm.settings.disks.end(), lies_there))
            names.push_back(storage.second);
    }
    return names;
}

api::Service service(const ClusterState& state, const GuardedVm& vm) {
    const ServiceOptions options = service_options(vm.settings);
    std::vector<std::string> after;
    for (const GuardedVm* other : placement::dependencies_of(state, vm))
        after.push_back(other->name);
    std::vector<api::PastMove> moves;
    for (const AutomaticMove& move : vm.automatic_moves) {
        const std::chrono::seconds since_1970(
            std::clamp<std::int64_t>(move.wall_seconds, 0, std::int64_t{1} << 33));
        moves.push_back({.cause = move.cause,
                         .from = name_of(state, move.from),
                         .to = name_of(state, move.to),
                         .time = wall_phrase(Wall(since_1970))});
    }
    return {.on_storage_loss = on_storage_loss(state, vm),
            .on_network_loss = on_network_loss(state, vm),
            .health = options.health,
            .health_timeout = options.health_timeout,
            .after = std::move(after),
            .after_delay = options.after_delay,
            .after_timeout = options.after_timeout,
            .prefer = names_of(state, options.prefer),
            .failback = options.failback,
            .placed_by_hand = vm.is_placed_by_hand,
            .spread = options.spread,
            .together = options.together,
            .automatic_moves = std::move(moves)};
}

/// The reply has the effective values of these options. This lists those that the VM sets itself.
std::vector<std::string> overrides(const VmSettings& settings) {
    std::vector<std::string> names;
    if (!option_value(settings, "migration_timeout_s").empty())
        names.push_back("migration_timeout");
    for (const char* name : {"on_storage_loss", "on_network_loss"}) {
        if (!option_value(settings, name).empty()) names.push_back(name);
    }
    return names;
}

api::BriefVm brief_vm(const VmSnapshot& known, const GuardedVm& vm,
                      const guests::VmSummary& standing) {
    api::BriefVm brief{.name = vm.name,
                       .epoch = vm.epoch,
                       .state = api::Word<api::VmState>(standing.state),
                       .why = standing.why,
                       .seen = standing.since_seen,
                       .stops_with_cluster = vm.stops_with_cluster};
    if (is_owned(known.state, vm)) brief.owner = name_of(known.state, vm.owner->member);
    if (standing.later_owner != no_member_id) {
        brief.owner = name_of(known.state, standing.later_owner);
        brief.epoch = standing.later_epoch;
    }
    if (const auto since = known.outages.overdue_since(vm.uuid))
        brief.down = known.clocks.now - *since;
    return brief;
}

/// It reads a file in /run, so the event loop must not call it.
template <typename Vm>
void add_guest_names(std::vector<Vm>& vms) {
    const auto file = std::filesystem::path(domain::guest_names_folder) / domain::guest_names_file;
    const domain::GuestNames names = domain::parse_guest_names(
        files::read_start(file, domain::guest_names_bytes_max).value_or(""));
    for (api::BriefVm& vm : vms) {
        if (const auto found = names.find(vm.name); found != names.end())
            vm.guest_name = found->second;
    }
}

void add_settings(const ClusterState& state, const GuardedVm& vm, api::Vm& full) {
    const VmSettings& settings = vm.settings;
    full.priority = settings.priority;
    full.group = settings.group;
    full.nodes = names_of(state, settings.allowed);
    full.on_isolation = settings.on_isolation;
    full.restarts = settings.restarts.most;
    full.window = settings.restarts.window;
    full.probes = settings.probes;
    full.shutdown_timeout = settings.shutdown_timeout;
    full.shutdown_time = guests::shutdown_time(vm);
    full.startup = startup_text(vm.startup);
    full.on_shutdown = on_shutdown(settings);
    full.migration_timeout = migration_timeout(settings);
    full.service = service(state, vm);
    full.overrides = overrides(settings);
    full.memory_mib = settings.memory_mib;
    full.vcpus = settings.vcpus;
    full.domain = fmt::format("{:016x}", settings.definition.digest());
    full.options = vm_options::texts_of(state, vm);
}

api::Vm full_vm(const VmSnapshot& known, const guests::VmOverview& picture,
                const StorageNames& storage_names, const GuardedVm& vm) {
    const ClusterState& state = picture.state;
    const guests::VmSummary standing = guests::summary_of(picture, vm);
    api::Vm full{brief_vm(known, vm, standing)};
    add_settings(state, vm, full);
    full.uuid = wire::uuid_text(vm.uuid);
    full.storage = standing.storage;
    full.storage_full = standing.is_storage_full;
    full.reason = standing.reason;
    full.wanted = vm.target_role;
    full.awaits_order = guests::awaits_order(picture, vm);
    const wire::VmStatus* seen =
        vm.owner ? picture.view.vm(vm.owner->member, vm.uuid, picture.now) : nullptr;
    full.has_ended = seen != nullptr && !wire::may_run(seen->state);
    if (vm.home != no_member_id) full.home = name_of(state, vm.home);
    if (may_be_migrating(state, vm)) {
        full.moving_to = name_of(state, vm.destination);
        full.move_cancelled = vm.move.is_cancelled;
    }
    if (vm.co_owner) full.co_owner = name_of(state, vm.co_owner->boot.member);
    full.failed_move = failed_move(state, vm);
    full.last_stop = vm.last_stop;
    full.storages = storages(storage_names, vm);
    full.findings = findings(picture, vm);
    full.failures = history(state, vm, Listed::failures);
    full.actions = history(state, vm, Listed::actions);
    for (const MemberId member : guests::fitting_members(picture, vm)) {
        full.fits.push_back(name_of(state, member));
        if (!picture.scheduler.is_sound_for(vm, member)) full.unsound.push_back(full.fits.back());
    }
    if (full.fits.size() < 2) full.obstacles = guests::obstacles_of_hosts(picture, vm);
    for (const std::uint64_t storage : uncovered_storages(state, vm)) {
        const auto named =
            std::ranges::find(storage_names, storage, &StorageNames::value_type::first);
        const std::string name = named == storage_names.end() ? "" : named->second;
        if (std::ranges::count(full.uncovered, name) == 0) full.uncovered.push_back(name);
    }
    return full;
}

/// Which VMs would fit nowhere without it.
std::vector<std::string> stranded(const ClusterState& state,
                                  const std::vector<placement::Shortage>& shortages,
                                  MemberId lost) {
    std::vector<std::string> names;
    for (const placement::Shortage& shortage : shortages) {
        if (shortage.lost != lost) continue;
        for (const VmUuid& uuid : shortage.unplaced) names.push_back(state.vms.vm(uuid)->name);
    }
    return names;
}

/// What placement knows of the member, after the reservations of moves.
void add_placement(const guests::VmOverview& picture, MemberId member, api::Room& room) {
    const placement::Host* host = picture.scheduler.host(member);
    const HostMemory memory = host == nullptr ? HostMemory{} : host->resources.memory;
    room.memory_promised_mib = memory.committed_mib;
    // Placement hears of small changes late, so its figure can lie above the newest report.
    room.memory_placeable_mib = std::clamp<std::int64_t>(picture.scheduler.uncommitted_mib(member),
                                                         0, room.memory_free_mib);
    const bool reports = host != nullptr && host->is_heard() && host->resources.ready;
    if (reports) room.unguarded_vms = host->resources.unguarded_vms;
    for (const HugePagePool& pool : memory.pools)
        room.huge_pages.push_back({.page_kib = pool.page_kib, .free_mib = pool.free_mib});
    if (host == nullptr || !host->findings) return;
    for (const placement::Finding& finding : *host->findings) {
        if (finding.kind != placement::Finding::Kind::no_connection) continue;
        const MemberId peer(static_cast<std::uint16_t>(finding.number));
        room.no_migration_to.push_back({.node = name_of(picture.state, peer), .why = finding.text});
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

std::vector<api::Room> rooms(const guests::VmOverview& picture,
                             const std::vector<placement::Shortage>& shortages) {
    std::vector<api::Room> all;
    for (const AgreedMember& member : picture.state.members) {
        const guests::VmView::Room* told = picture.view.room(member.id, picture.now);
        api::Room room{.node = member.name, .role = member.role};
        room.ready = told != nullptr && told->ready;
        room.trouble = told == nullptr ? "it does not report its VMs" : told->error;
        room.error = told == nullptr ? wire::HostError::silent_guard : told->error_kind;
        room.obstacle = room_obstacle(picture.state, member);
        room.enforces = member.self_fencing.has_value();
        room.memory_mib = told == nullptr ? 0 : told->memory_mib;
        room.memory_free_mib = told == nullptr ? 0 : told->memory_free_mib;
        room.vcpus = told == nullptr ? 0 : told->vcpus;
        add_placement(picture, member.id, room);
        room.stranded = stranded(picture.state, shortages, member.id);
        room.lost_storages = guests::lost_standby_storages(picture, member.id);
        all.push_back(std::move(room));
    }
    return all;
}

/// VMs that are no longer guarded, with the nodes that still have to tidy their definitions.
std::vector<api::FormerVm> unguarded(const guests::VmOverview& picture) {
    std::vector<api::FormerVm> all;
    for (const UnguardedVm& vm : picture.state.vms.unguarded) {
        std::vector<api::PendingNode> pending;
        for (const MemberId member : vm.pending) {
            const guests::VmView::Room* told = picture.view.room(member, picture.now);
            pending.push_back({.node = guests::name_of(picture.state, member),
                               .reached = told != nullptr && told->ready});
        }
        all.push_back({.name = vm.name,
                       .keeper = guests::name_of(picture.state, vm.keep_node),
                       .pending = std::move(pending)});
    }
    return all;
}

/// `vms` are in the order of the state's VMs.
std::vector<api::PlannedMove> rebalancing_moves(const guests::VmOverview& picture,
                                                const std::vector<api::Vm>& vms) {
    const ClusterState& state = picture.state;
    std::set<VmUuid> running;
    for (std::size_t vm = 0; vm < vms.size(); ++vm) {
        if (vms[vm].state == api::VmState::running) running.insert(state.vms.list[vm].uuid);
    }
    std::vector<api::PlannedMove> all;
    for (const auto& move : placement::plan_rebalance(state, picture.hosts, std::move(running)))
        all.push_back({.uuid = wire::uuid_text(move.vm),
                       .vm = state.vms.vm(move.vm)->name,
                       .from = name_of(state, move.from),
                       .to = name_of(state, move.to),
                       .from_percent = move.from_percent,
                       .to_percent = move.to_percent});
    return all;
}

}  // namespace

VmSnapshot vm_snapshot(const ReplyContext& k) {
    const ClusterState* state = agreed(k);
    if (state == nullptr) return {{}, {}, {}, k.clocks};
    const AgreementRunner& runner = *k.membership.runner();
    const bool is_in_quorum = runner.agreement().coordinator() != no_member_id &&
                              k.node.lease().remaining(k.node.latest_reading()) > Duration::zero();
    std::set<MemberId> silent;
    for (std::size_t index = 0; index < k.node.roster().size(); ++index) {
        const Verdict verdict = k.node.verdict(index);
        if (verdict == Verdict::suspect || verdict == Verdict::lost || verdict == Verdict::hung)
            silent.insert(k.node.roster().id(index));
    }
    return {
        *state,       runner.vm_view(), runner.agreement().vm_hosts(),           k.clocks,
        is_in_quorum, k.outages,        runner.agreement().ledger().is_behind(), std::move(silent)};
}

guests::VmOverview vm_picture(const VmSnapshot& known) {
    guests::VmOverview seen =
        guests::overview_of(known.state, known.view, known.hosts, known.clocks.now,
                            known.clocks.realtime / std::chrono::seconds(1));
    seen.is_in_quorum = known.is_in_quorum;
    seen.is_behind = known.is_behind;
    seen.silent = known.silent;
    return seen;
}

std::vector<api::BriefVm> vms_of_status(const VmSnapshot& known) {
    const guests::VmOverview seen = vm_picture(known);
    std::vector<api::BriefVm> all;
    all.reserve(known.state.vms.list.size());
    for (const GuardedVm& one : known.state.vms.list)
        all.push_back(brief_vm(known, one, guests::summary_of(seen, one)));
    add_guest_names(all);
    return all;
}

std::function<api::Vms()> vms_of(const ReplyContext& k) {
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
        const std::vector<placement::Shortage> shortages = capacity(seen.state, seen.hosts);
        api::Vms reply{.node = node,
                       .ledger = has_ledger,
                       .armed = has_ledger && known.state.armed == Armed::yes,
                       .outage_bound = guests::outage_bound(known.state),
                       .overcommit_percent = known.state.overcommit_percent,
                       .has_recovery_policy = known.state.recovery.has_value(),
                       .rooms = rooms(seen, shortages),
                       .unguarded = unguarded(seen)};
        add_forecast(known.state, seen.hosts, inputs, shortages, reply);
        reply.vms.reserve(known.state.vms.list.size());
        for (const GuardedVm& one : known.state.vms.list)
            reply.vms.push_back(full_vm(known, seen, storage_names, one));
        // The inputs are in the order of the state's VMs too.
        for (std::size_t vm = 0; vm < inputs.vms.size(); ++vm)
            add_unwatched(known.state, known.state.vms.list[vm], inputs.vms[vm], node,
                          reply.vms[vm].findings);
        reply.rebalance = rebalancing_moves(seen, reply.vms);
        add_guest_names(reply.vms);
        return reply;
    };
}

LongReply vms_reply(const ReplyContext& k) {
    return [vms = vms_of(k)] { return api::to_json(vms()); };
}

std::optional<ExplainedVm> explained_vm(const ReplyContext& k, const std::string& name) {
    const VmSnapshot known = vm_snapshot(k);
    const GuardedVm* vm = known.state.vms.vm(std::string_view(name));
    if (vm == nullptr) return std::nullopt;
    const guests::VmOverview seen = vm_picture(known);
    return ExplainedVm{guests::summary_of(seen, *vm).state, guests::explain_vm(seen, *vm)};
}

std::string domain_reply(const ReplyContext& k, const wire::VmLookupResult* found) {
    if (found == nullptr) return dump({{"whole", false}});
    std::vector<std::string> may_run_on;
    if (const AgreementRunner* runner = k.membership.runner()) {
        const agreement::Agreement& agreement = runner->agreement();
        may_run_on = guests::possible_runners(agreement.state(), agreement.vm_hosts(),
                                              k.node.roster().id(k.node.roster().self()), *found);
    }
    const bool is_examined =
        k.preflight != nullptr &&
        std::ranges::count(k.preflight->unwatched, found->uuid, &wire::Unwatched::vm) > 0;
    return dump({{"whole", true},
                 {"examined", is_examined},
                 {"name", found->name},
                 {"there", found->uuid != VmUuid{}},
                 {"uuid", wire::uuid_text(found->uuid)},
                 {"running", found->running},
                 {"may_run_on", may_run_on},
                 {"memory_mib", found->memory_mib},
                 {"vcpus", found->vcpus},
                 {"xml_bytes", found->definition_bytes},
                 {"notes", found->notes},
                 {"too_long", found->is_too_long},
                 {"problems", found->problems}});
}

}  // namespace inquest::daemon
