#include "heartbeat/daemon/network/leg_transition.hpp"

#include <fmt/format.h>

namespace inquest::daemon {
namespace {

using To = netmon::LegChange::To;

struct Words {
    const char* from;
    const char* to;
};

Words words_of(To to) {
    switch (to) {
        case To::broken: return {"good", "broken"};
        case To::good: return {"broken", "good"};
        case To::gone: return {"", "no-leg-any-more"};
        case To::in_use: return {"", "in-use"};
        case To::chosen: return {"", "chosen"};
    }
    return {"", "?"};
}

}  // namespace

Transition transition_of(const netmon::LegChange& change, const ClusterConfig& cluster,
                         const std::string& self, Instant now) {
    const Words words = words_of(change.to);
    Transition update{.kind = Transition::Kind::leg,
                      .when = now,
                      .observer = self,
                      .peer = self,
                      .path = "",
                      .from = words.from,
                      .to = words.to,
                      .facts = fmt::format("bond={} leg={}", change.bond, change.leg),
                      .reason = change.reason};
    for (const PathId path : change.paths)
        update.path += (update.path.empty() ? "" : ",") + cluster.paths[path.value].name;
    return update;
}

}  // namespace inquest::daemon
