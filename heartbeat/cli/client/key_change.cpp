#include "heartbeat/cli/client/key_change.hpp"

#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/text/stop_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace inquest::cli {
namespace {

using Names = std::vector<std::string>;

Names members_that_are(const Json& ledger, std::string_view standing) {
    Names names;
    for (const Json& member : list_of(ledger, "members")) {
        if (text_of(member, "standing") == standing) names.push_back(text_of(member, "name"));
    }
    return names;
}

/// The members that hold a key change up. None waits for a node that is only invited.
Names missing_members(const Json& ledger) {
    const Json& unheard = list_of(ledger, "key_waits_for");
    Names names = members_that_are(ledger, "joined");
    std::erase_if(names, [&](const std::string& name) {
        return std::find(unheard.begin(), unheard.end(), Json(name)) == unheard.end();
    });
    return names;
}

std::string blocker(const Json& ledger) {
    const Names missing = missing_members(ledger);
    if (missing.empty()) return "every member to have the new key";
    return fmt::format("the new key to reach {}, which {} not heard", fmt::join(missing, ", "),
                       missing.size() == 1 ? "is" : "are");
}

bool waits_in_vain(const Command& command, const Json& ledger) {
    const Names missing = missing_members(ledger);
    if (command.life.has_timeout || missing.empty()) return false;
    const auto status = ask_or_empty<api::Status>(command);
    return std::ranges::any_of(missing,
                               [&](const std::string& name) { return stays_away(status, name); });
}

Names invited_nodes(const Json& ledger, bool has_expired) {
    Names names;
    for (const Json& member : list_of(ledger, "members")) {
        if (text_of(member, "standing") == "invited" && flag_of(member, "expired") == has_expired)
            names.push_back(text_of(member, "name"));
    }
    return names;
}

void tell_open_tokens(const Json& ledger) {
    for (const std::string& name : invited_nodes(ledger, false))
        say(fmt::format(
            "the token of {0} may still join; `inquest remove {0}` withdraws it at once\n", name));
}

void tell_void_tokens(const Json& ledger) {
    for (const std::string& name : invited_nodes(ledger, true)) {
        say("the token that " + name + " was given is no longer valid: `inquest invite " + name +
            " --address ...` issues a new one\n");
    }
}

}  // namespace

bool key_waits(const Json& ledger) {
    const Json& keys = list_of(ledger, "keys");
    return std::any_of(keys.begin(), keys.end(),
                       [](const Json& key) { return flag_of(key, "waits"); });
}

Or<Json> ledger_after_key_change(const Command& command, const std::string& what,
                                 const std::string& next, Waiting& waiting) {
    for (bool has_warned = false;;) {
        const Or<Json> now = ledger(command);
        if (now && !key_waits(*now)) return *now;
        if (now && !has_warned && !missing_members(*now).empty()) {
            tell_open_tokens(*now);
            has_warned = true;
        }
        if (now && waits_in_vain(command, *now))
            return tl::unexpected(wire::ErrorReply{{what, "it waits for " + blocker(*now), next},
                                                   wire::Exit::degraded});
        if (!waiting.goes_on(now ? blocker(*now) : now.error().error.what))
            return tl::unexpected(waiting.ended(what, next, wire::Exit::degraded));
    }
}

wire::Exit wait_for_key(const Command& command, const std::string& what, Waiting& waiting) {
    const Or<Json> after = ledger_after_key_change(
        command, what,
        "it takes effect automatically when each missing node is back, or is removed", waiting);
    if (!after) return refused(after.error());
    tell_void_tokens(*after);
    return wire::Exit::healthy;
}

void tell_who_joined(const Json& before, const Json& after) {
    const Names joined = members_that_are(after, "joined");
    for (const std::string& name : members_that_are(before, "invited")) {
        if (std::ranges::count(joined, name) > 0)
            say(
                fmt::format("{0} has joined meanwhile, and has the new key; if you did not expect "
                            "that, run `inquest remove {0}`\n",
                            name));
    }
}

}  // namespace inquest::cli
