#include "vmguard/rules/overflow.hpp"

#include <fmt/format.h>

#include <map>

namespace inquest::vmguard {

void bound_faults(std::vector<wire::VmFault>& faults) {
    constexpr std::size_t kept = wire::reported_faults_max - 1;
    if (faults.size() <= wire::reported_faults_max) return;
    faults[kept] = {wire::VmFault::What::unfit,
                    fmt::format("{} more findings about this and other VMs are not shown",
                                faults.size() - kept),
                    faults[kept].vm, "mend those above, and run `inquest doctor` again"};
    faults.resize(wire::reported_faults_max);
}

void bound_remarks(std::vector<wire::VmRemark>& remarks) {
    if (remarks.size() <= wire::vm_remarks_max) return;
    std::map<wire::VmRemark::What, std::size_t> counts;
    std::multimap<std::size_t, wire::VmRemark> by_rank;
    for (const wire::VmRemark& remark : remarks) by_rank.emplace(counts[remark.what]++, remark);
    remarks.clear();
    for (const auto& [rank, remark] : by_rank) {
        if (remarks.size() < wire::vm_remarks_max) remarks.push_back(remark);
    }
}

}  // namespace inquest::vmguard
