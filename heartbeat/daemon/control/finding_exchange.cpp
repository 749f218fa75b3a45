#include "heartbeat/daemon/control/finding_exchange.hpp"

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/daemon/control/paths_reply.hpp"
#include "heartbeat/daemon/control/status_reply.hpp"
#include "heartbeat/daemon/control/vm_replies.hpp"
#include "heartbeat/health/assess.hpp"
#include "heartbeat/health/host/machine.hpp"
#include "heartbeat/health/report_text.hpp"

#include <algorithm>
#include <chrono>
#include <exception>

namespace inquest::daemon {
namespace {

/// A look at the machine reads all of /proc.
constexpr Duration look_interval = std::chrono::seconds(15);
constexpr int rounds_until_silent = 8;
constexpr int quick_rounds_max = 3;

/// It grows with the cost of a round, and is the same on all members.
Duration round_interval(const ReplyContext& k) {
    using std::chrono::milliseconds;
    const AgreementRunner* runner = k.membership.runner();
    const std::size_t vms = runner == nullptr ? 0 : runner->agreement().state().vms.list.size();
    return milliseconds(3000 + 500 * k.node.roster().size() + 25 * vms);
}

std::vector<api::Mute> mutes_of(const std::vector<FindingMuted>& agreed) {
    std::vector<api::Mute> all;
    for (const FindingMuted& one : agreed) {
        const std::chrono::seconds end(one.wall_seconds + one.length_seconds);
        all.push_back({one.code, one.subject, one.user, wall_phrase(Wall(end))});
    }
    return all;
}

}  // namespace

void FindingExchange::tick(std::uint64_t events) {
    const ReplyContext k = context_();
    follow_peers(k);
    if (std::exchange(events_, events) != events) quick_rounds_ = quick_rounds_max;
    const Duration pause = round_interval(k) / (quick_rounds_ > 0 ? 6 : 1);
    if (!is_assessing_ && k.clocks.now >= began_ + pause) begin_round(k);
}

void FindingExchange::follow_peers(const ReplyContext& k) {
    std::map<MemberId, Instant> up;
    const Roster& roster = k.node.roster();
    for (std::size_t index = 0; index < roster.size(); ++index) {
        if (index == roster.self() || !roster.joined(index)) continue;
        const Verdict verdict = k.node.verdict(index);
        const auto known = up_since_.find(roster.id(index));
        if (verdict == Verdict::alive || verdict == Verdict::degraded ||
            verdict == Verdict::partitioned)
            up[roster.id(index)] = known == up_since_.end() ? k.clocks.now : known->second;
    }
    up_since_ = std::move(up);
}

void FindingExchange::begin_round(const ReplyContext& k) {
    is_assessing_ = true;
    began_ = k.clocks.now;
    quick_rounds_ = std::max(0, quick_rounds_ - 1);
    const bool looks = began_ >= look_due_ || !last_->machine.empty();
    if (looks) look_due_ = began_ + look_interval;
    const auto round = std::make_shared<Round>();
    control_.run_apart(
        [round, looks, run = run_, status = status_of(k), vms = vms_of(k), paths = paths_of(k),
         findings = findings_of(k)] {
            // A lack of memory must not end inquestd here. The peers notice the missing report.
            try {
                api::Findings known = findings();
                if (looks) known.machine = health::machine_findings(run, paths.node);
                const health::Assessment found = health::assess({status(), vms(), paths, known});
                *round = {known.machine, found.report.onsets, health::report_text(found.report),
                          found.failed_parts};
            } catch (const std::exception&) {
                round->report.clear();
            }
        },
        [this, round] { end_round(round); });
}

void FindingExchange::end_round(const std::shared_ptr<const Round>& round) {
    is_assessing_ = false;
    if (round->report.empty()) return;
    if (round->onsets.size() != last_->onsets.size()) quick_rounds_ = quick_rounds_max;
    last_ = round;
    membership_.send_health_report(round->report);
}

std::function<api::Findings()> FindingExchange::findings_of(const ReplyContext& k) const {
    const Instant now = k.clocks.now;
    api::Findings head;
    std::vector<std::shared_ptr<const std::string>> texts;
    std::vector<FindingMuted> mutes;
    if (const AgreementRunner* runner = k.membership.runner()) {
        const ClusterState& state = runner->agreement().state();
        const Duration interval = round_interval(k);
        mutes = state.mutes;
        for (const auto& [id, since] : up_since_) {
            const AgreedMember* member = state.member(id);
            if (member == nullptr) continue;
            const HealthReports::Received report = runner->health_reports().of(id);
            const bool is_overdue =
                now - std::max(since, report.at) > rounds_until_silent * interval;
            head.peers.push_back({.node = member->name, .silent = is_overdue});
            // A report from before the member's absence is outdated.
            const bool is_current = report.at + 2 * interval >= since;
            texts.push_back(is_current ? report.text : nullptr);
        }
    }
    for (const auto& [link, ports] : k.uplinks.dead_ports())
        head.lost_uplinks.push_back({link, ports});
    if (checked_at_) head.check_age = now - *checked_at_;
    return [head, texts, mutes, last = last_, checked = checked_] {
        api::Findings all = head;
        for (std::size_t i = 0; i < texts.size(); ++i) {
            auto report = texts[i] ? api::parse<api::HostReport>(*texts[i]) : std::nullopt;
            if (!report) continue;
            all.peers[i].findings = std::move(report->findings);
            all.peers[i].onsets = std::move(report->onsets);
            all.peers[i].ends = std::move(report->ends);
            all.peers[i].lost_uplinks = std::move(report->lost_uplinks);
        }
        all.machine = last->machine;
        all.onsets = last->onsets;
        all.mutes = mutes_of(mutes);
        if (all.check_age)
            all.checked = api::parse<api::HostReport>(checked).value_or(api::HostReport{}).findings;
        return all;
    };
}

LongReply FindingExchange::findings_reply() const {
    return [findings = findings_of(context_())] { return api::to_json(findings()); };
}

std::string FindingExchange::take_check(const std::string& report) {
    checked_ = report;
    checked_at_ = context_().clocks.now;
    quick_rounds_ = quick_rounds_max;
    return "{}";
}

}  // namespace inquest::daemon
