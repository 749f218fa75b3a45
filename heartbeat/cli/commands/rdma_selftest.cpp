#include "heartbeat/cli/commands/rdma_selftest.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bytes/digest.hpp"
#include "rdma/selftest.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>

namespace inquest::cli {
namespace {

/// Beats and the bus have the ports below it.
constexpr std::uint16_t ports_above_beats = 9;

/// Both ends, on the first path of kind rdma that both nodes are on.
struct Ends {
    std::string path;
    rdma::CardOptions here;
    rdma::CardPeer there;
};

std::optional<Ends> ends_of(const config::HostConfig& config, const std::string& node) {
    const auto& members = config.cluster.members;
    const auto peer = std::find_if(members.begin(), members.end(),
                                   [&](const MemberConfig& each) { return each.name == node; });
    if (peer == members.end() || peer->id == config.self) return std::nullopt;
    for (std::size_t i = 0; i < config.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        const config::Endpoint* const here = config.endpoint(config.self, path);
        const config::Endpoint* const there = config.endpoint(peer->id, path);
        const bool is_rdma = config.cluster.paths[i].kind == PathKind::rdma;
        if (!is_rdma || here == nullptr || there == nullptr) continue;
        const auto port = static_cast<std::uint16_t>(config.ports[i] + ports_above_beats);
        const auto at = paths::Endpoint::parse(there->address.text, port);
        if (!at) continue;
        return Ends{config.cluster.paths[i].name,
                    {wire::cluster_tag(config.cluster.name), config.self, here->address.text, port},
                    {peer->id, *at}};
    }
    return std::nullopt;
}

Json times(const rdma::SelftestTimes& times) {
    const auto us = [](Duration length) {
        return std::chrono::duration<double, std::micro>(length).count();
    };
    return {{"asked", times.asked},
            {"came", times.came},
            {"p50_us", us(times.p50)},
            {"p99_us", us(times.p99)}};
}

std::string row(const char* what, const rdma::SelftestTimes& times) {
    char text[160];
    std::snprintf(
        text, sizeof text, "  %-30s %8.1f us, one in a hundred %.1f us (%zu of %zu came)\n", what,
        std::chrono::duration<double, std::micro>(times.p50).count(),
        std::chrono::duration<double, std::micro>(times.p99).count(), times.came, times.asked);
    return text;
}

std::string report_text(const Screen& screen, const Ends& ends, const std::string& node,
                        const rdma::SelftestReport& report) {
    std::string text = ends.path + ", " + report.device + ", to " + node + ":\n" +
                       row("a datagram there and back", report.round_trips) +
                       row("a read of its memory", report.reads);
    const std::string while_stopped = "its memory was read " +
                                      std::to_string(report.stopped_reads) +
                                      " times while its process stood still";
    text += report.stopped_reads > 0
                ? paint(screen, Tone::good, "  good: ") + while_stopped +
                      ": a hung node can be distinguished from one that is off\n"
                : paint(screen, Tone::bad, "  bad: ") + while_stopped +
                      ": these cards do not answer for a node that hangs\n";
    text += report.closed_after
                ? paint(screen, Tone::good, "  good: ") + "its card reported it " +
                      format_duration(*report.closed_after) + " after the process was killed\n"
                : paint(screen, Tone::warning, "  note: ") +
                      "the card reported nothing when the process was killed; Inquest does not "
                      "depend on it\n";
    return text;
}

}  // namespace

wire::Exit run_rdma_selftest(const Command& command) {
    const auto config = config::read_folder(command.etc);
    if (!config)
        return refused("no selftest", "the configuration cannot be read",
                       "run `inquest config check`");
    const auto ends = ends_of(*config, command.node);
    if (!ends)
        return refused(
            "no selftest", "no path of kind \"rdma\" goes to a node \"" + command.node + "\"",
            "see `inquest paths`; docs/reference/paths.md has an example", wire::Exit::usage);
    const auto progress = [&](const std::string& what) { say(what + "\n"); };
    if (command.answering) {
        const auto done = rdma::answer_selftest(ends->here, ends->there, progress);
        return done ? wire::Exit::healthy
                    : refused("no selftest", done.error(), "see `inquest paths`");
    }
    const auto report = rdma::ask_selftest(ends->here, ends->there, progress);
    if (!report)
        return refused("no selftest", report.error(),
                       "run `inquest rdma selftest --answer` with this node's name there first");
    if (command.json) {
        Json json{{"path", ends->path},
                  {"device", report->device},
                  {"round_trips", times(report->round_trips)},
                  {"reads", times(report->reads)},
                  {"stopped_reads", report->stopped_reads},
                  {"closed_after_us", nullptr}};
        if (report->closed_after)
            json["closed_after_us"] =
                std::chrono::duration<double, std::micro>(*report->closed_after).count();
        print(line(json) + "\n");
    } else {
        print(report_text(screen_here(), *ends, command.node, *report));
    }
    return report->stopped_reads > 0 ? wire::Exit::healthy : wire::Exit::failed;
}

}  // namespace inquest::cli
