#include "heartbeat/forecast/order_wait.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/forecast/assumptions.hpp"

#include <fmt/format.h>

#include <map>

namespace inquest::forecast {
namespace {

void keep_longer(OrderWait& longest, OrderWait other) {
    if (other.length > longest.length) longest = std::move(other);
}

class OrderWaits {
 public:
    OrderWaits(const ClusterState& state, MemberId member) : state_(state), member_(member) {}

    bool fails_over(const GuardedVm& vm) const { return is_up(vm) && vm.owner->member == member_; }

    OrderWait of(const GuardedVm& vm) {
        if (const auto [known, is_new] = waits_.try_emplace(vm.uuid); !is_new) return known->second;
        const ServiceOptions options = service_options(vm.settings);
        OrderWait longest;
        for (const VmUuid& uuid : options.after) {
            if (const GuardedVm* other = state_.vms.vm(uuid))
                keep_longer(longest, wait_for(*other, vm.name, options));
        }
        longest.length = std::min(longest.length, options.after_timeout);
        for (const GuardedVm& other : state_.vms.list) {
            if (!may_lead_others(other) || !starts_before(state_, other, vm)) continue;
            const Duration up = std::chrono::seconds(other.startup.up_seconds);
            keep_longer(longest, wait_for(other, vm.name, {.after_delay = up}));
        }
        return waits_[vm.uuid] = longest;
    }

 private:
    bool is_up(const GuardedVm& vm) const {
        return is_owned(state_, vm) && vm.target_role == TargetRole::running;
    }

    OrderWait wait_for(const GuardedVm& other, const std::string& name,
                       const ServiceOptions& options) {
        if (!fails_over(other)) return {};
        const Duration started = of(other).length + start_time;
        if (options.after_delay)
            return {started + *options.after_delay,
                    fmt::format("{} waits until {} has run for {}", name, other.name,
                                text(*options.after_delay))};
        const bool has_check = !service_options(other.settings).health.empty();
        return {started, fmt::format("{} waits until {} {}", name, other.name,
                                     has_check ? "is healthy, which adds its boot" : "runs")};
    }

    const ClusterState& state_;
    MemberId member_;
    std::map<VmUuid, OrderWait> waits_;
};

using VmsByPriority = std::map<std::uint16_t, std::size_t>;

/// Each priority waits for the starts of the higher ones.
OrderWait wait_for_last_round(const VmsByPriority& counts, std::size_t at_once) {
    std::size_t rounds = 0;
    for (const auto& [priority, vms] : counts) rounds += (vms + at_once - 1) / at_once;
    if (rounds <= 1) return {};
    return {static_cast<Duration::rep>(rounds - 1) * start_time,
            fmt::format("its VMs start in {} rounds, each {} if the hosts have processors to spare",
                        rounds, text(start_time))};
}

}  // namespace

OrderWait order_wait(const ClusterState& state, MemberId member, std::size_t starts_at_once) {
    OrderWaits waits(state, member);
    OrderWait longest;
    VmsByPriority counts;
    for (const GuardedVm& vm : state.vms.list) {
        if (!waits.fails_over(vm)) continue;
        keep_longer(longest, waits.of(vm));
        ++counts[vm.settings.priority];
    }
    keep_longer(longest, wait_for_last_round(counts, starts_at_once));
    return longest;
}

}  // namespace inquest::forecast
