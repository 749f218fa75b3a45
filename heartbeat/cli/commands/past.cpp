#include "heartbeat/cli/commands/past.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/text/event_text.hpp"
#include "heartbeat/cli/text/past_text.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/incidents/account.hpp"
#include "heartbeat/incidents/timeline.hpp"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

using incidents::Incident;

/// What this node has kept, as text and as it is understood: both have the same places.
struct Kept {
    std::vector<std::string> texts;
    std::vector<incidents::Event> events;
};

Or<void> read_events(const Command& command,
                     const std::function<void(incidents::Event, const std::string& text)>& take) {
    const Or<wire::Request> request = events_request(command);
    if (!request) return tl::unexpected(request.error());
    Or<Client> client = Client::connect(command.run);
    if (!client) return tl::unexpected(client.error());
    return each_event(*client, *request, [&](const std::string& text) {
        if (auto event = incidents::parse_event(text)) take(std::move(*event), text);
    });
}

enum class EventTexts : std::uint8_t { dropped, kept };

Or<Kept> kept(const Command& command, EventTexts texts = EventTexts::dropped) {
    Kept all;
    const Or<void> done =
        read_events(command, [&](incidents::Event event, const std::string& text) {
            if (texts == EventTexts::kept) all.texts.push_back(text);
            all.events.push_back(std::move(event));
        });
    if (!done) return tl::unexpected(done.error());
    return all;
}

incidents::VmHistory shared_history(const Command& command) {
    incidents::VmHistory history;
    history.merge(
        files::read_whole(command.run / incidents::vm_history_file, incidents::vm_history_bytes_max)
            .value_or(""));
    return history;
}

/// Pre: `--since` has been accepted.
Wall period_begin(const Command& command, Wall now) {
    const auto back = events_request(command).value_or(wire::Request{}).since;
    return back ? now - *back : Wall{};
}

/// When this node's absence began, if it has one in that period.
std::optional<Wall> away_since(const incidents::Account& account, const Kept& all, Wall begin,
                               Wall end) {
    if (all.events.empty()) return std::nullopt;
    const auto away = account.absence(all.events.back().observer, begin, end);
    return away ? std::optional(away->first.since) : std::nullopt;
}

/// An incident with all that was kept.
struct Found {
    Kept kept;
    Incident incident;
    bool is_partly_missed = false;
};

/// The one that was asked for; without a name the newest.
Or<Found> find(const Command& command) {
    Or<Kept> all = kept(command, EventTexts::kept);
    if (!all) return tl::unexpected(all.error());
    const Wall now = wall_now();
    const incidents::Account account(shared_history(command), now);
    const std::optional<Incident> found = incidents::find_incident(
        account.incidents(all->events, period_begin(command, now)), all->events, command.incident);
    if (!found)
        return tl::unexpected(wire::ErrorReply{
            {"no such incident",
             command.incident.empty() ? "no incidents are recorded"
                                      : "none is called \"" + command.incident + "\"",
             "see `inquest incident list`"},
            wire::Exit::usage});
    const bool is_partly_missed =
        away_since(account, *all, found->begin, found->end.value_or(now)).has_value();
    return Found{std::move(*all), *found, is_partly_missed};
}

/// An event names a Proxmox guest only by its ID, so the text adds the name that it has today.
void print_event(const Command& command, const Screen& screen, const api::Vms& guarded,
                 const std::string& text) {
    auto event = parse_reply(text);
    if (!event) return;
    const auto read = incidents::parse_event(text);
    const api::Vm* vm = read ? find_vm(guarded, fact_of(*read, "vm")) : nullptr;
    if (vm != nullptr && !vm->guest_name.empty())
        (*event)["reason"] = read->reason + " (" + vm->name + " is " + vm->guest_name + ")";
    print(command.json ? text + "\n" : event_text(screen, *event));
}

/// The event is about that node, or its text names the node, as `grep -w` would find it.
bool is_about(const incidents::Event& event, const std::string& node) {
    if (event.peer == node || fact_of(event, "node") == node || fact_of(event, "to") == node)
        return true;
    const std::string& reason = event.reason;
    for (std::size_t at = reason.find(node); at != std::string::npos;
         at = reason.find(node, at + 1)) {
        const auto is_border = [&](std::size_t place) {
            return place >= reason.size() ||
                   std::isalnum(static_cast<unsigned char>(reason[place])) == 0;
        };
        if ((at == 0 || is_border(at - 1)) && is_border(at + node.size())) return true;
    }
    return false;
}

std::vector<std::string> nodes_without_device(const config::HostConfig& host) {
    std::vector<std::string> names;
    for (const MemberConfig& member : host.cluster.members) {
        if (member.role != Role::witness && std::ranges::none_of(member.fence.levels, has_device))
            names.push_back(member.name);
    }
    return names;
}

}  // namespace

