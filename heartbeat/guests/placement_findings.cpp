// Converts the guard's faults for placement: one finding for each cause, with its VMs.
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/guests/host_findings.hpp"
#include "heartbeat/wire/local/fault_effect.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace inquest::guests {
namespace {

using FindingKind = placement::Finding::Kind;

/// Further causes of one kind share a finding, which keeps the report short.
constexpr std::size_t causes_of_a_kind_max = 8;

std::optional<FindingKind> finding_kind(wire::VmFault::What what) {
    if (what == wire::VmFault::What::backing_off) return FindingKind::backing_off;
    if (what == wire::VmFault::What::needs_restart) return FindingKind::needs_restart;
    switch (wire::effect_of(what)) {
        case wire::FaultEffect::missing: return FindingKind::missing;
        case wire::FaultEffect::wrong_disk: return FindingKind::wrong_disk;
        case wire::FaultEffect::no_answer: return FindingKind::no_answer;
        case wire::FaultEffect::none: break;
    }
    return std::nullopt;
}

std::string cause_of(const wire::VmFault& fault) {
    using Fault = wire::VmFault::What;
    static const std::map<Fault, std::pair<const char*, const char*>> around{
        {Fault::no_network, {"no network ", ""}},
        {Fault::idle_network, {"the network ", " is not started"}},
        {Fault::no_link, {"no bridge or interface ", ""}},
        {Fault::no_file, {"", " is missing"}},
        {Fault::no_volume, {"no volume ", ""}},
        {Fault::no_secret, {"no secret ", ""}},
        {Fault::no_device, {"no ", ""}},
        {Fault::own_disk, {"", " is on local storage there"}},
        {Fault::other_disk, {"", " is another disk there"}},
        {Fault::backing_off, {"its last start failed: ", ""}},
    };
    if (const auto words = around.find(fault.what); words != around.end() && fault.remedy.empty())
        return words->second.first + fault.about + words->second.second;
    return fault.about;
}

class Causes {
 public:
    void add(FindingKind kind, std::string text, std::uint32_t number, const VmUuid& vm) {
        text = wire::sanitize(text, placement::finding_text_bytes_max);
        std::set<std::string>& texts = texts_[kind];
        if (texts.size() < causes_of_a_kind_max) texts.insert(text);
        if (!texts.contains(text)) text = "see `inquest doctor` there";
        // Placement needs only one obstacle of each kind. A second one helps the user.
        if (++counts_[{kind, number, vm}] <= 2) vms_[{kind, std::move(text), number}].insert(vm);
    }

    placement::Findings findings() const {
        placement::Findings all;
        for (const auto& [cause, vms] : vms_) {
            std::size_t count = 0;
            for (const VmUuid& vm : vms) {
                if (count++ % placement::finding_vms_max == 0)
                    all.push_back({std::get<0>(cause), std::get<1>(cause), std::get<2>(cause)});
                all.back().vms.push_back(vm);
            }
        }
        return all;
    }

 private:
    std::map<std::tuple<FindingKind, std::string, std::uint32_t>, std::set<VmUuid>> vms_;
    std::map<FindingKind, std::set<std::string>> texts_;
    std::map<std::tuple<FindingKind, std::uint32_t, VmUuid>, int> counts_;
};

}  // namespace

placement::Findings placement_findings(const wire::Preflight& preflight, const ClusterState& state,
                                       MemberId self) {
    Causes causes;
    for (const wire::VmFault& fault : preflight.faults) {
        const auto kind = finding_kind(fault.what);
        const GuardedVm* vm = kind ? state.vms.vm(fault.vm) : nullptr;
        if (vm != nullptr && (is_allowed_on(*vm, self) || kind == FindingKind::needs_restart))
            causes.add(
                *kind, cause_of(fault),
                fault.what == wire::VmFault::What::start_only ? placement::only_for_start : 0,
                fault.vm);
    }
    for (const wire::HugePageUse& use : preflight.huge_pages)
        causes.add(FindingKind::huge_pages, "", use.page_kib, use.vm);
    for (const VmUuid& vm : preflight.arrivals) causes.add(FindingKind::preflight_done, "", 0, vm);
    placement::Findings all = causes.findings();
    for (const wire::PeerConnection& connection : preflight.connections) {
        const AgreedMember* peer = state.member(std::string_view(connection.node));
        if (peer != nullptr && !connection.error.empty())
            all.push_back({FindingKind::no_connection,
                           wire::sanitize(connection.error, placement::finding_text_bytes_max),
                           peer->id.value});
    }
    if (all.size() > placement::findings_max) all.resize(placement::findings_max);
    return all;
}

}  // namespace inquest::guests
