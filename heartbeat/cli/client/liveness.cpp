#include "heartbeat/cli/client/liveness.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/asking.hpp"

#include <algorithm>
#include <array>

namespace inquest::cli {
namespace {

/// The verdict `unknown`, or one of a later release, is neither up nor silent.
constexpr std::array silent_verdicts{Verdict::suspect, Verdict::lost,   Verdict::hung,
                                     Verdict::held,    Verdict::fenced, Verdict::left};
/// A node that only its peers hear sends no heartbeat here, and never becomes suspect.
constexpr const char* verdict_awaited = "15s";

}  // namespace

Liveness::Liveness(const Command& command) : command_(command), waiting_(verdict_awaited) {
    refresh();
}

void Liveness::refresh() {
    asked_ = std::chrono::steady_clock::now();
    status_ = ask_or_empty<api::Status>(command_);
}

bool Liveness::is_silent(const std::string& node) const {
    const api::Peer* found = find_peer(status_, node);
    return found != nullptr &&
           std::ranges::any_of(silent_verdicts, [&](Verdict one) { return found->verdict == one; });
}

/// The disk path does not count: the daemon may read a slot long after its last write.
bool Liveness::has_new_heartbeat(const api::Peer& peer) const {
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(asked_ - made_);
    return std::ranges::any_of(peer.paths, [&](const api::PeerPath& path) {
        return path.kind != PathKind::disk && path.age && *path.age < waited;
    });
}

bool Liveness::turns_out_silent(const std::string& node) {
    for (;; refresh()) {
        if (is_silent(node)) return true;
        const api::Peer* found = find_peer(status_, node);
        const bool is_heard = found == nullptr || found->paths.empty() || has_new_heartbeat(*found);
        if (is_heard || !waiting_.goes_on("a heartbeat of " + node)) return false;
    }
}

}  // namespace inquest::cli
