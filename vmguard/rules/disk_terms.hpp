// Applies the evidence of a VM's disks (domain/evidence.hpp) to a start and to an examination, for
// every back end.
#pragma once

#include "vmguard/domain/evidence.hpp"
#include "vmguard/rules/hypervisor.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <vector>

namespace inquest::vmguard {

domain::DiskTerms disk_terms(const wire::DesiredVm& vm, const wire::DesiredState& all);
/// The same, now that the VM may run here.
domain::DiskTerms disk_terms(const LocalVm& vm);

/// An error unless all are the agreed ones.
ActionResult check_disks(const ActionRequest& start, const std::vector<domain::FoundDisk>& disks);

/// Adds a fault for each subject that is not the agreed one, and the evidence of a running VM.
void report_disks(const Examined& vm, const std::vector<domain::FoundDisk>& disks,
                  wire::Preflight& preflight);

}  // namespace inquest::vmguard
