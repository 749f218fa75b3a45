#include "heartbeat/cli/text/paths_text.hpp"

#include "heartbeat/cli/text/history_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <map>
#include <optional>
#include <vector>

namespace inquest::cli {
namespace {

/// One table with all columns needs this width, which pipes have.
constexpr std::size_t one_table_width_min = 120;

std::string loss_percent(const api::PathPeer& peer) {
    const auto loss = peer.loss;
    if (!loss || *loss < 0 || *loss > 1) return "-";
    // A peer that nobody hears has no loss to measure.
    if (peer.state == PathState::silent && *loss == 0) return "-";
    char text[16];
    std::snprintf(text, sizeof text, "%.1f %%", *loss * 100);
    return text;
}

using Milliseconds = std::chrono::duration<double, std::milli>;

std::string milliseconds(Duration length) {
    char text[32];
    std::snprintf(text, sizeof text, "%.2f ms", Milliseconds(length).count());
    return text;
}

/// "0.18/0.31 ms": the middle, and what one in a hundred exceeds.
std::string times(std::optional<Duration> middle, std::optional<Duration> high) {
    if (!middle || !high) return "-";
    char text[48];
    std::snprintf(text, sizeof text, "%.2f/%.2f ms", Milliseconds(*middle).count(),
                  Milliseconds(*high).count());
    return text;
}

/// "0/12 %": of every 64 beats that were due.
std::string losses(const api::PathQuality& quality) {
    const auto middle = quality.loss_p50;
    const auto high = quality.loss_p99;
    if (!middle || !high || *middle < 0 || *middle > 1 || *high < 0 || *high > 1) return "-";
    char text[32];
    std::snprintf(text, sizeof text, "%.0f/%.0f %%", *middle * 100, *high * 100);
    return text;
}

/// Whether the bus gets through, how long it takes there and back, what fits one datagram.
std::string bus(const Screen& screen, const api::PathPeer& peer) {
    if (!peer.bus) return "-";
    const api::BusLink& link = *peer.bus;
    if (!link.up) return paint(screen, Tone::bad, "down");
    std::string text = paint(screen, Tone::good, "up");
    if (link.latency > Duration::zero()) text += " " + milliseconds(link.latency);
    if (link.mtu > 0) text += " " + std::to_string(link.mtu) + " B";
    return text;
}

std::string age(std::optional<Duration> length) {
    return length ? format_duration(*length) : "never";
}

std::string title(const Screen& screen, const api::Path& path) {
    std::string text =
        paint(screen, Tone::strong, path.name) + "  " + path.kind.text() + " over " + path.fate;
    if (path.off) return text + ", " + paint(screen, Tone::faint, "off") + "\n";
    const api::LocalEnd& local = path.local;
    if (local.address.empty() && local.interface.empty())
        return text + ", this node is not on it\n";
    const std::string& interface = local.interface;
    const bool is_disk = path.kind == PathKind::disk;
    text += ", here " + local.address + (is_disk ? "" : " port " + std::to_string(local.port)) +
            (local.routed        ? ", routed"
             : interface.empty() ? ""
                                 : " on " + interface);
    if (local.good) return text + "\n";
    const std::string& reason = local.reason;
    const std::string fault =
        paint(screen, Tone::bad, "BROKEN HERE") + (reason.empty() ? "" : ": " + reason);
    return screen.width < one_table_width_min ? text + "\n" + paragraph("  ", fault, screen.width)
                                              : text + ", " + fault + "\n";
}

/// "  bond0 (active-backup): eth0 in use, eth1 BROKEN for 3m: no carrier"; nothing without a bond.
std::string legs(const Screen& screen, const api::Path& path) {
    if (!path.local.bond) return "";
    const api::Bond& bond = *path.local.bond;
    std::string text;
    for (const api::BondLeg& leg : bond.legs) {
        text += (text.empty() ? "" : ", ") + leg.name + " ";
        if (leg.good)
            text += leg.in_use ? "in use" : "ready";
        else
            text += paint(screen, Tone::bad, "BROKEN") + (leg.age ? " for " + age(leg.age) : "") +
                    ": " + leg.reason;
    }
    return "  " + bond.name + " (" + bond.mode + "): " + (text.empty() ? "no leg" : text) + "\n";
}

/// "  mlx5_0 port 1 (InfiniBand): ACTIVE, 100 Gb/sec, partition 0xffff; link_downed 2"; nothing
/// without a card for RDMA.
std::string hca(const Screen& screen, const api::Path& path) {
    if (!path.local.hca) return "";
    const api::Hca& port = *path.local.hca;
    std::string text =
        "  " + port.device + " port " + std::to_string(port.port) + " (" + port.layer +
        "): " + paint(screen, port.up ? Tone::good : Tone::bad, port.state) + ", " + port.rate;
    for (const std::string& partition : port.partitions) text += ", partition " + partition;
    std::string counted;
    for (const auto& [what, number] : port.faults) {
        if (number > 0)
            counted += (counted.empty() ? "; " : ", ") + what + " " + std::to_string(number);
    }
    return text + (counted.empty() ? "; no faults counted" : counted) + "\n";
}

/// Why a peer is not heard, with what the kernel knows of the way to it.
std::string reason(const api::PathPeer& peer) {
    const std::string& told = peer.reason;
    if (peer.state != PathState::silent && peer.state != PathState::late) return told;
    const api::Route way = peer.way.value_or(api::Route{});
    if (!way.fault.empty()) return way.fault;
    const auto& answered = way.answered;
    const std::string hint =
        answered == api::NeighbourAnswer::none    ? "no host answers for its address there"
        : answered == api::NeighbourAnswer::given ? "its address is still in the neighbour table"
                                                  : "";
    return told + (told.empty() || hint.empty() ? "" : "; ") + hint;
}

/// "p50/p99": over the last minutes, the loss of what came from the peer, the others there and
/// back.
std::string peers(const Screen& screen, const api::Path& path) {
    Column names{"  peer", {}}, addresses{"address", {}}, states{"state", {}},
        ages{"last beat", {}}, trips{"rtt p50/p99", {}}, jitters{"jitter", {}},
        now_lost{"loss", {}}, lost{"p50/p99", {}}, flaps{"flaps", {}}, buses{"bus", {}},
        reasons{"reason", {}};
    const api::LocalEnd& local = path.local;
    const std::string local_fault = local.good ? "" : local.reason;
    for (const api::PathPeer& peer : path.peers) {
        const std::string state = peer.state.text();
        const api::PathQuality& quality = peer.quality;
        names.cells.push_back("  " + peer.name);
        addresses.cells.push_back(peer.address);
        states.cells.push_back(paint(screen, tone_of(state), state));
        ages.cells.push_back(age(peer.age));
        trips.cells.push_back(times(quality.rtt_p50, quality.rtt_p99));
        jitters.cells.push_back(times(quality.jitter_p50, quality.jitter_p99));
        now_lost.cells.push_back(loss_percent(peer));
        lost.cells.push_back(losses(quality));
        flaps.cells.push_back(std::to_string(peer.flaps));
        buses.cells.push_back(bus(screen, peer));
        // The title has the fault of this node's own side.
        const std::string why = reason(peer);
        reasons.cells.push_back(why == local_fault ? "" : why);
    }
    if (screen.width < one_table_width_min)
        return table(screen, {names, addresses, states, ages, now_lost, flaps, reasons}) +
               table(screen, {names, trips, jitters, {"loss p50/p99", lost.cells}, buses});
    return table(screen, {names, addresses, states, ages, trips, jitters, now_lost, lost, flaps,
                          buses, reasons});
}

std::string detours(const Screen& screen, const api::Path& path) {
    std::map<std::string, std::vector<std::string>> peers_by_line;
    for (const api::PathPeer& peer : path.peers) {
        if (!peer.detour.empty())
            peers_by_line["Detour over " + peer.detour].push_back(peer.name);
        else if (peer.is_detour_in_vain)
            peers_by_line["A detour has carried nothing"].push_back(peer.name);
    }
    std::string text;
    for (const auto& [what, names] : peers_by_line)
        text += paragraph("  ", paint(screen, Tone::warning, what) + " to " + listing(names),
                          screen.width);
    return text;
}

std::string path_warnings_text(const Screen& screen, const api::Paths& reply) {
    std::string text;
    for (const api::PathWarning& warning : reply.warnings) {
        text += paragraph(paint(screen, Tone::warning, "Warning:") + " ",
                          warning.what + "; " + warning.remedy + ".", screen.width);
    }
    return text;
}

}  // namespace

std::string paths_text(const Screen& screen, const api::Paths& reply) {
    std::string text;
    for (const api::Path& path : reply.paths) {
        text += (text.empty() ? "" : "\n") + title(screen, path) + legs(screen, path) +
                hca(screen, path) + peers(screen, path) + detours(screen, path);
    }
    if (text.empty()) return "There is no path.\n";
    const std::string history = path_warnings_text(screen, reply) + flapping_text(screen, reply) +
                                lost_together_text(screen, reply);
    return text + (history.empty() ? "" : "\n" + history);
}

}  // namespace inquest::cli
