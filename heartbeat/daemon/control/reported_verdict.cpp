#include "heartbeat/daemon/control/reported_verdict.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/guests/storage_watch.hpp"

#include <vector>

namespace inquest::daemon {

wire::StateDiskReport disk_of(MemberId id, const ReplyContext& k) {
    const AgreementRunner* runner = k.membership.runner();
    return runner == nullptr ? wire::StateDiskReport{} : runner->disk_of(id);
}

ReportedVerdict reported_verdict(Verdict heard, const std::string& reason, MemberId id,
                                 const ReplyContext& k) {
    const bool is_heard = heard == Verdict::alive || heard == Verdict::degraded;
    const AgreementRunner* runner = k.membership.runner();
    if (!is_heard || runner == nullptr) return {heard, reason, ""};
    const std::string storage =
        guests::storage_error(runner->agreement().state(), runner->vm_view(), id, k.clocks.now);
    std::vector<std::string> reasons{disk_error(runner->disk_of(id)).value_or(""), storage};
    std::erase(reasons, "");
    if (reasons.empty()) return {heard, reason, ""};
    if (!reason.empty()) reasons.push_back(reason);
    return {Verdict::degraded, join(reasons, "; "), storage};
}

}  // namespace inquest::daemon
