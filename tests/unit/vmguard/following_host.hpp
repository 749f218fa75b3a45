// One node whose guard follows the definition of a VM, for the tests of snapshots, pivots and
// edits.
#pragma once

#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/vmguard/worlds.hpp"
#include "vmguard/libvirt/xml/format.hpp"
#include "vmguard/libvirt/xml/marking.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::vmguard::following_test {

using Drift = VmDrift::What;
using RunState = ListedVm::RunState;
using Goal = wire::VmGoal;
using Remark = wire::VmRemark::What;

inline std::string disk(const std::string& file, const std::string& more = "",
                        const std::string& target = "vda") {
    return "<disk type='file' device='disk'><driver name='qemu' cache='none'/><source file='" +
           file + "'/>" + more + "<target dev='" + target + "'/></disk>";
}

inline std::string vm(const std::string& devices, int memory_mib = 16) {
    return "<domain><name>web</name><uuid>" + uuid_text(web) + "</uuid><memory unit='MiB'>" +
           std::to_string(memory_mib) + "</memory><devices>" + devices + "</devices></domain>";
}

inline const std::string base = vm(disk("/srv/base"));
inline const std::string overlay =
    vm(disk("/srv/top", "<backingStore type='file'><source file='/srv/base'/></backingStore>"));
inline const std::string copying =
    vm(disk("/srv/base", "<mirror type='file'><source file='/srv/new'/></mirror>"));

inline std::string first_disk(const std::string& xml) {
    return domain::disks_of(xml).at(0).source.path;
}

inline domain::Identity identity_of(const domain::Source& source) {
    if (source == domain::Source{}) return {};
    if (source.path == "/vms/top")
        return {domain::Identity::Kind::shared, "nfs:/vms#1", "nfs:/vms", {"nfs:/iso", "nfs:/vms"}};
    const bool is_shared = source.path.starts_with("/srv/");
    return {is_shared ? domain::Identity::Kind::shared : domain::Identity::Kind::local_file,
            source.path, "nfs"};
}

/// One node, with a ledger that accepts what its guard proposes. Other nodes reach /srv.
struct Host {
    explicit Host(Level of_cluster = 4) : level(of_cluster) { become(Goal::run); }

    Clocks now() const { return {at(clock), clock, clock}; }

    void become(Goal goal) {
        if (goal == Goal::run || goal == Goal::foreign) ++duty.epoch;
        duty.goal = goal;
        duty.ownership_index = goal == Goal::unowned ? 0 : duty.epoch;
        pass(1s);
    }

    void end() {
        seen.run_state = RunState::off;
        seen.live.clear();
    }

    void reboot() {
        end();
        guard = Reconciler(libvirt_xml(), {}, 1s, records);
    }

    void pass(Duration time) {
        for (const Duration ends = clock + time; clock < ends;) {
            clock += 100ms;
            if (is_renewed) lease_ends = clock + 1min;
            duty.digest = wire::definition_digest(agreed, {});
            wire::DesiredState all{
                .node = node, .lease = {now().reading(), lease_ends - clock}, .vms = {duty}};
            all.level = level;
            all.condemned_nodes = condemned;
            all.off = off;
            all.disk_report.questions = questions_of_peers;
            for (const wire::DiskQuestion& question : guard.status(now()).disk_report.questions) {
                if (question.source.starts_with("file /srv/") ||
                    question.disk == digest_of(known_to_peers))
                    all.disk_report.reached.push_back(question.key());
            }
            guard.receive(all, now());
            const auto bytes = static_cast<std::uint32_t>(agreed.size());
            guard.receive(wire::DefinitionPiece{web, duty.digest, {}, bytes, 0, agreed}, now());
            if (is_listed) guard.receive_listing({.asked = now().now, .vms = {seen, other}}, now());
            carry_out(guard.step(now()));
        }
    }

    void carry_out(const Tasks& tasks) {
        if (tasks.records) guard.records_written(std::nullopt, now());
        for (const auto& source : tasks.sources)
            guard.identified(
                source, source.path == failing ? domain::Identity{} : identity_of(source), now());
        for (const auto& check : tasks.write_checks)
            guard.checked_writes(check.first, std::nullopt, now());
        for (const auto& [uuid, record] : tasks.definitions)
            records[uuid] = parse_definition(to_text(record.value())).value();
        for (const wire::DefinitionProposal& proposal : tasks.proposals) {
            if (!commits) continue;
            marks += proposal.drift == Drift::none ? 0 : 1;
            duty.drift = proposal.definition.empty() ? proposal.drift : Drift::none;
            if (proposal.definition.empty()) continue;
            agreed = proposal.definition;
            duty.disks = proposal.disks;
        }
        for (const NoteUpdate& update : tasks.notes) {
            if (note_result != NoteResult::outdated)
                note = note_result == NoteResult::written ? update.text : "";
            guard.updated_note(web, note_result, now());
        }
        for (const ActionRequest& order : tasks.requests) {
            if (order.action == VmAction::pause || order.action == VmAction::resume)
                seen.run_state =
                    order.action == VmAction::pause ? RunState::paused : RunState::running;
            else
                end();
            if (order.action == VmAction::start) {
                started = order;
                seen.run_state = RunState::running;
                seen.live = seen.defined = order.definition;
            }
            guard.done({.action = order.action, .uuid = web, .defined = order.definition}, now());
        }
    }

    wire::VmState state() const { return guard.status(now()).vms.at(0).state; }
    bool remarks(Remark what) const {
        const auto all = guard.status(now()).disk_report.remarks;
        return all.size() == 1 && all[0].what == what;
    }

    Reconciler guard{libvirt_xml(), {}, 1s};
    Duration clock = 100s;
    std::string agreed = as_guarded(base);
    wire::DesiredVm duty{.uuid = web, .name = "web"};
    ListedVm seen{.uuid = web, .name = "web", .marked = true};
    ListedVm other{.uuid = mail, .name = "mail"};
    Definitions records;
    ActionRequest started;
    std::string known_to_peers;  ///< a disk outside /srv
    std::vector<wire::DiskQuestion> questions_of_peers;
    std::optional<std::string> failing;  ///< a path whose stat fails
    int marks = 0;
    bool commits = true;
    Level level;
    std::string node = "n1";
    bool is_listed = true;
    bool is_renewed = true;
    Duration lease_ends{};
    NoteResult note_result = NoteResult::written;
    std::string note;
    std::vector<std::string> condemned;
    std::vector<std::string> off;
};

}  // namespace inquest::vmguard::following_test
