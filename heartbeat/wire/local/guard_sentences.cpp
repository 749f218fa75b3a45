#include "heartbeat/wire/local/guard_sentences.hpp"

#include "heartbeat/wire/bus/released_sentences.hpp"

namespace inquest::wire {
namespace {

void read_status_sentences(GuardStatus& status) {
    status.error_kind = host_error_of(status.error);
    for (VmStatus& vm : status.vms) read_sentences(vm);
    for (VmFailureReport& failure : status.failures) {
        if (failure.why == ended_by_itself) failure.why.clear();
    }
    read_sentences(status.disk_report);
}

void write_status_sentences(GuardStatus& status) {
    status.error = released_sentence(status.error_kind, status.error);
    for (VmStatus& vm : status.vms) vm.why = released_sentence(vm.reason, vm.why);
    for (VmFailureReport& failure : status.failures) {
        if (failure.what == VmFailure::What::crashed && failure.why.empty())
            failure.why = ended_by_itself;
    }
    write_sentences(status.disk_report);
}

void split_off_remedy(VmFault& fault) {
    using What = VmFault::What;
    const bool has_remedy =
        fault.what == What::unfit || fault.what == What::unusable || fault.what == What::no_answer;
    const std::size_t end = fault.about.find(before_remedy);
    if (!has_remedy || end == std::string::npos) return;
    fault.remedy = fault.about.substr(end + before_remedy.size());
    fault.about.resize(end);
    if (fault.what == What::unfit && fault.remedy.ends_with(needs_power_device))
        fault.what = What::uncovered;
}

void append_remedy(VmFault& fault) {
    using What = VmFault::What;
    if (fault.what == What::uncovered) fault.remedy = needs_power_device;
    if (fault.what == What::uncovered || fault.what == What::full_pool ||
        fault.what == What::start_only)
        fault.what = What::unfit;
    if (!fault.remedy.empty()) fault.about.append(before_remedy).append(fault.remedy);
}

bool says_too_long(const VmLookupResult& found) {
    return !found.problems.empty() && found.problems.front().starts_with(definition_too_long);
}

}  // namespace

GuardReport with_codes(GuardReport report) {
    if (auto* status = std::get_if<GuardStatus>(&report)) read_status_sentences(*status);
    if (auto* preflight = std::get_if<Preflight>(&report)) {
        for (VmFault& fault : preflight->faults) split_off_remedy(fault);
    }
    if (auto* found = std::get_if<VmLookupResult>(&report))
        found->is_too_long = says_too_long(*found);
    return report;
}

GuardReport with_released_sentences(GuardReport report) {
    if (auto* status = std::get_if<GuardStatus>(&report)) write_status_sentences(*status);
    if (auto* preflight = std::get_if<Preflight>(&report)) {
        for (VmFault& fault : preflight->faults) append_remedy(fault);
    }
    auto* found = std::get_if<VmLookupResult>(&report);
    if (found != nullptr && found->is_too_long && !says_too_long(*found))
        found->problems = {std::string(definition_too_long) + " the ledger takes"};
    return report;
}

}  // namespace inquest::wire
