#include "heartbeat/cli/client/catching_up.hpp"

#include "heartbeat/cli/client/asking.hpp"

#include <algorithm>

namespace inquest::cli {
namespace {

bool knows_member(const Command& command, const std::string& node) {
    const Json here = ledger(command).value_or(Json::object());
    const Json& members = list_of(here, "members");
    return std::any_of(members.begin(), members.end(),
                       [&](const Json& member) { return text_of(member, "name") == node; });
}

}  // namespace

std::optional<wire::ErrorReply> catch_up(const Command& command, const std::string& what,
                                         Waiting& waiting) {
    const Or<Json> here = ledger(command);
    if (!here || text_of(*here, "standing") != "joined") return std::nullopt;
    const Or<Agreed> passed = agree(command, wire::BarrierChange{}, what, waiting);
    if (passed) return std::nullopt;
    wire::ErrorReply refusal = passed.error();
    // The barrier may still commit, but the command's own change was never submitted.
    if (waiting.left() == Duration::zero())
        refusal.error.remedy =
            "nothing is changed, now or later; fix the cause and run the command again";
    return refusal;
}

Or<Agreed> agree_about(const Command& command, const std::string& node, const wire::Change& change,
                       const std::string& what, Waiting& waiting) {
    // Shorter than an election timeout: a node that has just gone deaf can still send its request.
    Waiting briefly("150ms");
    if (!catch_up(command, what, briefly)) return agree(command, change, what, waiting);
    if (knows_member(command, node)) {
        // The node may have been removed and invited again, under another number.
        Or<Agreed> agreed = agree(command, change, what, waiting, {EntryRefusal::no_member});
        if (!agreed || agreed->refusal != EntryRefusal::no_member) return agreed;
    }
    if (const auto behind = catch_up(command, what, waiting)) return tl::unexpected(*behind);
    return agree(command, change, what, waiting);
}

}  // namespace inquest::cli
