#include "vmguard/rules/disk_terms.hpp"

#include <set>

namespace inquest::vmguard {

domain::DiskTerms disk_terms(const wire::DesiredVm& vm, const wire::DesiredState& all) {
    return {.are_binding = all.level >= 5,
            .evidence = vm.evidence,
            .node = all.node,
            .is_home = vm.last_node == all.node || vm.drift != VmDrift::What::none,
            .has_home = !vm.last_node.empty()};
}

domain::DiskTerms disk_terms(const LocalVm& vm) {
    domain::DiskTerms terms = vm.terms;
    terms.is_home =
        terms.is_home || (is_ours(*vm.desired) && vm.is_active() && !vm.actual->is_backup);
    return terms;
}

ActionResult check_disks(const ActionRequest& start, const std::vector<domain::FoundDisk>& disks) {
    const auto objection = domain::objection_to(disks, start.terms);
    if (!objection) return {start.action, start.uuid};
    return result_of(start, Error{objection->line()}, ActionError::Kind::wrong_disk);
}

void report_disks(const Examined& vm, const std::vector<domain::FoundDisk>& disks,
                  wire::Preflight& preflight) {
    using What = wire::VmFault::What;
    std::set<std::string> reported;
    for (const domain::FoundDisk& disk : disks) {
        const auto objection = domain::objection_to(disk, vm.terms);
        if (!objection || !reported.insert(disk.subject).second) continue;
        const bool is_unknown = disk.reach == domain::FoundDisk::Reach::unknown;
        preflight.faults.push_back({is_unknown ? What::no_answer : What::other_disk,
                                    objection->what, vm.uuid, objection->remedy});
    }
    if (!vm.live.empty())
        preflight.evidence.push_back({vm.uuid, domain::renewed_evidence(disks, vm.terms)});
}

}  // namespace inquest::vmguard
