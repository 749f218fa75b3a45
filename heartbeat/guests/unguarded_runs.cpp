#include "heartbeat/guests/unguarded_runs.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/domain/back_end.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::guests {
namespace {

using placement::Finding;

enum class Answer : std::uint8_t { stopped, runs, unnamed, none };

bool has_joined_as_host(const AgreedMember& member) {
    return member.role != Role::witness && member.join_state == AgreedMember::JoinState::joined;
}

/// A host's next boot holds the VM back until it has caught up. A watchdog proves nothing here,
/// since it resets no host for an unguarded VM.
bool is_proven_off(const AgreedMember& member) {
    const Receipt receipt = member.condemnation ? member.condemnation->receipt : Receipt::none;
    return receipt == Receipt::power_off || receipt == Receipt::operator_confirmed;
}

Answer answer_in(const placement::Host& host, const VmUuid& uuid) {
    std::size_t named = 0;
    for (const Finding& finding : host.findings ? *host.findings : placement::Findings{}) {
        if (finding.kind != Finding::Kind::runs_unguarded) continue;
        if (std::ranges::count(finding.vms, uuid) > 0) return Answer::runs;
        named += finding.vms.size();
    }
    return named < host.resources.unguarded_vms ? Answer::unnamed : Answer::stopped;
}

/// A host that shuts down starts no VM, so its last report stays true.
Answer answer_of(const AgreedMember& member, const placement::Hosts& hosts, const VmUuid& uuid) {
    if (!has_joined_as_host(member) || is_proven_off(member)) return Answer::stopped;
    const auto host = std::ranges::find(hosts, member.id, &placement::Host::member);
    if (host == hosts.end()) return Answer::none;
    const Answer last = answer_in(*host, uuid);
    if (host->is_heard() && host->resources.ready) return last;
    return host->is_leaving && last == Answer::stopped ? last : Answer::none;
}

/// A libvirt domain that is about to be guarded.
bool may_have_copies(const ClusterState& state, const wire::VmLookupResult& found) {
    return found.uuid != VmUuid{} && state.vms.vm(found.uuid) == nullptr &&
           domain::back_end_of(found.definition).defines_on_each_node;
}

/// A host that is away, and whose next boot may hold no domain back.
const AgreedMember* absent_without_hold(const ClusterState& state, const placement::Hosts& hosts,
                                        MemberId self) {
    if (state.level >= 5) return nullptr;
    for (const AgreedMember& member : state.members) {
        const auto host = std::ranges::find(hosts, member.id, &placement::Host::member);
        if (member.id != self && has_joined_as_host(member) &&
            (host == hosts.end() || !host->is_heard()))
            return &member;
    }
    return nullptr;
}

}  // namespace

bool knows_boot(const ClusterState& state, const ThisBoot& here) {
    const AgreedMember* self = state.member(here.self);
    return self != nullptr && self->incarnation == here.incarnation &&
           self->boot_tag == here.boot_tag;
}

void report_unguarded(const std::vector<VmUuid>& vms, placement::Findings& findings) {
    for (std::size_t i = 0; i < vms.size(); ++i) {
        if (i % placement::finding_vms_max == 0) {
            if (findings.size() >= placement::findings_max) return;
            findings.push_back({Finding::Kind::runs_unguarded});
        }
        findings.back().vms.push_back(vms[i]);
    }
}

std::vector<std::string> possible_runners(const ClusterState& state, const placement::Hosts& hosts,
                                          MemberId self, const wire::VmLookupResult& found) {
    std::vector<std::string> names;
    if (found.running || !may_have_copies(state, found)) return names;
    for (const AgreedMember& member : state.members) {
        if (member.id != self && answer_of(member, hosts, found.uuid) != Answer::stopped)
            names.push_back(member.name);
    }
    return names;
}

std::optional<wire::ErrorMessage> unconfirmed_stop(const ClusterState& state,
                                                   const placement::Hosts& hosts, MemberId self,
                                                   const wire::VmLookupResult& found) {
    if (!may_have_copies(state, found)) return std::nullopt;
    const std::string what = found.name + " is not guarded";
    if (const AgreedMember* absent = absent_without_hold(state, hosts, self))
        return wire::ErrorMessage{
            what,
            absent->name +
                " does not answer, and until all nodes run 0.6 it may start the VM at boot",
            fmt::format("bring {0} back, or run `inquest remove {0}`", absent->name)};
    const std::vector<std::string> names = possible_runners(state, hosts, self, found);
    if (names.empty()) return std::nullopt;
    const auto with_answer = [&](Answer answer) {
        return std::ranges::find_if(names, [&](const std::string& name) {
            return answer_of(*state.member(std::string_view(name)), hosts, found.uuid) == answer;
        });
    };
    if (const auto runner = with_answer(Answer::runs); runner != names.end())
        return wire::ErrorMessage{what, "it runs on " + *runner, "run the command there"};
    const std::string why = "it is stopped here, but may run on " + join(names, " or ");
    if (const auto silent = with_answer(Answer::none); silent != names.end())
        return wire::ErrorMessage{
            what, fmt::format("{}: {} does not report its VMs", why, *silent),
            fmt::format("start inquestd and inquest-guardd there; if {0} is off, `inquest fence "
                        "off {0}` or `inquest confirm-off {0}` proves that",
                        *silent)};
    return wire::ErrorMessage{what,
                              why + ", whose unguarded VMs are known only once all nodes run 0.6",
                              "finish the upgrade, or guard the VM while it runs"};
}

}  // namespace inquest::guests
