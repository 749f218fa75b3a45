#include "heartbeat/cli/text/past_text.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <chrono>
#include <cstdint>
#include <cstdio>

namespace inquest::cli {
namespace {

using incidents::Past;
using incidents::Silence;
using reboot_reason::Wall;
using reboot_reason::wall_phrase;

/// "99.98 %", never rounded up to a hundred.
std::string percent(double share) {
    const double hundredths =
        share >= 1 ? 10000 : static_cast<double>(static_cast<std::int64_t>(share * 10000));
    char text[16];
    std::snprintf(text, sizeof text, "%.2f %%", hundredths / 100);
    return text;
}

std::string count(std::size_t number, const char* one, const char* many) {
    return std::to_string(number) + " " + (number == 1 ? one : many);
}

/// How far a silence was from a failover.
std::string distance(const Silence& silence, const Past& past, std::optional<Duration> limit) {
    const Duration length = silence.length(past.end);
    if (!limit) return "";
    return length < *limit ? format_duration(*limit - length) + " short of a failover"
                           : "long enough for a failover";
}

std::string failovers_text(const Screen& screen, const Past& past) {
    if (past.failovers.empty())
        return paint(screen, Tone::good,
                     "While disarmed, the cluster never would have failed over.") +
               "\n";
    std::string text = paint(screen, Tone::warning,
                             "An armed cluster would have failed over: " +
                                 count(past.failovers.size(), "time.", "times.")) +
                       "\n";
    for (const incidents::Event& event : past.failovers)
        text += paragraph("  " + wall_phrase(event.time) + "  ",
                          clean(event.peer + ": " + event.reason), screen.width);
    return text + "  Check whether each node had really failed: see `inquest incident list`.\n";
}

std::string closest_text(const Screen& screen, const Past& past, std::optional<Duration> limit) {
    if (past.closest.empty()) return "No node was ever silent on all paths at once.\n";
    Column when{"when", {}}, who{"node", {}}, length{"silent for", {}}, far{"", {}};
    for (const Silence& silence : past.closest) {
        when.cells.push_back("  " + wall_phrase(silence.begin));
        who.cells.push_back(clean(silence.peer));
        length.cells.push_back(format_duration(silence.length(past.end)));
        far.cells.push_back(distance(silence, past, limit));
    }
    when.title = "  when";
    return "The longest silences on all paths at once:\n" + table(screen, {when, who, length, far});
}

std::string paths_text(const Screen& screen, const Past& past) {
    Column peers{"  node", {}}, paths{"path", {}}, shares{"heard", {}}, silences{"silences", {}},
        longest{"longest", {}};
    for (const incidents::Availability& one : past.paths) {
        peers.cells.push_back("  " + clean(one.peer));
        paths.cells.push_back(clean(one.path));
        shares.cells.push_back(
            paint(screen, one.share < 0.999 ? Tone::warning : Tone::good, percent(one.share)));
        silences.cells.push_back(std::to_string(one.silences));
        longest.cells.push_back(one.silences == 0 ? "-" : format_duration(one.longest));
    }
    if (past.paths.empty()) return "No path has changed its state in this time.\n";
    return "Paths that changed state:\n" + table(screen, {peers, paths, shares, silences, longest});
}

std::string gaps_text(const Screen& screen, const Past& past) {
    if (past.gaps.empty()) return "Every node had a working fence device.\n";
    std::string text;
    for (const incidents::Unfenceable& gap : past.gaps)
        text += paint(screen, Tone::bad,
                      clean(gap.node) + " could not be switched off for " +
                          format_duration(gap.length) + " (" + count(gap.times, "time", "times") +
                          ")") +
                ": its VMs would have waited.\n";
    return text;
}

}  // namespace

std::string incidents_text(const Screen& screen,
                           const std::vector<incidents::Incident>& incidents) {
    if (incidents.empty()) return "No incidents are recorded.\n";
    Column names{"incident", {}}, worst{"worst", {}}, events{"events", {}}, what{"what", {}};
    for (const incidents::Incident& one : incidents) {
        names.cells.push_back(id_of(one));
        worst.cells.push_back(paint(screen, tone_of(one.worst), clean(one.worst)));
        events.cells.push_back(std::to_string(one.events));
        what.cells.push_back(clean(headline(one)));
    }
    return table(screen, {names, worst, events, what});
}

std::string report_text(const Screen& screen, const Past& past, std::optional<Duration> limit) {
    return "From " + wall_phrase(past.begin) + " to " + wall_phrase(past.end) + ", " +
           format_duration(past.end - past.begin) +
           ", as this node saw it: " + count(past.incidents.size(), "incident.", "incidents.") +
           "\n\n" + failovers_text(screen, past) + "\n" + closest_text(screen, past, limit) + "\n" +
           paths_text(screen, past) + "\n" + gaps_text(screen, past);
}

std::string report_json(const Past& past, std::optional<Duration> limit) {
    const auto ms = [](Duration length) {
        return std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
    };
    Json json{{"begin", reboot_reason::wall_text(past.begin)},
              {"end", reboot_reason::wall_text(past.end)},
              {"incidents", past.incidents.size()},
              {"condemn_after_ms", limit ? Json(ms(*limit)) : Json(nullptr)},
              {"would_have_failed_over", Json::array()},
              {"closest", Json::array()},
              {"paths", Json::array()},
              {"unfenceable", Json::array()}};
    for (const incidents::Event& event : past.failovers)
        json["would_have_failed_over"].push_back({{"time", reboot_reason::wall_text(event.time)},
                                                  {"node", event.peer},
                                                  {"reason", event.reason}});
    for (const Silence& silence : past.closest)
        json["closest"].push_back({{"time", reboot_reason::wall_text(silence.begin)},
                                   {"node", silence.peer},
                                   {"silence_ms", ms(silence.length(past.end))}});
    for (const incidents::Availability& one : past.paths)
        json["paths"].push_back({{"node", one.peer},
                                 {"path", one.path},
                                 {"heard", one.share},
                                 {"silences", one.silences},
                                 {"longest_ms", ms(one.longest)}});
    for (const incidents::Unfenceable& gap : past.gaps)
        json["unfenceable"].push_back(
            {{"node", gap.node}, {"length_ms", ms(gap.length)}, {"times", gap.times}});
    return line(json);
}

}  // namespace inquest::cli
