// Has a person pull a cable or turn a switch off, and restore it.
#include "heartbeat/cli/drill/judging.hpp"
#include "heartbeat/cli/drill/steps.hpp"

namespace inquest::cli::drill {
namespace {

struct Instructions {
    std::string cause;
    std::string restore;
    std::string if_unconfirmed;
    std::string if_confirmed;
};

Instructions instructions_for(const PlannedFault& fault) {
    const std::string& it = fault.subject;
    if (fault.equipment == Equipment::cable)
        return {"Pull " + it + ".", "Plug " + it + " back in.",
                "Do not pull " + it + ". If it is out, plug it back in now.",
                "Still out: " + it + ", or whichever you pulled. Plug it back in now."};
    return {"Turn off " + it + ".",
            "Turn " + it + " on again. Press Enter once it has finished booting.",
            "Do not turn off " + it + ". If it is off, turn it on now.",
            "Still off: " + it + ". Turn it on now."};
}

void watch_fault(ClusterMonitor& monitor, const PlannedFault& fault) {
    monitor.refresh();
    stop_for(unasked_damage(fault, monitor.log(), monitor.settling()));
    if (const std::string why = objection_to_faults(monitor.latest()); !why.empty())
        throw DrillStopped{why};
}

/// False if the person skips the test.
bool await_fault(const StepContext& step, const PlannedFault& fault) {
    ClusterMonitor& monitor = step.monitor;
    bool has_warned = false;
    const auto watch = [&] {
        watch_fault(monitor, fault);
        // Only the person knows whether this is wrong cabling or a fault of its own.
        const Damage other =
            damage_beyond(monitor.log().damage(monitor.settling()), fault.may_fail, fault.ports);
        if (other.empty() || has_warned) return;
        has_warned = true;
        step.console.write("\n");
        step.console.write_paragraph("Touch nothing more: " + other.description() +
                                     ". If you have caused that, press Enter. If not, type q.");
    };
    return step.console.choose("Enter: done, s: skip", {"", "s"}, watch).empty();
}

Assessment observe_fault(ClusterMonitor& monitor, const PlannedFault& fault) {
    const auto watch = [&] { watch_fault(monitor, fault); };
    monitor.await_steady(monitor.settling(), watch);
    // A slow node or bond gets more time before the cabling is blamed.
    if (assess_fault(fault, monitor.log()).grade != Grade::proven)
        monitor.await_steady(2 * monitor.settling(), watch);
    return assess_fault(fault, monitor.log());
}

}  // namespace

Assessment fault_step(const StepContext& step, const PlannedFault& fault) {
    ClusterMonitor& monitor = step.monitor;
    for (const std::string& why : {fault.objection, objection_to_faults(monitor.latest())}) {
        if (!why.empty()) return {Grade::untested, why};
    }
    const Instructions words = instructions_for(fault);
    Assessment unfinished{Grade::untested, "the drill ended during this test"};
    step.checkpoint(unfinished, words.if_unconfirmed);
    step.console.write_paragraph(words.cause);
    if (!await_fault(step, fault)) {
        monitor.require_health();
        return {Grade::untested, "skipped"};
    }
    step.checkpoint(unfinished, words.if_confirmed);
    step.console.write_paragraph("Checking what the cluster has noticed. Change nothing yet.");
    Assessment result = observe_fault(monitor, fault);

    // The result counts only if the repair ends all damage. Otherwise something else has caused it.
    unfinished.detail = "the drill ended before the repair; until then: " + result.detail;
    step.checkpoint(unfinished, words.if_confirmed);
    Damage known = monitor.log().damage();
    known.flows.insert(fault.may_fail.begin(), fault.may_fail.end());
    const auto watch = [&] {
        monitor.refresh();
        stop_for(damage_beyond(monitor.log().damage(monitor.settling()), known.flows, known.ports));
    };
    step.console.write_paragraph(words.restore);
    step.console.choose("Enter: done", {""}, watch);
    step.checkpoint(unfinished, "Check that " + fault.subject + " works again.");
    // A switch that boots may forward for a moment, and then reset its ports.
    if (fault.equipment == Equipment::network_switch)
        monitor.await_lasting_health(3 * monitor.settling(), watch);
    else
        monitor.await_health(watch);
    return result;
}

}  // namespace inquest::cli::drill
