#include "tests/sim/judges/standstill_judge.hpp"

#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// From a cut to the pause. A read that hangs takes longer to count than one that is refused.
constexpr Duration refusal_shows_after = 1s;
constexpr Duration hang_shows_after = 4s;

}  // namespace

void StandstillJudge::sampled(const World& world) {
    const Moment now = world.now();
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Host& machine = world.host(host);
        if (machine.guard() == nullptr) continue;
        const Hypervisor& hypervisor = machine.guard()->hypervisor();
        if (!machine.is_up(now) || !machine.guard()->knows_its_vms() || hypervisor.hangs(now) ||
            truth_.state().level < 5)
            unable_[host] = now;
        const Moment patient_until = std::max(unable_[host], truth_.lease_renewed(host)) +
                                     std::max<Duration>(truth_.state().timing.condemn_after, 3s);
        for (const auto& [vm, domain] : hypervisor.domains()) {
            if (!machine.executes(vm, now) || !all_lie_on(hypervisor.cut(), domain.images)) {
                cut_since_.erase({host, vm});
                continue;
            }
            const Moment cut = cut_since_.try_emplace({host, vm}, now).first->second;
            const Moment noticed =
                std::max(cut + refusal_shows_after,
                         std::min(hypervisor.storage_outage().end, cut + refusal_shows_after) +
                             hang_shows_after);
            if (now > std::max(noticed, patient_until) && world.executing(vm).size() > 1)
                findings_.note({now, "cut-guest-stands-still",
                                fmt::format("{} executes on {} behind a cut, beside its successor",
                                            vm_name(vm), host_name(world, host))});
        }
    }
}

}  // namespace inquest::sim
