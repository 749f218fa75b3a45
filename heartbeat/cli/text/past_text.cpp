#include "heartbeat/cli/text/past_text.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <chrono>
#include <cmath>
#include <cstdio>

namespace inquest::cli {
namespace {

using incidents::Past;
using incidents::Silence;

/// "99.998 %", never rounded up to a hundred.
std::string percent(double share) {
    char text[16];
    std::snprintf(text, sizeof text, "%.3f %%", std::floor(share * 100'000) / 1000);
    return text;
}

std::string count(std::size_t number, const char* one, const char* many) {
    return std::to_string(number) + " " + (number == 1 ? one : many);
}

/// How far a silence was from a failover.
std::string distance(const Silence& silence, const Past& past, std::optional<Duration> limit) {
    const Duration length = silence.length(past.end);
    if (silence.was_fenced) return "it was fenced";
    if (silence.was_off) return "it was off, and the cluster had no quorum";
    if (!limit || (past.away_since && !silence.end)) return "";
    return length < *limit ? format_duration(*limit - length) + " short of a failover"
                           : "long enough for a failover";
}

std::string failovers_text(const Screen& screen, const Past& past) {
    if (past.failovers.empty())
        return past.is_armed ? ""
                             : "The cluster is not armed. This node saw no failover withheld for "
                               "that reason.\n\n";
    std::string text = paint(screen, Tone::warning,
                             "An armed cluster would have failed over: " +
                                 count(past.failovers.size(), "time.", "times.")) +
                       "\n";
    for (const incidents::Event& event : past.failovers)
        text += paragraph("  " + wall_phrase(event.time) + "  ",
                          clean(event.peer + ": " + event.reason), screen.width);
    return text + "  Check whether each node had really failed: see `inquest incident list`.\n\n";
}

std::string closest_text(const Screen& screen, const Past& past, std::optional<Duration> limit) {
    if (past.closest.empty()) return "No outage of a node is recorded.\n";
    Column when{"  from", {}}, who{"node", {}}, length{"out for", {}}, far{"", {}};
    for (const Silence& silence : past.closest) {
        when.cells.push_back("  " + wall_phrase(silence.begin));
        who.cells.push_back(clean(silence.peer));
        length.cells.push_back(format_duration(silence.length(past.end)) +
                               (silence.end ? "" : " so far"));
        far.cells.push_back(distance(silence, past, limit));
    }
    return "The longest outages of nodes:\n" + table(screen, {when, who, length, far});
}

std::string paths_text(const Screen& screen, const Past& past) {
    Column peers{"  node", {}}, paths{"path", {}}, silences{"silences", {}}, total{"in all", {}},
        longest{"longest", {}};
    for (const incidents::Availability& one : past.paths) {
        if (one.silences == 0) continue;
        peers.cells.push_back("  " + clean(one.peer));
        paths.cells.push_back(clean(one.path));
        silences.cells.push_back(std::to_string(one.silences));
        total.cells.push_back(format_duration(one.silent));
        longest.cells.push_back(format_duration(one.longest));
    }
    if (peers.cells.empty())
        return "This node saw no path fall silent while its own link was up.\n";
    return "Paths that fell silent while this node's link was up, until it heard them again:\n" +
           table(screen, {peers, paths, silences, total, longest});
}

std::string gaps_text(const Screen& screen, const Past& past) {
    std::string text;
    if (!past.without_device.empty())
        text = paint(screen, Tone::warning,
                     "No fence device is configured for " + clean(listing(past.without_device))) +
               ".\n";
    if (text.empty() && past.gaps.empty()) return "This node saw no fence device fail.\n";
    for (const incidents::Unfenceable& gap : past.gaps)
        text += paint(screen, Tone::bad,
                      clean(gap.node) + " could not be switched off for " +
                          format_duration(gap.length) + " (" + count(gap.times, "time", "times") +
                          ")") +
                ": its VMs would have waited.\n";
    return text;
}

std::string availability_text(const Screen& screen, const Past& past) {
    if (past.vms.empty()) return "";
    const bool is_whole = past.unmeasured.empty() && !past.away_since;
    Column names{"  vm", {}}, shares{"available", {}}, down{"down", {}}, causes{"causes", {}};
    for (const incidents::VmAvailability& one : past.vms) {
        std::vector<std::string> losses;
        for (const auto& [cause, loss] : one.causes)
            losses.push_back(std::string(incidents::cause_phrase(cause)) + " (" +
                             count(loss.times, "time", "times") + ", " +
                             format_duration(loss.length) + ")");
        names.cells.push_back("  " + clean(one.vm));
        if (one.wanted == Duration::zero())
            shares.cells.emplace_back("stopped");
        else if (is_whole)
            shares.cells.push_back(percent(one.share));
        else
            shares.cells.push_back(losses.empty() ? "unknown" : "at most " + percent(one.share));
        if (losses.empty())
            down.cells.emplace_back(is_whole || one.wanted == Duration::zero() ? "-" : "unknown");
        else
            down.cells.push_back((is_whole ? "" : "at least ") + format_duration(one.down));
        causes.cells.push_back(join(losses, "; "));
    }
    std::string text =
        "VMs, while they were to run:\n" + table(screen, {names, shares, down, causes});
    if (past.shared_since && *past.shared_since < past.begin)
        text += "  These figures count from " + wall_phrase(*past.shared_since) + ".\n";
    if (!past.unmeasured.empty())
        text += paragraph(
            "  ",
            "The cluster was off or without quorum " +
                count(past.unmeasured.size(), "time", "times") + ", last until " +
                wall_phrase(past.unmeasured.back()) +
                ". Downtime that began meanwhile is not known; --since chooses a later period.",
            screen.width);
    std::vector<Wall> missed = past.rejoined;
    std::erase_if(missed,
                  [&](Wall time) { return past.shared_since && time > *past.shared_since; });
    if (!missed.empty())
        text += paragraph("  ",
                          "This node was away " + count(missed.size(), "time", "times") +
                              ", last until " + wall_phrase(missed.back()) +
                              ". Only the other nodes know the downtime meanwhile.",
                          screen.width);
    return text + "\n";
}

}  // namespace

std::string away_text(const Screen& screen, std::optional<Wall> since) {
    if (!since) return "";
    return paragraph("",
                     "This node has been off or without a quorum since " + wall_phrase(*since) +
                         ". It learns what has happened meanwhile when it has one again.",
                     screen.width);
}

std::string missed_text(const Screen& screen) {
    return paragraph(
               "",
               "This node was off or without a quorum meanwhile, and lists only its own events. "
               "Whatever the others agreed without it is dated when it learnt of it.",
               screen.width) +
           "\n";
}

std::string incident_head(const Screen& screen, const incidents::Incident& incident,
                          const api::Vms& guarded, Wall now) {
    const std::string head = id_of(incident) + "  " + clean(headline(incident)) + "\n\n";
    if (incident.downtimes.empty()) return head;
    Column names{"vm", {}}, since{"down from", {}}, length{"for", {}}, node{"then on", {}},
        cause{"cause", {}};
    for (const incidents::Downtime& one : incident.downtimes) {
        names.cells.push_back(vm_label(guarded, clean(one.vm)));
        since.cells.push_back(wall_phrase(one.begin));
        length.cells.push_back((one.is_exact ? "" : "up to ") + format_duration(one.length(now)) +
                               (one.end ? "" : " so far"));
        node.cells.push_back(one.new_node.empty() ? "-" : clean(one.new_node));
        cause.cells.emplace_back(incidents::cause_phrase(one.cause));
    }
    return head + table(screen, {names, since, length, node, cause}) + "\n";
}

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
           format_duration(past.end - past.begin) + ": " +
           count(past.incidents.size(), "incident.", "incidents.") + "\n" +
           away_text(screen, past.away_since) + "\n" + availability_text(screen, past) +
           closest_text(screen, past, limit) + "\nThe rest is only what this node saw itself.\n\n" +
           failovers_text(screen, past) + paths_text(screen, past) + "\n" + gaps_text(screen, past);
}

std::string report_json(const Past& past, std::optional<Duration> limit) {
    const auto ms = [](Duration length) {
        return std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
    };
    Json json{{"begin", wall_text(past.begin)},
              {"end", wall_text(past.end)},
              {"incidents", past.incidents.size()},
              {"condemn_after_ms", limit ? Json(ms(*limit)) : Json(nullptr)},
              {"would_have_failed_over", Json::array()},
              {"closest", Json::array()},
              {"paths", Json::array()},
              {"unfenceable", Json::array()},
              {"vms", Json::array()},
              {"rejoined", Json::array()},
              {"unmeasured", Json::array()}};
    for (const Wall time : past.unmeasured) json["unmeasured"].push_back(wall_text(time));
    for (const Wall time : past.rejoined) json["rejoined"].push_back(wall_text(time));
    for (const incidents::VmAvailability& one : past.vms) {
        Json causes = Json::array();
        for (const auto& [cause, loss] : one.causes)
            causes.push_back({{"cause", cause},
                              {"planned", incidents::is_planned(cause)},
                              {"times", loss.times},
                              {"down_ms", ms(loss.length)}});
        json["vms"].push_back({{"name", one.vm},
                               {"availability", one.share},
                               {"wanted_ms", ms(one.wanted)},
                               {"down_ms", ms(one.down)},
                               {"causes", causes}});
    }
    for (const incidents::Event& event : past.failovers)
        json["would_have_failed_over"].push_back(
            {{"time", wall_text(event.time)}, {"node", event.peer}, {"reason", event.reason}});
    for (const Silence& silence : past.closest)
        json["closest"].push_back({{"time", wall_text(silence.begin)},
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
