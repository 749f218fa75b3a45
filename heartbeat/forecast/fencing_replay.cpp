#include "heartbeat/forecast/fencing_replay.hpp"

#include "heartbeat/agreement/power_monitor.hpp"
#include "heartbeat/config/power_off_time.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/self_fencing_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/fence_agents.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

namespace inquest::forecast {
namespace {

constexpr Duration resolution = std::chrono::milliseconds(10);
/// No delay of a plan and no pause between its rounds is longer.
constexpr Duration longest_pause = panic_delay_max + fence_pause_longest;

/// An outlet stays on when its host dies. An unknown agent may be a power strip's, so it is trusted
/// to notice only the fault in which the devices are said to answer.
bool notices_power_loss(const FenceDevice& device, Fault fault) {
    if (device.proves != FenceProof::power) return false;
    if (kind_of_agent(device.agent) == AgentKind::unknown) return fault == Fault::power_off;
    return !may_switch_outlets(device.agent) &&
           (fault == Fault::power_off || fault == Fault::power_and_bmc);
}

class Replay {
 public:
    Replay(const NodeModel& model, Fault fault)
        : model_(model), fault_(fault), state_(model.state), monitor_(model.survivor()) {
        executors_.push_back(model.survivor());
        reachability_.missed.push_back(node().id);
        result_.proofs.resize(model.vms.size());
    }

    FencingReplay run() && {
        const Timing& timing = state_.timing;
        const Duration lost = timing.path_limit + timing.beat_interval / 2;
        events_.emplace(lost, [this] { on_lost(); });
        result_.silence = std::min(timing.condemn_after, hang_noticed());
        events_.emplace(std::max(lost, result_.silence), [this] { condemn(Cause::silence); });
        while (begin_next_attempt() || take_next_event()) count_self_fence();
        result_.condemned = condemned_;
        return std::move(result_);
    }

 private:
    AgreedMember& node() { return state_.members.front(); }

    bool answers(const FenceDevice& device) const {
        return model_.devices.at(device.name).is_ready && !is_taken_down(device, fault_);
    }

    bool take_next_event() {
        if (events_.empty()) return false;
        const auto event = events_.extract(events_.begin());
        now_ = event.key();
        event.mapped()();
        return true;
    }

    // ---- Until the condemnation ----

    /// An RDMA adapter answers on while its host stands still, until the watchdog fires.
    Duration hang_noticed() {
        const std::optional<Duration> limit = hang_limit(state_, node());
        const Duration seen = std::max(state_.timing.path_limit, state_.timing.pulse_limit);
        const bool stands_still = fault_ == Fault::hang || fault_ == Fault::panic;
        return model_.is_pulse_read && stands_still && limit && 2 * seen <= *limit
                   ? *limit
                   : Duration::max();
    }

    void on_lost() {
        if (fault_ == Fault::panic && model_.announces_panic) condemn(Cause::panic);
        for (const agreement::PowerQuery& query : monitor_.due(state_, reachability_, at(now_))) {
            const FenceDevice* device = state_.device(query.device.name);
            const Duration takes = model_.devices.at(device->name).query;
            if (answers(*device) && takes < device->timeout)
                events_.emplace(now_ + takes, [this, device] { on_status(*device); });
        }
    }

    void on_status(const FenceDevice& device) {
        using agreement::Power;
        const Power power = notices_power_loss(device, fault_) ? Power::off : Power::on;
        if (const auto off = monitor_.take({device.name, node().id, power}, state_, reachability_))
            monitor_.take(*off, state_, at(now_));
        const auto level = level_reporting_off();
        if (level && may_end_wait(state_, node(), node().fence.levels[*level]))
            condemn(Cause::power_off);
    }

    std::optional<std::size_t> level_reporting_off() {
        return monitor_.fence_level_reporting_off(state_, node(), Instant{});
    }

    void condemn(Cause cause) {
        if (node().condemnation) return;
        node().condemnation = {
            .index = ++state_.index, .incarnation = node().incarnation, .cause = cause};
        result_.cause = cause;
        condemned_ = now_;
        if (!can_self_fence(node())) return;
        // A hint has ended that wait early, and self_fence_time() counts from its end.
        ClusterState hinted = state_;
        hinted.timing.condemn_after = now_;
        events_.emplace(self_fence_time(hinted, *node().self_fencing),
                        [this] { has_self_fenced_ = true; });
    }

    // ---- Attempts ----

    /// The planner's answer at that time, if nothing happens until then. A second try of a level
    /// would end like the first, so there is none.
    std::optional<FenceBegun> planned_at(Duration when) {
        if (!node().condemnation) return std::nullopt;
        const Condemnation& condemnation = *node().condemnation;
        FenceWaits waits{.condemned = when - condemned_, .ended = when - last_result_};
        if (condemnation.attempt) waits.begun = when - begun_.at(condemnation.attempt->index);
        for (std::size_t i = 0; i < condemnation.earlier.size(); ++i)
            waits.earlier_begun[i] = when - begun_.at(condemnation.earlier[i].index);
        std::vector<std::string> silent = monitor_.silent_devices(node(), at(condemned_));
        std::erase_if(silent, [&](const std::string& device) {
            return !model_.devices.at(device).is_run_by_all_voters;
        });
        const FenceContext context{executors_, {}, level_reporting_off(), silent};
        auto next = next_fence(state_, node(), context, waits);
        return next && !tried_.contains(next->fence_level) ? next : std::nullopt;
    }