wire::Exit run_incident_list(const Command& command) {
    const Or<Kept> all = kept(command);
    if (!all) return refused(all.error());
    const Wall now = wall_now();
    const incidents::Account account(shared_history(command), now);
    const std::vector<Incident> incidents =
        account.incidents(all->events, period_begin(command, now));
    if (!command.json)
        print(incidents_text(screen_here(), incidents) +
              away_text(screen_here(), away_since(account, *all, now, now)));
    for (const Incident& one : incidents) {
        if (command.json) print(to_json(one) + "\n");
    }
    return wire::Exit::healthy;
}

wire::Exit run_incident_show(const Command& command) {
    const Or<Found> found = find(command);
    if (!found) return refused(found.error());
    const Incident& incident = found->incident;
    const Screen screen = screen_here();
    const auto guarded = ask_or_empty<api::Vms>(command);
    if (!command.json) print(incident_head(screen, incident, guarded, wall_now()));
    if (!command.json && found->is_partly_missed) print(missed_text(screen));
    for (std::size_t i = 0; i < incident.events; ++i)
        print_event(command, screen, guarded, found->kept.texts[incident.first + i]);
    return wire::Exit::healthy;
}

wire::Exit run_incident_export(const Command& command) {
    const Or<Found> found = find(command);
    if (!found) return refused(found.error());
    const config::Text cluster = config::read_texts(command.etc).cluster;
    if (!cluster)
        return refused("no export", to_string(cluster.error()), "run it on a node of the cluster");
    const Incident& incident = found->incident;
    Json file{{"inquest-incident", 1},
              {"incident", *parse_reply(to_json(incident))},
              {"cluster.toml", *cluster},
              {"timeline", incidents::timeline_of(incident, found->kept.events)},
              {"events", Json::array()}};
    for (std::size_t i = 0; i < incident.events; ++i) {
        if (auto event = parse_reply(found->kept.texts[incident.first + i]))
            file["events"].push_back(std::move(*event));
    }
    print(file.dump(1, ' ', false, Json::error_handler_t::replace) + "\n");
    say("`inquest-sim replay FILE` replays it; --set path_limit=1s tries another timing\n");
    return wire::Exit::healthy;
}

/// It prints after the last event, so that a pager holds no connection to inquestd.
wire::Exit run_history(const Command& command) {
    std::vector<std::string> texts;
    const Or<void> done =
        read_events(command, [&](const incidents::Event& event, const std::string& text) {
            if (is_about(event, command.node == "self" ? event.observer : command.node))
                texts.push_back(text);
        });
    if (!done) return refused(done.error());
    const Screen screen = screen_here();
    const auto guarded = ask_or_empty<api::Vms>(command);
    for (const std::string& text : texts) print_event(command, screen, guarded, text);
    return wire::Exit::healthy;
}

wire::Exit run_report(const Command& command) {
    const Or<wire::Request> period = events_request(command);
    if (!period) return refused(period.error());
    // A downtime may have begun before the period.
    Command whole = command;
    whole.since.clear();
    const Or<Kept> all = kept(whole);
    if (!all) return refused(all.error());
    const auto guarded = api::ask<api::Vms>(command.run);
    if (!guarded) return refused(guarded.error());
    std::map<std::string, bool> is_wanted;
    for (const api::Vm& vm : guarded->vms) is_wanted[vm.name] = vm.wanted == TargetRole::running;
    const Wall now = wall_now();
    const Wall since = period_begin(command, now);
    incidents::Past past = incidents::look_back(all->events, now, since);
    const incidents::VmHistory history = shared_history(command);
    const incidents::Account account(history, now);
    past.incidents = account.incidents(all->events, since);
    past.closest = incidents::longest_outages(past.incidents, now, since);
    past.is_armed = guarded->armed;
    past.away_since = away_since(account, *all, now, now);
    if (const auto origin = history.begin_time(now); origin && *origin <= now) {
        past.shared_since = std::max(*origin, since);
        past.unmeasured = history.gap_ends(since, now);
        past.vms = incidents::shared_availability(history, all->events, since, now);
    } else {
        past.vms = incidents::vm_availability(all->events, is_wanted, past.begin, now);
    }
    if (!command.json) {
        for (incidents::VmAvailability& one : past.vms) one.vm = vm_label(*guarded, one.vm);
    }
    std::optional<Duration> limit;
    if (const auto host = config::read_folder(command.etc)) {
        limit = host->cluster.timing.condemn_after;
        past.without_device = nodes_without_device(*host);
    }
    print(command.json ? report_json(past, limit) + "\n" : report_text(screen_here(), past, limit));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
