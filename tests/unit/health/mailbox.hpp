// The messages that one node sends while its replies stay as they are.
#pragma once

#include "heartbeat/notify/message.hpp"
#include "heartbeat/notify/tracker.hpp"
#include "tests/unit/health/node_view.hpp"

#include <string>
#include <vector>

namespace inquest::health::test {

struct Mailbox {
    notify::Tracker tracker;

    std::vector<notify::Message> during(NodeView& view, Duration length) {
        std::vector<notify::Message> sent;
        const Duration step = std::max<Duration>(1s, length / 100);
        for (Duration passed{}; passed < length; passed += step) {
            const api::Health list = view.after(step).list;
            const notify::Observation seen = notify::observe(view.status, list, true);
            tracker.update(seen, {"mail"}, view.now);
            const auto news = tracker.due("mail", view.now);
            if (!news) continue;
            sent.push_back(compose(*news, seen, {}));
            for (const std::string& topics : topics_of(*news))
                tracker.delivered("mail", topics, view.now,
                                  seen.has_quorum ? notify::Recorded::yes : notify::Recorded::no);
        }
        return sent;
    }
};

}  // namespace inquest::health::test
