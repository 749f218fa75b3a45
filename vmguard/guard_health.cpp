// Carries out the health checks of guests, and takes the screenshots before their restarts.
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/shortage_watch.hpp"
#include "vmguard/guard.hpp"
#include "vmguard/health_probe.hpp"
#include "vmguard/rules/guest_state.hpp"
#include "vmguard/screenshots.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {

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
            hypervisor_->inspect_guest(
                probe.uuid, [conclude, result, kind = probe.check.kind](const GuestState& guest) {
                    conclude(with_guest_state(result, kind, guest));
                });
        };
    });
}

void Guard::take_screenshot(const VmUuid& uuid, const std::string& name) {
    const auto conclude = [this, uuid](const Screenshot& file) {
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
