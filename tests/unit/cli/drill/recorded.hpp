// Replies of a real daemon, from tests/rack/record_drill.py. Each of three nodes has the path `lan`
// on a bond of eth0 (path leg-a, switch sw-a, active) and eth1 (leg-b, sw-b).
#pragma once

#include "heartbeat/cli/drill/sample.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <fstream>
#include <string>

namespace inquest::cli::drill {

struct RecordedReplies {
    Json status;
    Json wiring;

    explicit RecordedReplies(const std::string& name) {
        std::ifstream file(RECORDED_REPLIES "/" + name + ".jsonl");
        for (Json* reply : {&status, &wiring}) {
            std::string one;
            std::getline(file, one);
            *reply = parse_reply(one).value();
        }
    }

    Sample sample() const {
        return read_sample(api::parse<api::Status>(line(status)).value(),
                           api::parse<api::Paths>(line(wiring)).value());
    }
};

inline Sample recorded_sample(const std::string& name) { return RecordedReplies(name).sample(); }

}  // namespace inquest::cli::drill
