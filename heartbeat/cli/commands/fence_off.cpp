// inquest fence off NODE: the cluster switches a node off because a person wants it.
//
// Steps:
//   1. the node's name is typed
//   2. the cluster agrees that the node is condemned, by that person's wish; from here on it goes
//      on by itself: killed now, this command has lost only its answer
//   3. this looks on until the node is proven to be off, or every level has failed
#include "heartbeat/cli/commands/fence_off.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/last_events.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace inquest::cli {
namespace {

using Clock = std::chrono::steady_clock;

tl::unexpected<wire::ErrorReply> refusal(const std::string& name, std::string why,
                                         std::string remedy) {
    return tl::unexpected(wire::ErrorReply{
        {name + " is not switched off", std::move(why), std::move(remedy)}, wire::Exit::failed});
}

/// What was agreed on about the node since its condemnation, with the time since then.
Json steps_of(const Command& command, const std::string& name, Duration back) {
    Json steps = Json::array();
    Wall first{};
    for (const incidents::Event& event : agreed_since(command.run, back)) {
        if (fact_of(event, "node") != name) continue;
        if (steps.empty() && accepted_entry(event) != EntryFact::condemned) continue;
        if (steps.empty()) first = event.time;
        const Duration after = std::max(event.time - first, Duration::zero());
        steps.push_back(
            {{"after_ms", std::chrono::duration_cast<std::chrono::milliseconds>(after).count()},
             {"what", clean(event.reason)}});
    }
    return steps;
}

}  // namespace

Or<void> may_switch_off(const Command& command, const std::string& name) {
    auto status = ask<api::Status>(command);
    if (!status) return tl::unexpected(status.error());
    if (status->node == name)
        return refusal(name, "it is this node, and no node switches itself off",
                       "run it on another node");
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, name + " is not switched off", waiting))
        return tl::unexpected(*behind);
    status = ask<api::Status>(command);
    if (!status) return tl::unexpected(status.error());
    const api::Peer* peer = find_peer(*status, name);
    if (peer == nullptr)
        return refusal(name, "there is no node " + name, "see `inquest status` for their names");
    // A storage cut has left it on.
    if (peer->condemned && peer->condemned->receipt != Receipt::storage_cut &&
        (peer->condemned->attempts > 0 || !peer->condemned->wished_by.empty()))
        return refusal(name, "it is condemned already, and the cluster is handling it",
                       "see `inquest explain " + name + "`");
    const std::string prompt = fmt::format(
        "{0} is {1}{2}. It will lose power: everything on it stops without a shutdown.\n"
        "Type the node's name ({0}) to power it off: ",
        name, peer->verdict.text(), peer->maintenance ? ", and in maintenance mode" : "");
    if (command.life.yes || is_typed(prompt, name)) return {};
    return refusal(name, "another name was typed", "type the node's name, or give --yes");
}

Or<Json> switch_off(const Command& command, const std::string& name) {
    const std::string what = name + " is not switched off";
    const Clock::time_point begun = Clock::now();
    Waiting waiting(command.life.timeout);
    const Or<Agreed> agreed = agree(command, wire::SwitchOffChange{name, user()}, what, waiting);
    if (!agreed) return tl::unexpected(agreed.error());
    api::Word<Receipt> receipt;
    for (;;) {
        const auto status = ask<api::Status>(command);
        std::string blocker = "inquestd, which does not answer";
        if (status) {
            const api::Peer* peer = find_peer(*status, name);
            if (peer == nullptr || !peer->condemned) break;
            receipt = peer->condemned->receipt;
            if (!receipt.empty()) break;
            blocker = "the proof: " + peer->condemned->fencing;
        }
        if (!waiting.goes_on(blocker))
            return tl::unexpected(waiting.ended(
                what, "the cluster continues fencing it: see `inquest explain " + name + "`",
                wire::Exit::failed));
    }
    const Duration took = Clock::now() - begun;
    Json steps = steps_of(command, name, took + std::chrono::seconds(1));
    return Json{{"node", name},
                {"off", receipt == Receipt::power_off},
                {"receipt", receipt.text()},
                {"took_ms", std::chrono::duration_cast<std::chrono::milliseconds>(took).count()},
                {"steps", std::move(steps)}};
}

std::string switched_off_text(const Json& result) {
    const std::string name = text_of(result, "node");
    std::string shown;
    for (const Json& step : list_of(result, "steps"))
        shown += fmt::format("  {:>8}  {}\n", format_duration(*age_of(step, "after_ms")),
                             text_of(step, "what"));
    const std::string receipt = text_of(result, "receipt");
    if (flag_of(result, "off"))
        return shown + fmt::format(
                           "{0} is off, after {1}.\n"
                           "It stays off until you power it on (`inquest fence on {0}`), and "
                           "rejoins when it boots.\n",
                           name, format_duration(*age_of(result, "took_ms")));
    if (!receipt.empty())
        return shown + fmt::format(
                           "{0} is fenced ({1}), and no device has seen it off: see `inquest "
                           "explain {0}`\n",
                           name, receipt);
    return shown + fmt::format(
                       "{0} is NOT off: no remaining fence level can power it off now. It remains "
                       "a member: see `inquest fence status`\n",
                       name);
}

wire::Exit switched_off_exit(const Json& result) {
    if (flag_of(result, "off")) return wire::Exit::healthy;
    return text_of(result, "receipt").empty() ? wire::Exit::failed : wire::Exit::degraded;
}

wire::Exit run_fence_off(const Command& command) {
    const std::string& name = command.life.name;
    if (const auto may = may_switch_off(command, name); !may) return refused(may.error());
    const Or<Json> result = switch_off(command, name);
    if (!result) return refused(result.error());
    print(command.json ? line(*result) + "\n" : switched_off_text(*result));
    return switched_off_exit(*result);
}

}  // namespace inquest::cli
