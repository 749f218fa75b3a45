// Carries out the health checks of guests, and takes the screenshots before their restarts.
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/health_probe.hpp"
#include "vmguard/rules/guest_state.hpp"
#include "vmguard/screenshots.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {
namespace {

void inspect_failing_guest(Hypervisor& hypervisor, const Tasks::HealthProbe& probe,
                           const HealthResult& probed,
                           const std::function<void(HealthResult)>& done) {
    hypervisor.inspect_guest(probe.uuid, [&hypervisor, probe, probed,
                                          done](const GuestState& guest) {
        const HealthResult result = with_guest_state(probed, probe.check.kind, guest);
        if (!probe.may_drain || !result.hides_requests || guest.awaits_disk) return done(result);
        hypervisor.drain_disks(probe.uuid, [result, done, began = boot_now()](bool has_ended) {
            done(with_drain(result, has_ended ? std::optional(boot_now() - began) : std::nullopt));
        });
    });
}

}  // namespace

/// Only a check that has not passed costs a question to the hypervisor.
void Guard::check_health(const Tasks::HealthProbe& probe) {
    const auto conclude = [this, uuid = probe.uuid,
                           watch = service::ShortageWatch()](HealthResult result) {
        if (watch.error()) result = {HealthResult::Outcome::excused};
        reconciler_.checked_health(uuid, result, read_clocks());
        act_soon();
    };
    lanes_.take("health " + uuid_text(probe.uuid), [this, probe, conclude] {
        return [this, probe, conclude, result = probe_health(probe)] {
            using Outcome = HealthResult::Outcome;
            if (result.outcome == Outcome::passed || result.outcome == Outcome::unusable)
                return conclude(result);
            inspect_failing_guest(*hypervisor_, probe, result, conclude);
        };
    });
}

void Guard::take_screenshot(const VmUuid& uuid, const std::string& name) {
    const auto conclude = [this, uuid, name](const Screenshot& file) {
        screenshots_.record(name, file ? std::nullopt : std::optional(Error{file.error()}));
        if (!file)
            log_(fmt::format("vm={} screenshot=failed why=\"{}\"", names_.of(uuid), file.error()));
        reconciler_.took_screenshot(uuid, file.value_or(""), read_clocks());
        act_soon();
    };
    lanes_.take("screenshots", [this, uuid, name, conclude, folder = state_ / "screenshots"] {
        return [this, uuid, conclude, stem = prepare_screenshot(folder, name, std::time(nullptr))] {
            hypervisor_->take_screenshot(uuid, stem, conclude);
        };
    });
}

}  // namespace inquest::vmguard
