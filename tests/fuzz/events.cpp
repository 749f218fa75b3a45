// Stored events with the sentences in them, and the targets that are notified of them.
#include "heartbeat/incidents/account.hpp"
#include "heartbeat/incidents/history_exchange.hpp"
#include "heartbeat/incidents/past.hpp"
#include "heartbeat/incidents/timeline.hpp"
#include "heartbeat/notify/target.hpp"
#include "tests/fuzz/formats.hpp"

#include <tuple>
#include <vector>

namespace inquest::fuzz {
namespace {

/// One event a line. The wall clock may have been stepped, so their times are in any order.
void check_events(Input input) {
    std::vector<incidents::Event> events;
    for (Input line, rest = input; !rest.empty();) {
        std::tie(line, rest) = split(rest, '\n');
        if (const auto event = incidents::parse_event(line)) events.push_back(*event);
    }
    // The same bytes also serve as a peer's message about the VMs' history.
    incidents::VmHistory history;
    for (const std::string& answer : take_history_message(history, input))
        INQUEST_ASSERT(answer.size() < 1184);
    if (events.empty()) return;
    const incidents::Past past = look_back(events, events.back().time);
    const incidents::Account account(incidents::VmHistory(), past.end);
    for (const incidents::Incident& incident : account.incidents(events)) {
        INQUEST_ASSERT(incident.first + incident.events <= events.size());
        INQUEST_ASSERT(!to_json(incident).empty() && !timeline_of(incident, events).empty());
    }
    for (const auto& path : past.paths) INQUEST_ASSERT(path.share >= 0 && path.share <= 1);
    for (const auto& vm : vm_availability(events, {{"vm1", true}}, past.begin, past.end))
        INQUEST_ASSERT(vm.share >= 0 && vm.share <= 1);
}

/// A target's settings, a form feed, its secret.
void check_notify(Input input) {
    const auto [settings, typed] = split(input, '\f');
    const auto target = notify::parse_settings(settings);
    if (!target) return INQUEST_ASSERT(!target.error().message.empty());
    INQUEST_ASSERT(!has_control(describe(*target) + target->from + target->user));
    INQUEST_ASSERT(to_settings(notify::parse_settings(to_settings(*target)).value()) ==
                   to_settings(*target));
    if (const auto secret = parse_secret(*target, typed)) INQUEST_ASSERT(!has_control(*secret));
}

constexpr Format formats[]{
    {"events", check_events},
    {"notify", check_notify},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
