#include "heartbeat/guests/start_progress.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"

#include <algorithm>
#include <set>

namespace inquest::guests {

/// The result names the longest delay that has passed, so that it changes seldom.
std::map<VmUuid, StartProgress> seen_progress(const GuardedVms& vms,
                                              const wire::GuardStatus& status, Instant now) {
    std::map<VmUuid, std::set<Duration>> delays;
    for (const GuardedVm& vm : vms.list) {
        if (may_lead_others(vm))
            delays[vm.uuid].insert({Duration::zero(), std::chrono::seconds(vm.startup.up_seconds)});
        if (vm.settings.options.empty()) continue;
        const ServiceOptions order = service_options(vm.settings);
        for (const VmUuid& awaited : order.after)
            delays[awaited].insert(
                {Duration::zero(), order.after_delay.value_or(Duration::zero())});
    }
    std::map<VmUuid, StartProgress> all;
    for (const wire::VmService& service : status.services) {
        const auto asked = delays.find(service.uuid);
        if (asked == delays.end() || !service.running_since) continue;
        const Duration ran = std::max(now - *service.running_since, Duration::zero());
        const Duration passed = *std::prev(asked->second.upper_bound(ran));
        all[service.uuid] = {static_cast<std::uint32_t>(passed / std::chrono::seconds(1)),
                             service.is_healthy};
    }
    return all;
}

std::vector<VmProgressed> progress_reports(const GuardedVms& vms, const wire::GuardStatus& status,
                                           const ThisBoot& here, Instant now) {
    const std::map<VmUuid, StartProgress> running = seen_progress(vms, status, now);
    std::vector<VmProgressed> all;
    for (const wire::VmStatus& seen : status.vms) {
        const GuardedVm* vm = owned_here(vms, seen.uuid, seen.epoch, here);
        if (vm == nullptr) continue;
        std::optional<StartProgress> progress = vm->progress;
        if (seen.state == wire::VmState::starting) progress.reset();
        if (const auto found = running.find(seen.uuid); found != running.end()) {
            const StartProgress before = progress.value_or(StartProgress{});
            progress = {std::max(before.seconds, found->second.seconds),
                        before.is_healthy || found->second.is_healthy};
        }
        if (progress != vm->progress)
            all.push_back({vm->uuid, here.self, vm->owner->incarnation, vm->epoch, progress});
    }
    return all;
}

}  // namespace inquest::guests
