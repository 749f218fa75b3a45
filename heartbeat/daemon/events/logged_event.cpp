#include "heartbeat/daemon/events/logged_event.hpp"

#include "heartbeat/daemon/host/json_text.hpp"

namespace inquest::daemon {

std::string event_message(const LoggedEvent& event) {
    const Transition& transition = event.transition;
    nlohmann::ordered_json message{
        {"time", wall_text(event.wall)},
        {"observer", transition.observer},
        {"peer", transition.peer},
        {"event", event.name.empty() ? word(transition.kind) : event.name},
        {"from", transition.from},
        {"to", transition.to},
        {"reason", transition.reason},
        {"path", transition.path},
        {"facts", transition.facts}};
    for (const char* part : {"bond", "leg"}) {
        if (transition.kind == Transition::Kind::leg) message[part] = fact(transition.facts, part);
    }
    return dump(message);
}

}  // namespace inquest::daemon
