// The text of a message: what it cost, what failed, what Inquest did, and what is left to do.
#pragma once

#include "heartbeat/incidents/downtime.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/notify/tracker.hpp"

#include <string>
#include <vector>

namespace inquest::notify {

/// All texts are valid UTF-8. Only the body has control characters, and only line feeds.
struct Message {
    std::string cluster;
    std::string sender;    ///< the node
    std::string state;     ///< `problem`, `resolved` or `test`
    std::string severity;  ///< `error`, `warning` or `notice`
    std::string subject;
    std::string body;
    Wall time{};
};

/// From when on compose() needs the events.
Wall story_begin(const News& news);

/// A downtime has ended in this node's events, and not yet in the cluster's history.
bool is_history_behind(const std::vector<incidents::Event>& events,
                       const std::vector<incidents::Downtime>& shared);

/// `shared`: the downtimes of the cluster's history. Their figures replace this node's own.
Message compose(News news, const Observation& seen, const std::vector<incidents::Event>& events,
                const std::vector<incidents::Downtime>& shared = {});

Message test_message(const std::string& cluster, const std::string& node, Wall now);

}  // namespace inquest::notify
