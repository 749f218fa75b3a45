// Leads through `rdma selftest`, `fence test` and `watchdog test`.
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/commands/fence_test.hpp"
#include "heartbeat/cli/commands/watchdog_checks.hpp"
#include "heartbeat/cli/commands/watchdog_test.hpp"
#include "heartbeat/cli/drill/judging.hpp"
#include "heartbeat/cli/drill/steps.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "heartbeat/watchdog/measurement.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <system_error>

namespace inquest::cli::drill {
namespace {

/// Asks for the name of a node that is about to go down. Returns why it must stay up, or an empty
/// text. The question may be open for long, so `objection` is evaluated again after it.
std::string ask_consent(const StepContext& step, const std::string& node,
                        const std::string& warning,
                        const std::function<std::string(const Sample&)>& objection) {
    step.monitor.require_health();
    if (std::string why = objection(step.monitor.latest()); !why.empty()) return why;
    step.console.write_paragraph(warning);
    const auto watch = [&] { step.monitor.expect_no_damage(); };
    if (step.console.choose(node + ": do it, Enter: skip", {node, "", "s"}, watch) != node)
        return "skipped";
    step.monitor.require_health();
    return objection(step.monitor.latest());
}

/// The devices that `fence test` would run from this node.
NameSet runnable_devices(const config::HostConfig& host, MemberId target) {
    NameSet names;
    fence_test(host.cluster, host.self, target, [&](const FenceDevice& device) {
        names.insert(device.name);
        return wire::AgentReport{};
    });
    return names;
}

Assessment observe_power_off(ClusterMonitor& monitor, const std::string& node) {
    monitor.refresh();
    std::string devices = monitor.latest().fenced_by.at(node);
    if (devices.empty()) devices = "a device";
    monitor.await_steady(2 * monitor.settling(), [&] { monitor.refresh(); });
    return assess_power_off(node, devices, monitor.latest());
}

/// The cluster does not count an order that has hit another node.
Assessment observe_failure(ClusterMonitor& monitor, const std::string& node) {
    monitor.await_steady(2 * monitor.settling(), [&] { monitor.refresh(); });
    for (const std::string& peer : monitor.latest().missing) {
        if (peer != node) return assess_power_off(node, "", monitor.latest());
    }
    return {Grade::failed, "no device has confirmed the power-off"};
}

void await_power_on(const StepContext& step, const std::string& node) {
    const Damage known = step.monitor.log().damage();
    const auto watch = [&] {
        step.monitor.refresh();
        Damage other = step.monitor.log().damage(step.monitor.settling());
        std::erase_if(other.flows, [&](const Flow& flow) { return flow.touches(node); });
        for (const std::string& one : known.emergencies) other.emergencies.erase(one);
        other.ports.clear();  // a direct cable to the node loses its carrier during the boot
        stop_for(other);
    };
    step.console.write_paragraph("Power " + node + " on again.");
    step.console.choose("Enter: done", {""}, watch);
    step.monitor.await_health(watch);
}

Assessment power_cycle(const StepContext& step, const std::string& node) {
    const std::string check = fmt::format(
        "{0} or another machine may be off or fenced. See `inquest explain {0}`, and boot it.",
        node);
    step.checkpoint({Grade::untested,
                     "the drill ended during the power-off; if this node lost power, the device "
                     "controls the wrong machine"},
                    check);
    const wire::Exit code = step.console.run_inquest(
        {"fence", "test", node, "--for-real", "--yes", "--timeout", step.command.life.timeout});
    Assessment result{Grade::partial, "fenced, but not by a power-off"};
    if (code == wire::Exit::healthy)
        result = observe_power_off(step.monitor, node);
    else if (code != wire::Exit::degraded)
        result = observe_failure(step.monitor, node);
    if (result.grade != Grade::proven) {
        step.checkpoint(result, check);
        step.console.write(assessment_text(result));
        throw DrillStopped{"the power-off of " + node + " did not go as planned"};
    }
    step.checkpoint(result, node + " has not rejoined yet. Power it on.");
    await_power_on(step, node);
    return result;
}

/// What `doctor` says of the last `watchdog test`.
Assessment recorded_reset(const Command& command) {
    Assessment result{Grade::untested, "no reset is on record"};
    std::error_code error;
    if (!std::filesystem::exists(command.state / watchdog::measurement_file, error)) return result;
    for (const api::Check& check : watchdog_checks(command.etc, command.state)) {
        if (check.state == api::Check::State::failed) return {Grade::failed, check.what};
        if (check.name == "watchdog test")
            result = {check.state == api::Check::State::ok ? Grade::proven : Grade::untested,
                      check.what};
    }
    return result;
}

}  // namespace

Assessment rdma_step(const StepContext& step, const std::string& peer) {
    step.console.write(fmt::format(
        "Start this on {}, and leave it running:\n  inquest rdma selftest --answer {}\n", peer,
        step.monitor.latest().self));
    const auto watch = [&] { step.monitor.expect_no_damage(); };
    if (step.console.choose("Enter: done, s: skip", {"", "s"}, watch) == "s")
        return {Grade::untested, "skipped"};
    if (step.console.run_inquest({"rdma", "selftest", peer}) != wire::Exit::healthy)
        return {Grade::failed, "`inquest rdma selftest " + peer + "` has failed"};
    return {Grade::proven, "the card of " + peer + " serves reads while its process is stopped"};
}

Assessment fence_step(const StepContext& step, const MemberConfig& peer) {
    const std::string& node = peer.name;
    const NameSet devices = runnable_devices(step.host, peer.id);
    if (devices.empty()) return {Grade::untested, "it has no fence device that this node may run"};
    const wire::Exit tested = step.console.run_inquest({"fence", "test", node});
    const auto status = api::ask<api::Status>(step.command.run);
    if (!status) throw DrillStopped{clean(status.error().error.what)};
    for (const api::ContradictedDevice& one : status->contradicted) {
        if (one.node == node) return {Grade::failed, one.what + "; " + one.remedy};
    }
    if (tested != wire::Exit::healthy)
        return {Grade::failed, "`inquest fence test " + node + "` has failed"};
    for (const api::Check& one : false_power_offs(*status, step.host.cluster.devices)) {
        if (one.subject == node) return {Grade::failed, one.what + "; " + one.remedy};
    }
    Assessment reachable{
        Grade::partial,
        name_list(devices) + " answered, which does not show which machine would lose power"};
    step.checkpoint(reachable, "");
    const std::string why_not = ask_consent(
        step, node,
        fmt::format("Only a real power-off proves the fencing of {0}. It stops {0} without a "
                    "shutdown, or another machine if a device's address is wrong.",
                    node),
        [&](const Sample& sample) { return objection_to_power_off(sample, node); });
    if (!why_not.empty()) {
        reachable.detail += "; no power-off (" + why_not + ")";
        return reachable;
    }
    Assessment result = power_cycle(step, node);
    if (devices.size() > 1) result.detail += "; any other device is only known to answer";
    return result;
}

Assessment watchdog_step(const StepContext& step) {
    if (!step.host.watchdog) return {Grade::untested, "node.toml names no watchdog"};
    Assessment recorded = recorded_reset(step.command);
    if (recorded.grade == Grade::proven) return recorded;
    const std::string self = step.monitor.latest().self;
    const std::string next = "`inquest drill --only watchdog` shows the result after the boot";
    const std::string why_not = ask_consent(
        step, self,
        "The watchdog will reset this machine without a shutdown. The report is saved; " + next +
            ".",
        [&](const Sample& sample) {
            return objection_to_reset(sample, watchdog_test_obstacle(step.command, self));
        });
    if (!why_not.empty()) {
        recorded.detail += "; " + why_not;
        return recorded;
    }
    const std::string restart = "If " + self + " was not reset, run `systemctl start inquestd`.";
    step.checkpoint({Grade::untested, "started; " + next}, restart);
    step.console.run_inquest({"watchdog", "test", "--yes"});
    step.checkpoint(recorded_reset(step.command), restart);
    throw DrillStopped{"`inquest watchdog test` has not reset this machine"};
}

}  // namespace inquest::cli::drill
