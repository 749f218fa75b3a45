#include "heartbeat/cli/client/liveness.hpp"

#include "heartbeat/cli/client/asking.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace inquest::cli {
namespace {

constexpr std::array<std::string_view, 6> silent_verdicts{"suspect", "lost",   "hung",
                                                          "held",    "fenced", "left"};
/// A node that only its peers hear sends no heartbeat here, and never becomes suspect.
constexpr const char* verdict_awaited = "15s";

}  // namespace

Liveness::Liveness(const Command& command) : command_(command), waiting_(verdict_awaited) {
    refresh();
}

void Liveness::refresh() {
    asked_ = std::chrono::steady_clock::now();
    status_ = ask(command_, {.verb = wire::Verb::status}).value_or(Json::object());
}

const Json* Liveness::peer(const std::string& node) const {
    for (const Json& one : list_of(status_, "peers")) {
        if (text_of(one, "name") == node) return &one;
    }
    return nullptr;
}

bool Liveness::is_silent(const std::string& node) const {
    const Json* found = peer(node);
    return found != nullptr &&
           std::ranges::find(silent_verdicts, text_of(*found, "verdict")) != silent_verdicts.end();
}

/// The disk path does not count: the daemon may read a slot long after its last write.
bool Liveness::has_new_heartbeat(const Json& peer) const {
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(asked_ - made_);
    return std::ranges::any_of(list_of(peer, "paths"), [&](const Json& path) {
        const auto age = path.find("age_ms");
        return text_of(path, "kind") != "disk" && age != path.end() && age->is_number() &&
               age->get<std::int64_t>() < waited.count();
    });
}

bool Liveness::turns_out_silent(const std::string& node) {
    for (;; refresh()) {
        if (is_silent(node)) return true;
        const Json* found = peer(node);
        const bool is_heard =
            found == nullptr || list_of(*found, "paths").empty() || has_new_heartbeat(*found);
        if (is_heard || !waiting_.goes_on("a heartbeat of " + node)) return false;
    }
}

}  // namespace inquest::cli
