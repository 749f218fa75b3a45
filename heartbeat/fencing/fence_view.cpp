#include "heartbeat/fencing/fence_view.hpp"

#include "heartbeat/core/cluster/contradiction_text.hpp"
#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace inquest::fencing {
namespace {

using namespace std::chrono_literals;

bool is_planned(const ClusterState& state, MemberId by, MemberId target, const std::string& name) {
    const AgreedMember* member = state.member(target);
    const FenceDevice* device = state.device(name);
    if (member == nullptr || device == nullptr || by == target || !state.member(by)) return false;
    const auto& run_by = device->run_by;
    const bool may_run_device =
        run_by.empty() || std::find(run_by.begin(), run_by.end(), by) != run_by.end();
    const auto names_it = [&](const FenceMethod& part) { return part.device == name; };
    return may_run_device &&
           std::any_of(member->fence.levels.begin(), member->fence.levels.end(),
                       [&](const FenceLevel& level) {
                           return std::any_of(level.begin(), level.end(), names_it);
                       });
}

std::string name_of(const ClusterState& state, MemberId member) {
    const AgreedMember* known = state.member(member);
    return known != nullptr ? known->name : fmt::format("member-{}", member.value);
}

/// Lists each failure once, as "bmc-n3 from n1 and n2: timed out".
class Failures {
 public:
    void add(const std::string& device, const std::string& from, const std::string& why) {
        const auto same = std::ranges::find_if(
            all_, [&](const Entry& one) { return one.device == device && one.why == why; });
        if (same == all_.end())
            all_.push_back({device, why, {from}});
        else
            same->nodes.push_back(from);
    }

    std::string text() const {
        // The text is cut at a limit, and the cause must fit.
        constexpr std::size_t named_max = 3;
        std::vector<std::string> parts;
        for (const Entry& one : all_) {
            const std::string from = one.nodes.size() > named_max
                                         ? fmt::format("{} nodes", one.nodes.size())
                                         : listing(one.nodes);
            parts.push_back(fmt::format("{} from {}: {}", one.device, from, one.why));
        }
        return wire::sanitize(join(parts, "; "), fence_why_bytes_max);
    }

 private:
    struct Entry {
        std::string device;
        std::string why;
        std::vector<std::string> nodes;
    };

    std::vector<Entry> all_;
};

/// A node reports its watchdog only in an armed cluster, and only if it has one. That gap must not
/// hide a failing device.
FenceReadiness readiness_in(const ClusterState& state, const AgreedMember& member,
                            const std::vector<DeviceSight>& sights) {
    const FenceReadiness found = readiness_of(member, sights);
    if (found != FenceReadiness::unknown || member.self_fencing) return found;
    AgreedMember assumed = member;
    assumed.self_fencing = SelfFencing{};
    assumed.self_fencing->watchdog.trusted = Trusted::yes;
    if (readiness_of(assumed, sights) != FenceReadiness::later) return found;
    if (state.armed == Armed::yes) assumed.self_fencing->watchdog.trusted = Trusted::no;
    return readiness_of(assumed, sights);
}

}  // namespace

void FenceView::take(MemberId by, const wire::FenceDeviceReport& report, const ClusterState& state,
                     Instant now) {
    if (!is_planned(state, by, report.target, report.device)) return;
    // Limit an age to one year, and to the age of this node's clock.
    const auto ago = [&](Duration length) {
        return now - std::min(length, std::min(now.time_since_epoch(), Duration(24h * 366)));
    };
    RemoteProbe fresh{.by = by,
                      .target = report.target,
                      .device = report.device,
                      .ready = report.ready,
                      .why = wire::sanitize(report.why, fence_why_bytes_max),
                      .seen = ago(report.age),
                      .since = ago(report.held),
                      .power = report.power};
    for (RemoteProbe& known : remote_probes_) {
        if (known.by != by || known.target != report.target || known.device != report.device)
            continue;
        known = std::move(fresh);
        return;
    }
    remote_probes_.push_back(std::move(fresh));
}

void FenceView::update_from(const ClusterState& state) {
    std::erase_if(remote_probes_, [&](const RemoteProbe& probe) {
        return !is_planned(state, probe.by, probe.target, probe.device);
    });
    const auto is_gone = [&](const auto& known) { return state.member(known.first) == nullptr; };
    std::erase_if(readiness_, is_gone);
    std::erase_if(reported_, is_gone);
}

FenceReadiness FenceView::readiness(MemberId member) const {
    const auto known = readiness_.find(member);
    return known == readiness_.end() ? FenceReadiness::unplanned : known->second;
}

std::vector<FenceView::Change> FenceView::judge(const ClusterState& state,
                                                const std::vector<Fenceability>& own, Instant now,
                                                MemberId only) {
    std::vector<Change> changes;
    for (const AgreedMember& member : state.members) {
        if (only != no_member_id && member.id != only) continue;
        std::vector<DeviceSight> sights;
        Failures failures;
        const auto add = [&](const std::string& device, bool ready, Instant seen,
                             const std::string& from, const std::string& why) {
            if (now - seen > probe_lifetime) return;
            sights.push_back({device, ready});
            if (!ready) failures.add(device, from, why);
        };
        for (const Fenceability& one : own) {
            if (one.target == member.id && one.ready)
                add(one.device.name, *one.ready, one.seen, "here", one.why);
        }
        for (const RemoteProbe& one : remote_probes_) {
            if (one.target == member.id)
                add(one.device, one.ready, one.seen, name_of(state, one.by), one.why);
        }
        for (const Contradiction& one : member.contradictions) {
            if (failures.text().empty())
                failures.add(one.device, "any node", contradiction_cause(member, one));
        }
        const FenceReadiness found = readiness_in(state, member, sights);
        readiness_[member.id] = found;
        if (found == FenceReadiness::unknown) continue;
        auto [before, is_first] = reported_.try_emplace(member.id, FenceReadiness::unknown);
        const bool has_changed = before->second != found && found != FenceReadiness::unplanned;
        if (has_changed) changes.push_back({member.name, before->second, found, failures.text()});
        before->second = found;
    }
    return changes;
}

}  // namespace inquest::fencing
