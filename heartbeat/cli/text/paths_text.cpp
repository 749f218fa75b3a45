#include "heartbeat/cli/text/paths_text.hpp"

#include "heartbeat/cli/text/history_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <cstddef>
#include <cstdio>

namespace inquest::cli {
namespace {

/// One table with all columns needs this width, which pipes have.
constexpr std::size_t one_table_width_min = 120;

std::string loss_percent(const Json& peer) {
    const auto loss = fraction_of(peer, "loss");
    if (!loss || *loss < 0 || *loss > 1) return "-";
    char text[16];
    std::snprintf(text, sizeof text, "%.1f %%", *loss * 100);
    return text;
}

std::string milliseconds(std::int64_t us) {
    char text[32];
    std::snprintf(text, sizeof text, "%.2f ms", static_cast<double>(us) / 1000);
    return text;
}

/// "0.18/0.31 ms": the middle, and what one in a hundred exceeds.
std::string times(const Json& quality, const char* p50, const char* p99) {
    const auto middle = number_of(quality, p50);
    const auto high = number_of(quality, p99);
    if (!middle || !high || *middle < 0 || *high < 0) return "-";
    char text[48];
    std::snprintf(text, sizeof text, "%.2f/%.2f ms", static_cast<double>(*middle) / 1000,
                  static_cast<double>(*high) / 1000);
    return text;
}

/// "0/12 %": of every 64 beats that were due.
std::string losses(const Json& quality) {
    const auto middle = fraction_of(quality, "loss_p50");
    const auto high = fraction_of(quality, "loss_p99");
    if (!middle || !high || *middle < 0 || *middle > 1 || *high < 0 || *high > 1) return "-";
    char text[32];
    std::snprintf(text, sizeof text, "%.0f/%.0f %%", *middle * 100, *high * 100);
    return text;
}

/// Whether the bus gets through, how long it takes there and back, what fits one datagram.
std::string bus(const Screen& screen, const Json& peer) {
    const Json& link = object_of(peer, "bus");
    if (link.empty()) return "-";
    if (!flag_of(link, "up")) return paint(screen, Tone::bad, "down");
    std::string text = paint(screen, Tone::good, "up");
    if (const auto us = number_of(link, "latency_us"); us && *us > 0)
        text += " " + milliseconds(*us);
    if (const auto bytes = number_of(link, "mtu"); bytes && *bytes > 0)
        text += " " + std::to_string(*bytes) + " B";
    return text;
}

std::string age(const Json& peer) {
    const auto length = age_of(peer, "age_ms");
    return length ? format_duration(*length) : "never";
}

std::string title(const Screen& screen, const Json& path) {
    std::string text = paint(screen, Tone::strong, text_of(path, "name")) + "  " +
                       text_of(path, "kind") + " over " + text_of(path, "fate");
    if (flag_of(path, "off")) return text + ", " + paint(screen, Tone::faint, "off") + "\n";
    const Json& local = object_of(path, "local");
    if (local.empty()) return text + ", this node is not on it\n";
    const std::string interface = text_of(local, "interface");
    const bool is_disk = text_of(path, "kind") == "disk";
    text += ", here " + text_of(local, "address") +
            (is_disk ? "" : " port " + text_of(local, "port")) +
            (flag_of(local, "routed") ? ", routed"
             : interface.empty()      ? ""
                                      : " on " + interface);
    if (flag_of(local, "good")) return text + "\n";
    const std::string reason = text_of(local, "reason");
    const std::string fault =
        paint(screen, Tone::bad, "BROKEN HERE") + (reason.empty() ? "" : ": " + reason);
    return screen.width < one_table_width_min ? text + "\n" + paragraph("  ", fault, screen.width)
                                              : text + ", " + fault + "\n";
}

/// "  bond0 (active-backup): eth0 in use, eth1 BROKEN for 3m: no carrier"; nothing without a bond.
std::string legs(const Screen& screen, const Json& path) {
    const Json& bond = object_of(object_of(path, "local"), "bond");
    if (bond.empty()) return "";
    std::string text;
    for (const Json& leg : list_of(bond, "legs")) {
        text += (text.empty() ? "" : ", ") + text_of(leg, "name") + " ";
        if (flag_of(leg, "good"))
            text += flag_of(leg, "in_use") ? "in use" : "ready";
        else
            text += paint(screen, Tone::bad, "BROKEN") + " for " + age(leg) + ": " +
                    text_of(leg, "reason");
    }
    return "  " + text_of(bond, "name") + " (" + text_of(bond, "mode") +
           "): " + (text.empty() ? "no leg" : text) + "\n";
}

/// "  mlx5_0 port 1 (InfiniBand): ACTIVE, 100 Gb/sec, partition 0xffff; link_downed 2"; nothing
/// without a card for RDMA.
std::string hca(const Screen& screen, const Json& path) {
    const Json& port = object_of(object_of(path, "local"), "hca");
    if (port.empty()) return "";
    std::string text =
        "  " + text_of(port, "device") + " port " + text_of(port, "port") + " (" +
        text_of(port, "layer") + "): " +
        paint(screen, flag_of(port, "up") ? Tone::good : Tone::bad, text_of(port, "state")) + ", " +
        text_of(port, "rate");
    for (const Json& partition : list_of(port, "partitions"))
        if (partition.is_string()) text += ", partition " + partition.get<std::string>();
    const Json& faults = object_of(port, "faults");
    std::string counted;
    for (const auto& [what, times] : faults.items()) {
        if (number_of(faults, what.c_str()).value_or(0) > 0)
            counted += (counted.empty() ? "; " : ", ") + what + " " + times.dump();
    }
    return text + (counted.empty() ? "; no faults counted" : counted) + "\n";
}

/// Why a peer is not heard, with what the kernel knows of the way to it.
std::string reason(const Json& peer) {
    const std::string told = text_of(peer, "reason");
    const std::string state = text_of(peer, "state");
    if (state != "silent" && state != "late") return told;
    const Json& way = object_of(peer, "way");
    if (std::string fault = text_of(way, "fault"); !fault.empty()) return fault;
    const std::string answered = text_of(way, "answered");
    const std::string hint = answered == "none"    ? "no host answers for its address there"
                             : answered == "given" ? "its kernel answers for its address there"
                                                   : "";
    return told + (told.empty() || hint.empty() ? "" : "; ") + hint;
}

/// "p50/p99": over the last minutes, the loss of what came from the peer, the others there and
/// back.
std::string peers(const Screen& screen, const Json& path) {
    Column names{"  peer", {}}, addresses{"address", {}}, states{"state", {}},
        ages{"last beat", {}}, trips{"rtt p50/p99", {}}, jitters{"jitter", {}},
        now_lost{"loss", {}}, lost{"p50/p99", {}}, flaps{"flaps", {}}, buses{"bus", {}},
        reasons{"reason", {}};
    const Json& local = object_of(path, "local");
    const std::string local_fault = flag_of(local, "good") ? "" : text_of(local, "reason");
    for (const Json& peer : list_of(path, "peers")) {
        const std::string state = text_of(peer, "state");
        const Json& quality = object_of(peer, "quality");
        names.cells.push_back("  " + text_of(peer, "name"));
        addresses.cells.push_back(text_of(peer, "address"));
        states.cells.push_back(paint(screen, tone_of(state), state));
        ages.cells.push_back(age(peer));
        trips.cells.push_back(times(quality, "rtt_p50_us", "rtt_p99_us"));
        jitters.cells.push_back(times(quality, "jitter_p50_us", "jitter_p99_us"));
        now_lost.cells.push_back(loss_percent(peer));
        lost.cells.push_back(losses(quality));
        flaps.cells.push_back(text_of(peer, "flaps"));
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

std::string path_warnings_text(const Screen& screen, const Json& reply) {
    std::string text;
    for (const Json& warning : list_of(reply, "warnings")) {
        text += paragraph(paint(screen, Tone::warning, "Warning:") + " ",
                          text_of(warning, "what") + "; " + text_of(warning, "remedy") + ".",
                          screen.width);
    }
    return text;
}

}  // namespace

std::string paths_text(const Screen& screen, const Json& reply) {
    std::string text;
    for (const Json& path : list_of(reply, "paths")) {
        text += (text.empty() ? "" : "\n") + title(screen, path) + legs(screen, path) +
                hca(screen, path) + peers(screen, path);
    }
    if (text.empty()) return "There is no path.\n";
    const std::string history = path_warnings_text(screen, reply) + flapping_text(screen, reply) +
                                lost_together_text(screen, reply);
    return text + (history.empty() ? "" : "\n" + history);
}

}  // namespace inquest::cli
