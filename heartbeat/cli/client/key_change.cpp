#include "heartbeat/cli/client/key_change.hpp"

#include "heartbeat/cli/client/agreeing.hpp"

#include <algorithm>

namespace inquest::cli {
namespace {

std::string blocker(const Json& ledger) {
    std::string names;
    for (const Json& name : list_of(ledger, "key_waits_for")) {
        if (name.is_string()) names += (names.empty() ? "" : ", ") + clean(name.get<std::string>());
    }
    if (names.empty()) return "every member to have the new key";
    return "the new key to reach " + names + ", which is not heard";
}

/// Who was invited before the key changed: the token holds the keys of then. Where a token has the
/// signing key, the ledger does not tell whose it is, so none is named.
void tell_void_tokens(const Json& ledger) {
    for (const Json& key : list_of(ledger, "keys")) {
        if (flag_of(key, "signs") && flag_of(key, "in_token")) return;
    }
    for (const Json& member : list_of(ledger, "members")) {
        if (text_of(member, "standing") != "invited") continue;
        const std::string name = text_of(member, "name");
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

std::optional<Json> ledger_after_key_change(const Command& command, Waiting& waiting) {
    for (;;) {
        const Or<Json> now = ledger(command);
        if (now && !key_waits(*now)) return *now;
        if (!waiting.goes_on(now ? blocker(*now) : now.error().error.what)) return std::nullopt;
    }
}

wire::Exit wait_for_key(const Command& command, Waiting& waiting) {
    const std::optional<Json> after = ledger_after_key_change(command, waiting);
    if (!after)
        return refused(
            waiting.ended("the new key is agreed on, and does not sign yet",
                          "it takes effect automatically when these nodes are back, or are removed",
                          wire::Exit::degraded));
    tell_void_tokens(*after);
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
