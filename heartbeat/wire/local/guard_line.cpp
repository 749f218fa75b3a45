#include "heartbeat/wire/local/guard_line.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/wire/bus/memory_fields.hpp"
#include "heartbeat/wire/bytes/packing.hpp"
#include "heartbeat/wire/bytes/presentable.hpp"

#include <algorithm>
#include <array>
#include <functional>

namespace inquest::wire {
namespace {

/// The first byte of each message, at level 0.
enum class Tag : std::uint8_t {
    duty = 0xd0,
    piece,
    wanted,
    presence,
    piece_wanted,
    found,
    fitness,
    proposal,
    lease
};
constexpr std::uint8_t tags_of_a_level = 16;

constexpr std::size_t failure_kinds_of_level_0 = 2;
constexpr std::size_t vetoes = 2;

constexpr Tag tag_of(const DesiredState*) { return Tag::duty; }
constexpr Tag tag_of(const DefinitionPiece*) { return Tag::piece; }
constexpr Tag tag_of(const CandidateRequest*) { return Tag::wanted; }
constexpr Tag tag_of(const LeaseUpdate*) { return Tag::lease; }
constexpr Tag tag_of(const GuardStatus*) { return Tag::presence; }
constexpr Tag tag_of(const PieceRequest*) { return Tag::piece_wanted; }
constexpr Tag tag_of(const CandidateFound*) { return Tag::found; }
constexpr Tag tag_of(const Fitness*) { return Tag::fitness; }
constexpr Tag tag_of(const DefinitionProposal*) { return Tag::proposal; }

constexpr std::uint8_t first_byte(Tag tag, std::uint8_t level) {
    return static_cast<std::uint8_t>(static_cast<std::uint8_t>(tag) + level * tags_of_a_level);
}

constexpr std::size_t failure_bytes_max(std::uint8_t level) {
    return level < 1 ? guard_why_bytes_max : vm_failure_why_bytes_max;
}

constexpr std::size_t disks_max(std::uint8_t level) {
    return level < 2 ? inline_disks_max : written_disks_max;
}

/// Levels 0 and 1 of the line have the limits of the cluster's level 2.
constexpr ClusterLimits limits_of_line(std::uint8_t level) {
    return limits_at(level < 2 ? 2 : level_read);
}

template <typename Pack>
void vm_name(Pack& pack, typename Pack::template Of<std::string>& name) {
    pack.text(name, limits_of_line(pack.level()).vm_name_bytes);
}

template <typename Pack>
void whole_definition(Pack& pack, typename Pack::template Of<std::string>& text) {
    const std::size_t most = limits_of_line(pack.level()).definition_bytes_of_vm;
    pack.level() >= 2 ? pack.huge_text(text, most) : pack.long_text(text, most);
}

template <typename LocalVm>
bool ascend(const std::vector<LocalVm>& vms) {
    return std::adjacent_find(vms.begin(), vms.end(), [](const LocalVm& a, const LocalVm& b) {
               return a.uuid >= b.uuid;
           }) == vms.end();
}

void instant(Writer& pack, const Instant& value) { pack.length(value.time_since_epoch()); }
void instant(Reader& pack, Instant& value) {
    Duration since_boot{};
    pack.length(since_boot);
    value = Instant(since_boot);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<LeaseUpdate>& lease) {
    instant(pack, lease.read.now);
    pack.length(lease.read.raw);
    pack.length(lease.left);
    if (pack.level() >= 2) pack.word(lease.is_enforced, truth_values);
    pack.must(lease.read.now >= Instant() && lease.read.raw >= Duration::zero());
    pack.must(lease.left >= Duration::zero() && lease.left <= lease_left_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<MoveTerms>& move) {
    pack.number(move.agreed.index);
    pack.word(move.agreed.is_live_only, truth_values);
    pack.word(move.agreed.is_cancelled, truth_values);
    pack.word(move.target, move_targets);
    pack.text(move.obstacle, vm_failure_why_bytes_max);
    pack.length(move.report_age);
    pack.length(move.timeout);
    pack.word(move.can_end, truth_values);
    for (const Duration length : {move.report_age, move.timeout})
        pack.must(length >= Duration::zero() && length <= migration_timeout_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DesiredVm>& vm) {
    pack.fixed(vm.uuid);
    vm_name(pack, vm.name);
    pack.text(vm.owner, name_bytes_max);
    pack.number(vm.epoch);
    pack.word(vm.part, vm_parts);
    pack.word(vm.when_isolated, ways_when_isolated);
    pack.word(vm.vetoes, vetoes);
    pack.number(vm.domain);
    pack.text(vm.to, address_bytes_max);
    pack.number(vm.since);
    if (pack.level() < 1) return;
    pack.word(vm.drift, vm_drifts);
    disks(pack, vm.disks, disks_max(pack.level()));
    pack.text(vm.to_node, name_bytes_max);
    pack.length(vm.shutdown_timeout);
    pack.must(vm.shutdown_timeout >= Duration::zero() &&
              vm.shutdown_timeout <= shutdown_timeout_max);
    if (pack.level() < 2) return;
    if (vm.part == VmPart::leave) fields(pack, vm.move);
    pack.word(vm.arrived, ways_to_arrive);
    pack.word(vm.is_allowed, truth_values);
    pack.word(vm.stays_off, truth_values);
    pack.word(vm.is_saved, truth_values);
    pack.word(vm.is_stopped, truth_values);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DesiredState>& duty) {
    pack.number(duty.member);
    pack.text(duty.node, name_bytes_max);
    pack.number(duty.incarnation);
    fields(pack, duty.lease);
    pack.word(duty.condemned, truth_values);
    pack.number(duty.failures_acked);
    pack.list(duty.vms, guarded_vms_max, [&](auto& vm) { fields(pack, vm); });
    pack.must(ascend(duty.vms));
    if (pack.level() < 1) return;
    pack.word(duty.follows, truth_values);
    fields(pack, duty.peer_report);
    pack.word(duty.vote_needed, truth_values);
    pack.list(duty.off, members_max, [&](auto& name) { pack.text(name, name_bytes_max); });
    if (pack.level() < 2) return;
    pack.number(duty.disks_max);
    pack.list(duty.hand_backs, hand_backs_max, [&](auto& vm) {
        pack.fixed(vm.uuid);
        pack.number(vm.index);
        vm_name(pack, vm.name);
        pack.text(vm.keeper, name_bytes_max);
        whole_definition(pack, vm.definition);
    });
    pack.number(duty.definition_bytes_max);
    pack.list(duty.peers, members_max, [&](auto& peer) {
        pack.text(peer.node, name_bytes_max);
        pack.text(peer.address, address_bytes_max);
    });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DefinitionPiece>& piece) {
    pack.fixed(piece.uuid);
    pack.number(piece.domain);
    pack.list(piece.probes, probe_addresses_max,
              [&](auto& address) { pack.text(address, address_bytes_max); });
    pack.number(piece.definition_bytes);
    pack.number(piece.offset);
    pack.long_text(piece.definition, definition_piece_bytes_max);
    pack.must(piece.definition_bytes <= definition_bytes_max &&
              piece.offset <= piece.definition_bytes &&
              piece.definition.size() <= piece.definition_bytes - piece.offset);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<CandidateRequest>& wanted) {
    vm_name(pack, wanted.name);
    pack.number(wanted.offset);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmFailureReport>& failure) {
    pack.number(failure.number);
    pack.fixed(failure.uuid);
    pack.number(failure.epoch);
    pack.word(failure.what, pack.level() < 1 ? failure_kinds_of_level_0
                                             : vm_failure_kinds(pack.level() < 2 ? 2 : level_read));
    pack.number(failure.wall_seconds);
    pack.text(failure.why, failure_bytes_max(pack.level()));
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<GuardStatus>& presence) {
    pack.word(presence.guests, word_count<RunningVms>());
    pack.text(presence.error, guard_why_bytes_max);
    pack.number(presence.memory.total_mib);
    pack.number(presence.memory.available_mib);
    pack.number(presence.vcpus);
    pack.list(presence.vms, guarded_vms_max, [&](auto& vm) { fields(pack, vm); });
    pack.list(presence.failures, reported_failures_max,
              [&](auto& failure) { fields(pack, failure); });
    pack.must(ascend(presence.vms));
    if (pack.level() < 1) return;
    fields(pack, presence.disk_report);
    pack.word(presence.shuts_down, truth_values);
    if (pack.level() < 2) return;
    pack.list(presence.handed_back, hand_backs_max, [&](auto& index) { pack.number(index); });
    pack.word(presence.has_offer, truth_values);
    memory_details(pack, presence.memory);
    pack.list(presence.moves, guarded_vms_max, [&](auto& end) {
        pack.fixed(end.uuid);
        pack.number(end.epoch);
        pack.text(end.migrated_to, name_bytes_max);
        pack.word(end.is_paused, truth_values);
        pack.number(end.move);
        pack.word(end.cause, word_count<FailedMove::Cause>());
        pack.text(end.why, vm_failure_why_bytes_max);
    });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<PieceRequest>& wanted) {
    pack.fixed(wanted.uuid);
    pack.number(wanted.domain);
    pack.number(wanted.offset);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<CandidateFound>& found) {
    vm_name(pack, found.name);
    pack.list(found.problems, domain_problems_max,
              [&](auto& problem) { pack.text(problem, domain_problem_bytes_max); });
    pack.fixed(found.uuid);
    pack.word(found.running, truth_values);
    pack.number(found.memory_mib);
    pack.number(found.vcpus);
    pack.number(found.digest);
    pack.number(found.definition_bytes);
    pack.number(found.offset);
    pack.long_text(found.definition, definition_piece_bytes_max);
    pack.must(found.definition_bytes <= definition_bytes_max &&
              found.offset <= found.definition_bytes &&
              found.definition.size() <= found.definition_bytes - found.offset);
    if (pack.level() < 1) return;
    disks(pack, found.disks, disks_max(pack.level()));
    pack.list(found.notes, domain_problems_max,
              [&](auto& note) { pack.text(note, domain_problem_bytes_max); });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<VmFault>& fault) {
    pack.word(fault.what, vm_faults);
    pack.text(fault.about, vm_fault_bytes_max);
    pack.fixed(fault.vm);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<Fitness>& fitness) {
    pack.list(fitness.faults, reported_faults_max, [&](auto& fault) { fields(pack, fault); });
    if (pack.level() < 1) return;
    pack.list(fitness.storages, reported_storages_max,
              [&](auto& name) { pack.text(name, storage_name_bytes_max); });
    if (pack.level() < 2) return;
    pack.list(fitness.huge_pages, guarded_vms_max, [&](auto& use) {
        pack.fixed(use.vm);
        pack.number(use.page_kib);
    });
    pack.list(fitness.arrivals, guarded_vms_max, [&](auto& vm) { pack.fixed(vm); });
    pack.list(fitness.connections, members_max, [&](auto& connection) {
        pack.text(connection.node, name_bytes_max);
        pack.text(connection.error, vm_fault_bytes_max);
    });
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<DefinitionProposal>& proposal) {
    pack.fixed(proposal.uuid);
    pack.number(proposal.epoch);
    pack.number(proposal.domain);
    pack.word(proposal.drift, vm_drifts);
    pack.text(proposal.about, drift_bytes_max);
    whole_definition(pack, proposal.definition);
    pack.number(proposal.memory_mib);
    pack.number(proposal.vcpus);
    disks(pack, proposal.disks, disks_max(pack.level()));
    if (pack.level() >= 2) vm_name(pack, proposal.name);
}

// ---- What people read is made to fit ------------------------------------------------------------

void fit(std::string& text, std::size_t bytes_max) { text = presentable(text, bytes_max); }

template <typename Item>
void shorten(std::vector<Item>& list, std::size_t most) {
    if (list.size() > most) list.resize(most);
}

void fit(std::vector<std::string>& texts, std::size_t most, std::size_t bytes_max) {
    shorten(texts, most);
    for (std::string& text : texts) fit(text, bytes_max);
}

template <typename Body>
Body fitting(const Body& body, std::uint8_t) {
    return body;
}

/// A program of 0.3 reads no longer list, and knows no disks of such a VM until it is restarted.
void fit(std::vector<AgreedDisk>& all, std::uint8_t level) {
    if (level < 2 && all.size() > inline_disks_max) all.clear();
}

DesiredState fitting(DesiredState duty, std::uint8_t level) {
    for (DesiredVm& vm : duty.vms) {
        fit(vm.disks, level);
        fit(vm.move.obstacle, vm_failure_why_bytes_max);
        if (level >= 2) continue;
        if (vm.name.size() > name_bytes_max) fit(vm.name, name_bytes_max);
        // A guard of 0.3 restarts a VM whose migration fails, so the move waits for its upgrade.
        const bool must_not_restart = vm.move.agreed.is_live_only || vm.move.agreed.is_cancelled;
        if (vm.part == VmPart::leave && must_not_restart) vm.part = VmPart::run;
    }
    return duty;
}

GuardStatus fitting(GuardStatus presence, std::uint8_t level) {
    fit(presence.error, guard_why_bytes_max);
    for (VmStatus& vm : presence.vms) {
        fit(vm.why, guard_why_bytes_max);
        fit(vm.storage, guard_storage_bytes_max);
        if (level < 2 && vm.state == VmState::unknown) vm.state = VmState::starting;
    }
    for (MoveEnd& end : presence.moves) fit(end.why, vm_failure_why_bytes_max);
    if (level < 2) {
        std::erase_if(presence.failures,
                      [](VmFailureReport& failure) { return !fit_to_level_2(failure); });
        std::erase_if(presence.disk_report.remarks, [](const VmRemark& remark) {
            return remark.what == VmRemark::What::snapshots;
        });
    }
    shorten(presence.failures, reported_failures_max);
    for (VmFailureReport& failure : presence.failures) {
        fit(failure.why, failure_bytes_max(level));
        if (level < 1 && failure.what == VmFailure::What::shut_down)
            failure.what = VmFailure::What::crashed;
    }
    shorten(presence.disk_report.questions, disk_questions_max);
    shorten(presence.disk_report.remarks, vm_remarks_max);
    for (VmRemark& remark : presence.disk_report.remarks) fit(remark.about, vm_remark_bytes_max);
    return presence;
}

CandidateFound fitting(CandidateFound found, std::uint8_t level) {
    if (found.definition_bytes > limits_of_line(level).definition_bytes_of_vm)
        return {.name = found.name,
                .problems = {"its XML is too long for this release of inquestd"}};
    fit(found.disks, level);
    fit(found.problems, domain_problems_max, domain_problem_bytes_max);
    fit(found.notes, domain_problems_max, domain_problem_bytes_max);
    return found;
}

Fitness fitting(Fitness fitness, std::uint8_t level) {
    for (VmFault& fault : fitness.faults) {
        if (level < 2 && fault.what == VmFault::What::unusable) fault.what = VmFault::What::unfit;
    }
    const std::array known{vm_faults_of_level_0, vm_faults_of_level_1, vm_faults};
    std::erase_if(fitness.faults, [&](const VmFault& fault) {
        return static_cast<std::size_t>(fault.what) >= known.at(level);
    });
    shorten(fitness.faults, level < 2 ? reported_faults_at_level_1 : reported_faults_max);
    for (PeerConnection& connection : fitness.connections)
        fit(connection.error, vm_fault_bytes_max);
    for (VmFault& fault : fitness.faults) fit(fault.about, vm_fault_bytes_max);
    fit(fitness.storages, reported_storages_max, storage_name_bytes_max);
    return fitness;
}

DefinitionProposal fitting(DefinitionProposal proposal, std::uint8_t level) {
    fit(proposal.disks, level);
    fit(proposal.about, drift_bytes_max);
    return proposal;
}

template <typename Message>
Bytes encoded(const Message& message, std::uint8_t level) {
    return std::visit(
        [level](const auto& body) {
            Bytes bytes;
            Writer writer(bytes, level);
            writer.number(first_byte(tag_of(&body), level));
            fields(writer, fitting(body, level));
            return bytes;
        },
        message);
}

template <typename Message, typename Body>
bool reads_as(std::span<const std::byte> bytes, std::optional<Message>& message) {
    Reader reader(bytes);
    std::uint8_t tag = 0;
    reader.number(tag);
    Body body;
    reader.read_as(guard_level_of(bytes));
    if (tag != first_byte(tag_of(&body), reader.level())) return false;
    fields(reader, body);
    if (reader.complete()) message = std::move(body);
    return true;
}

}  // namespace

bool fit_to_level_2(VmFailureReport& failure) {
    if (failure.what == VmFailure::What::lacking) failure.what = VmFailure::What::start_failed;
    return failure.what <= VmFailure::What::shut_down;
}

Duration remaining(const LeaseUpdate& lease, const Reading& now) {
    return std::max(Duration::zero(), lease.left - at_most_between(lease.read, now));
}

std::uint64_t definition_digest(std::string_view definition,
                                const std::vector<std::string>& probes) {
    Digest digest;
    digest.add(definition);
    for (const std::string& address : probes) digest.add(address);
    return digest.value();
}

DefinitionPiece piece_of(const GuardedVm& vm, std::uint32_t offset) {
    const std::string_view definition = vm.settings.definition.text();
    const auto bytes = static_cast<std::uint32_t>(definition.size());
    const std::uint32_t from = std::min(offset, bytes);
    return {.uuid = vm.uuid,
            .domain = definition_digest(definition, vm.settings.probes),
            .probes = vm.settings.probes,
            .definition_bytes = bytes,
            .offset = from,
            .definition = std::string(definition.substr(from, definition_piece_bytes_max))};
}

Bytes encode(const GuardOrder& order, std::uint8_t level) { return encoded(order, level); }
Bytes encode(const GuardReport& report, std::uint8_t level) { return encoded(report, level); }

std::uint8_t guard_level_of(std::span<const std::byte> bytes) {
    const int above = bytes.empty() ? 0 : std::to_integer<int>(bytes[0]) - first_byte(Tag::duty, 0);
    return static_cast<std::uint8_t>(std::max(above, 0) / tags_of_a_level);
}

std::optional<GuardOrder> decode_guard_order(std::span<const std::byte> bytes) {
    std::optional<GuardOrder> order;
    if (bytes.size() > guard_message_bytes_max) return order;
    reads_as<GuardOrder, DesiredState>(bytes, order) ||
        reads_as<GuardOrder, DefinitionPiece>(bytes, order) ||
        reads_as<GuardOrder, CandidateRequest>(bytes, order) ||
        reads_as<GuardOrder, LeaseUpdate>(bytes, order);
    return order;
}

std::optional<GuardReport> decode_guard_report(std::span<const std::byte> bytes) {
    std::optional<GuardReport> report;
    if (bytes.size() > guard_message_bytes_max) return report;
    reads_as<GuardReport, GuardStatus>(bytes, report) ||
        reads_as<GuardReport, PieceRequest>(bytes, report) ||
        reads_as<GuardReport, CandidateFound>(bytes, report) ||
        reads_as<GuardReport, Fitness>(bytes, report) ||
        reads_as<GuardReport, DefinitionProposal>(bytes, report);
    return report;
}

}  // namespace inquest::wire
