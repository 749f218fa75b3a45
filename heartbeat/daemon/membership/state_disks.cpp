#include "heartbeat/daemon/membership/state_disks.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::daemon {
namespace {

/// A longer gap between two calls means that the process stood still, and its writing threads too.
constexpr Duration disk_look_gap_max = std::chrono::seconds(2);
constexpr Duration disk_report_lasts = std::chrono::seconds(5);

}  // namespace

/// The first reason stands for as long as the fault lasts, so that it causes one alert.
void OwnDisk::update_from(const DiskEvidence& evidence, Instant now) {
    using wire::StateDisk;
    pending_for_ = evidence.is_pending && pending_at_
                       ? pending_for_ + std::min(now - *pending_at_, disk_look_gap_max)
                       : Duration::zero();
    pending_at_ = evidence.is_pending ? std::optional(now) : std::nullopt;
    const bool fails = evidence.error && !evidence.is_full;
    const bool hangs = pending_for_ >= disk_hangs_after;
    const bool was_broken =
        report_.state == StateDisk::failing || report_.state == StateDisk::hanging;
    if (fails || hangs) trusted_at_ = now + disk_trusted_after;
    if (was_broken && now < trusted_at_) return;
    // On a full disk the failed write succeeds only some seconds after there is room.
    if (report_.state == StateDisk::full && fails && now < full_until_) return;
    if (evidence.is_full) full_until_ = now + 2 * disk_trusted_after;
    if (fails)
        report_ = {StateDisk::failing, evidence.error->message};
    else if (hangs)
        report_ = {StateDisk::hanging};
    else
        report_ = {evidence.is_full ? StateDisk::full : StateDisk::ok};
}

void PeerDisks::take(MemberId member, const wire::StateDiskReport& report, Instant now) {
    if (report.state == wire::StateDisk::ok)
        bad_.erase(member);
    else
        bad_[member] = {report, now};
}

bool PeerDisks::has_recovered(MemberId member, Instant now) const {
    const auto known = bad_.find(member);
    return known != bad_.end() && now - known->second.at > disk_report_lasts;
}

void PeerDisks::update_from(const ClusterState& state) {
    std::erase_if(bad_, [&](const auto& known) { return state.member(known.first) == nullptr; });
}

wire::StateDiskReport PeerDisks::report(MemberId member) const {
    const auto known = bad_.find(member);
    return known == bad_.end() ? wire::StateDiskReport{} : known->second.report;
}

std::optional<std::string> disk_error(const wire::StateDiskReport& report) {
    switch (report.state) {
        case wire::StateDisk::ok: break;
        case wire::StateDisk::full:
            return "not voting: the ledger's disk is nearly full: free disk space under the state "
                   "directory";
        case wire::StateDisk::failing:
            return fmt::format(
                "not voting, because the state disk fails; {}; see `dmesg` on that "
                "node, and fix the disk",
                report.error);
        case wire::StateDisk::hanging:
            return "not voting, because the state disk does not answer; see `dmesg` on that node, "
                   "and fix the disk";
    }
    return std::nullopt;
}

}  // namespace inquest::daemon
