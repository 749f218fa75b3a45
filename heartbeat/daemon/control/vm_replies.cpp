#include "heartbeat/daemon/control/vm_replies.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/guests/vm_findings.hpp"
#include "heartbeat/guests/vm_story.hpp"
#include "heartbeat/wire/binary_text.hpp"

#include <fmt/format.h>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

const ClusterState* agreed(const Knowledge& k) {
    const bool follows = k.membership.follows_ledger() && !k.membership.removed();
    return follows ? &k.membership.runner()->agreement().state() : nullptr;
}

/// Pre: there is a ledger.
guests::VmPicture picture(const ClusterState& state, const Knowledge& k) {
    const AgreementRunner& runner = *k.membership.runner();
    return guests::picture_of(state, runner.vm_view(), runner.agreement().vm_hosts(), k.clocks.now,
                              k.clocks.realtime / std::chrono::seconds(1));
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

ordered_json failures(const ClusterState& state, const GuardedVm& vm) {
    ordered_json all = ordered_json::array();
    for (const VmFailure& failure : vm.failures) {
        const std::chrono::seconds since_1970(failure.wall_seconds);
        all.push_back({{"what", word(failure.what)},
                       {"node", name_of(state, failure.member)},
                       {"epoch", failure.epoch},
                       {"why", failure.why},
                       {"time", endings::wall_phrase(endings::Wall(since_1970))}});
    }
    return all;
}

ordered_json findings(const guests::VmPicture& picture, const GuardedVm& vm) {
    ordered_json all = ordered_json::array();
    for (const guests::VmFinding& finding :
         guests::findings_of(picture.state, picture.view, vm, picture.now))
        all.push_back({{"kind", finding.kind},
                       {"node", finding.node},
                       {"what", finding.what},
                       {"remedy", finding.remedy},
                       {"alert", finding.alerts}});
    return all;
}

/// The ledger has digests; this node's guard knows the names.
ordered_json storages(const wire::Fitness* fitness, const GuardedVm& vm) {
    ordered_json names = ordered_json::array();
    if (fitness == nullptr) return names;
    for (const std::string& name : fitness->storages) {
        const auto lies_there = [digest = digest_of(name)](const AgreedDisk& disk) {
            return disk.storage == digest;
        };
        if (std::any_of(vm.settings.disks.begin(), vm.settings.disks.end(), lies_there))
            names.push_back(name);
    }
    return names;
}

ordered_json vm(const guests::VmPicture& picture, const wire::Fitness* fitness,
                const GuardedVm& vm) {
    const ClusterState& state = picture.state;
    const guests::VmStanding standing = guests::standing_of(picture, vm);
    const VmSettings& settings = vm.settings;
    return {{"name", vm.name},
            {"uuid", wire::uuid_text(vm.uuid)},
            {"owner", owner(state, vm)},
            {"epoch", vm.epoch},
            {"state", standing.state},
            {"why", standing.why},
            {"storage", standing.storage},
            {"wanted", word(vm.wanted)},
            {"home", vm.home == nobody ? ordered_json(nullptr) : name_of(state, vm.home)},
            {"priority", settings.priority},
            {"group", settings.group},
            {"nodes", names_of(state, settings.allowed)},
            {"fits", names_of(state, guests::fitting_members(picture, vm))},
            {"on_isolation", word(settings.on_isolation)},
            {"restarts", settings.restarts.most},
            {"window_ms", ms(settings.restarts.window)},
            {"probes", settings.probes},
            {"shutdown_timeout_ms", ms(settings.shutdown_timeout)},
            {"last_stop", vm.last_stop},
            {"memory_mib", settings.memory_mib},
            {"vcpus", settings.vcpus},
            {"domain", fmt::format("{:016x}", settings.definition.digest())},
            {"storages", storages(fitness, vm)},
            {"findings", findings(picture, vm)},
            {"failures", failures(state, vm)}};
}

/// Which VMs would fit nowhere without it.
ordered_json stranded(const guests::VmPicture& picture, MemberId lost) {
    ordered_json names = ordered_json::array();
    for (const Shortage& shortage : capacity(picture.state, picture.hosts)) {
        if (shortage.lost != lost) continue;
        for (const VmUuid& uuid : shortage.homeless)
            names.push_back(picture.state.vms.vm(uuid)->name);
    }
    return names;
}

ordered_json room(const guests::VmPicture& picture, const AgreedMember& member) {
    const guests::VmView::Room* told = picture.view.room(member.id, picture.now);
    ordered_json json{{"node", member.name}, {"role", word(member.role)}};
    json["ready"] = told != nullptr && told->ready;
    json["trouble"] = told == nullptr ? "it does not report its VMs" : told->trouble;
    json["enforces"] = member.self_fencing.has_value();
    json["memory_mib"] = told == nullptr ? 0 : told->memory_mib;
    json["memory_free_mib"] = told == nullptr ? 0 : told->memory_free_mib;
    json["vcpus"] = told == nullptr ? 0 : told->vcpus;
    json["stranded"] = stranded(picture, member.id);
    return json;
}

}  // namespace

ordered_json vms_of_status(const Knowledge& k) {
    ordered_json all = ordered_json::array();
    const ClusterState* state = agreed(k);
    if (state == nullptr) return all;
    const guests::VmPicture seen = picture(*state, k);
    for (const GuardedVm& one : state->vms.list) {
        const guests::VmStanding standing = guests::standing_of(seen, one);
        all.push_back({{"name", one.name},
                       {"owner", owner(*state, one)},
                       {"epoch", one.epoch},
                       {"state", standing.state},
                       {"why", standing.why}});
    }
    return all;
}

std::string vms_reply(const Knowledge& k) {
    const ClusterState* state = agreed(k);
    ordered_json vms = ordered_json::array();
    ordered_json rooms = ordered_json::array();
    if (state != nullptr) {
        const guests::VmPicture seen = picture(*state, k);
        for (const GuardedVm& one : state->vms.list) vms.push_back(vm(seen, k.fitness, one));
        for (const AgreedMember& member : state->members) rooms.push_back(room(seen, member));
    }
    return dump({{"node", k.node.roster().name(k.node.roster().self())},
                 {"ledger", state != nullptr},
                 {"armed", state != nullptr && state->armed == Armed::yes},
                 {"vms", std::move(vms)},
                 {"rooms", std::move(rooms)}});
}

std::optional<ExplainedVm> explained_vm(const Knowledge& k, const std::string& name) {
    const ClusterState* state = agreed(k);
    const GuardedVm* vm = state == nullptr ? nullptr : state->vms.vm(std::string_view(name));
    if (vm == nullptr) return std::nullopt;
    const guests::VmPicture seen = picture(*state, k);
    return ExplainedVm{guests::standing_of(seen, *vm).state, guests::explain_vm(seen, *vm)};
}

std::string domain_reply(const wire::CandidateFound* found) {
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