    /// False if no attempt begins before the next event.
    bool begin_next_attempt() {
        Duration late = events_.empty() ? now_ + longest_pause : events_.begin()->first;
        if (!planned_at(late)) return false;
        if (planned_at(now_)) late = now_;
        for (Duration early = now_; late - early > resolution;) {
            const Duration middle = early + (late - early) / 2;
            (planned_at(middle) ? late : early) = middle;
        }
        now_ = late;
        const FenceBegun begun = *planned_at(now_);
        tried_.insert(begun.fence_level);
        begun_[++state_.index] = now_;
        if (begin_fence(state_, begun) != EntryRefusal::none) return true;
        const FenceLevel& level = node().fence.levels[begun.fence_level];
        for (std::size_t task = 0; task < level.size(); ++task) {
            if (const FenceDevice* device = state_.device(level[task].device))
                order(*device, level, task);
        }
        return true;
    }

    bool shows_identity(const FenceDevice& device) {
        return state_.level >= 5 && result_.cause == Cause::power_off &&
               can_show_identity(state_, node(), device);
    }

    /// Every attempt but the first reads the status before it switches.
    Duration order_time(const FenceDevice& device) {
        const Duration query = model_.devices.at(device.name).query;
        const bool is_off = notices_power_loss(device, fault_) || confirmed_.contains(device.name);
        const bool checks_first = node().condemnation->attempts > 1;
        if (is_off && (checks_first || shows_identity(device))) return query;
        Duration start = checks_first ? query : Duration::zero();
        if (is_ceph(device) && model_.has_ceph_monitor)
            start = std::max(start, ceph_election - now_);
        return start + (is_off ? config::confirm_off_time(device, query)
                               : config::power_off_time(device, query));
    }

    /// A device that does not answer takes its whole timeout.
    void order(const FenceDevice& device, const FenceLevel& level, std::size_t task) {
        const Duration takes = order_time(device);
        const bool succeeds = answers(device) && takes <= device.timeout;
        if (!succeeds && std::ranges::count(result_.failed_devices, device.name) == 0)
            result_.failed_devices.push_back(device.name);
        const FenceResultRecorded result{
            .member = node().id,
            .condemnation = node().condemnation->index,
            .attempt = node().condemnation->attempt->index,
            .task = static_cast<std::uint8_t>(task),
            .by = model_.survivor(),
            .result = succeeds ? FenceStatus::done : FenceStatus::failed,
            .identity = succeeds && shows_identity(device) ? node().bmc : BmcIdentity{}};
        events_.emplace(now_ + (succeeds ? takes : device.timeout),
                        [this, &device, &level, result] { on_result(device, level, result); });
    }

    void on_result(const FenceDevice& device, const FenceLevel& level,
                   const FenceResultRecorded& result) {
        last_result_ = now_;
        if (result.result == FenceStatus::done) {
            confirmed_.insert(device.name);
            if (is_ceph(device) && !result_.ceph_cut) result_.ceph_cut = now_;
        }
        ++state_.index;
        if (record_fence_result(state_, result) == EntryRefusal::none) note_proofs(level);
        if (device.proves == FenceProof::power) checked_ = now_ + power_check_wait(state_.timing);
        for (const Duration when : {checked_, std::max(checked_, state_.timing.condemn_after)})
            events_.emplace(std::max(when, now_), [this, &level] { check_silence(level); });
    }

    void check_silence(const FenceLevel& level) {
        const PowerOffChecked checked{node().id, node().condemnation->power_index, now_};
        if (now_ >= checked_ && check_power_off(state_, checked) == EntryRefusal::none)
            note_proofs(level);
    }

    void count_self_fence() {
        if (!has_self_fenced_ || node().condemnation->receipt != Receipt::none) return;
        if (record_self_fence(state_, node(), *node().condemnation))
            note_proofs({{.kind = FenceMethod::Kind::self_fencing}});
    }

    void note_proofs(const FenceLevel& level) {
        if (node().condemnation->receipt == Receipt::power_off && !result_.powered_off)
            result_.powered_off = now_;
        for (std::size_t vm = 0; vm < result_.proofs.size(); ++vm) {
            if (!result_.proofs[vm] && is_owner_fenced(state_, state_.vms.list[vm]))
                result_.proofs[vm] = Proof{now_, level};
        }
    }

    const NodeModel& model_;
    Fault fault_;
    ClusterState state_;
    agreement::PowerMonitor monitor_;
    FenceExecutors executors_;
    Reachability reachability_;
    std::multimap<Duration, std::function<void()>> events_;
    Duration now_{};
    Duration condemned_{};
    Duration last_result_{};
    Duration checked_{};                       ///< the earliest check of the last power-off
    std::map<std::uint64_t, Duration> begun_;  ///< by the index of the attempt
    std::set<std::uint8_t> tried_;             ///< fence levels
    std::set<std::string> confirmed_;          ///< devices
    bool has_self_fenced_ = false;
    FencingReplay result_;
};

}  // namespace

FencingReplay replay_fencing(const NodeModel& model, Fault fault) {
    return Replay(model, fault).run();
}

bool is_taken_down(const FenceDevice& device, Fault fault) {
    return fault == Fault::power_and_bmc && is_bmc(device);
}

}  // namespace inquest::forecast
