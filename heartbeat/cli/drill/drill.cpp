#include "heartbeat/cli/drill/drill.hpp"

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/files/whole_file.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/drill/steps.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <optional>
#include <system_error>
#include <vector>

namespace inquest::cli::drill {
namespace {

struct AgendaItem {
    TestRecord record;
    std::function<Assessment(const StepContext&)> perform;
};
using Agenda = std::vector<AgendaItem>;

/// Each fault is planned again at its turn, because a bond may have changed its active leg.
void add_faults(Agenda& agenda, const Sample& first) {
    for (const std::string& port : first.ports)
        agenda.push_back(
            {{"cables", plan_cable(first, port).subject}, [port](const StepContext& step) {
                 return fault_step(step, plan_cable(step.monitor.latest(), port));
             }});
    for (const PathWiring& path : first.paths) {
        if (!path.is_opaque && path.kind != PathKind::disk) continue;
        agenda.push_back(
            {{"cables", "the cabling of " + path.name}, [](const StepContext&) {
                 return Assessment{Grade::untested, "this node cannot see all cables of this path"};
             }});
    }
    for (const std::string& fate : switch_names(first))
        agenda.push_back(
            {{"switches", plan_switch(first, fate).subject}, [fate](const StepContext& step) {
                 return fault_step(step, plan_switch(step.monitor.latest(), fate));
             }});
}

void add_devices(Agenda& agenda, const Sample& first, const ClusterConfig& cluster) {
    for (const std::string& peer : first.peers) {
        // The self-test uses the first RDMA path that both nodes are on.
        const auto path = std::ranges::find_if(first.paths, [&](const PathWiring& one) {
            return one.kind == PathKind::rdma && first.flows.contains({one.name, first.self, peer});
        });
        if (path == first.paths.end()) continue;
        agenda.push_back({{"rdma", "RDMA to " + peer + " on " + path->name},
                          [peer](const StepContext& step) { return rdma_step(step, peer); }});
    }
    for (const MemberConfig& peer : cluster.members) {
        if (!first.peers.contains(peer.name) || peer.role == Role::witness) continue;
        agenda.push_back({{"fence", "the fencing of " + peer.name},
                          [&peer](const StepContext& step) { return fence_step(step, peer); }});
    }
    agenda.push_back({{"watchdog", "the watchdog of " + first.self}, watchdog_step});
}

Agenda agenda_for(const Command& command, const Sample& first, const ClusterConfig& cluster) {
    Agenda agenda;
    add_faults(agenda, first);
    add_devices(agenda, first, cluster);
    std::erase_if(agenda, [&](const AgendaItem& item) {
        return !command.parts.empty() && std::ranges::count(command.parts, item.record.part) == 0;
    });
    return agenda;
}

std::string report_file(const Command& command, const DrillReport& report) {
    if (!command.life.file.empty()) return command.life.file;
    std::string stamp = report.time;
    std::erase_if(stamp, [](char letter) { return letter == '-' || letter == ':'; });
    return "inquest-drill-" + report.node + "-" + stamp + ".txt";
}

std::optional<Error> save_report(const std::string& file, const DrillReport& report) {
    const auto written = files::write_whole(std::filesystem::absolute(file), drill_text(report),
                                            files::Readers::everybody);
    if (written) return std::nullopt;
    return Error{clean(file) + " cannot be written (" + written.error().message() + ")"};
}

void note_modes(DrillReport& report, const Sample& sample) {
    report.is_disarmed = !sample.armed;
    report.is_in_maintenance = sample.maintenance;
}

void work_through(StepContext step, DrillReport& report, const std::string& file) {
    step.monitor.require_health();
    const Agenda agenda = agenda_for(step.command, step.monitor.latest(), step.host.cluster);
    for (const AgendaItem& item : agenda) report.tests.push_back(item.record);
    if (agenda.empty()) step.console.write("\nThis node has nothing of that kind to test.\n");
    for (std::size_t i = 0; i < agenda.size(); ++i) {
        step.checkpoint = [&, i](const Assessment& so_far, const std::string& to_restore) {
            report.tests[i].assessment = so_far;
            report.to_restore = to_restore;
            note_modes(report, step.monitor.latest());
            if (const auto error = save_report(file, report)) throw DrillStopped{error->message};
        };
        step.monitor.require_health();
        step.console.write(
            fmt::format("\nTest {} of {}: {}\n", i + 1, agenda.size(), agenda[i].record.subject));
        const Assessment result = agenda[i].perform(step);
        step.checkpoint(result, "");
        step.console.write(assessment_text(result));
    }
}

}  // namespace

wire::Exit run_drill(const Command& command) {
    constexpr const char* what = "the drill cannot start";
    const Or<Sample> first = take_sample(command);
    if (!first) return refused(first.error());
    if (first->peers.empty())
        return refused(what, "this node is the only member", "let the other nodes join first");
    const auto host = config::read_folder(command.etc);
    if (!host)
        return refused(what, "the configuration cannot be read", "see `inquest config check`");
    DrillReport report{first->cluster, first->self, wall_phrase(wall_now())};
    const std::string file = report_file(command, report);
    std::error_code ignored;
    if (std::filesystem::exists(file, ignored))
        return refused(what, file + " exists", "name another file");
    if (const auto error = save_report(file, report))
        return refused(what, error->message, "name another file");

    const Console console(command);
    ClusterMonitor monitor(command, *first, host->cluster.timing.path_limit);
    console.write_paragraph(
        "The drill checks that Inquest survives each fault before it asks for it. It does not know "
        "what else needs a cable or a switch: storage, corosync, VMs or this login.");
    warn_of_findings(command);
    console.write("Report: " + clean(file) + "\n");
    try {
        work_through({command, *host, console, monitor}, report, file);
    } catch (const DrillStopped& stopped) {
        report.stopped = stopped.why;
        console.write("\n");
    }
    note_modes(report, monitor.latest());
    const auto error = save_report(file, report);
    console.write("\n" + conclusion_text(report));
    if (command.json) print(line(drill_json(report)) + "\n");
    if (error) return refused("the report is incomplete", error->message, "keep this output");
    console.write("Wrote " + clean(file) + ".\n");
    return drill_exit(report);
}

}  // namespace inquest::cli::drill
