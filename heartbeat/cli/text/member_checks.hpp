// Is this node a member, and does each of its paths work? For `init` and `join`, which wait for it.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace inquest::cli {

struct MemberCheck {
    enum class State : std::uint8_t {
        ok,
        worse,    ///< the member can be used, and something should be mended
        missing,  ///< not a member yet
    };

    std::string name;
    State state = State::missing;
    std::string what;  ///< what was found, or what it waits for
    bool lacks_coordinator = false;
};

/// From inquestd's answers to `ledger` and `status`; `version` is this program's.
std::vector<MemberCheck> member_checks(const Json& ledger, const api::Status& status,
                                       const std::string& version);

/// Heartbeats of some peer arrive on some path.
bool hears_anybody(const api::Status& status);
/// A peer is lost or has left, or a path to a living one is silent. What has not been heard yet
/// does not count.
bool has_dead_path_or_peer(const api::Status& status);

/// Is it a member, with a vote where it should have one?
bool is_settled(const std::vector<MemberCheck>& checks);

/// The first that is missing; null if none is.
const MemberCheck* first_missing(const std::vector<MemberCheck>& checks);
/// "; path lan-a: no beats from n3" for each check that is worse than it should be.
std::string shortcomings(const std::vector<MemberCheck>& checks);

std::string checks_text(const Screen& screen, const std::vector<MemberCheck>& checks);
Json checks_json(const std::vector<MemberCheck>& checks);

}  // namespace inquest::cli
