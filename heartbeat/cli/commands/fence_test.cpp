// inquest fence test NODE: a power-off of NODE as far as it changes nothing; with --for-real all of
// it (fence_off.hpp).
//
// The first steps change nothing, so that it may be killed and given again at any time:
//   1. the levels and devices are read from the files that the cluster's agreement keeps here
//   2. each device that this node may ask is rehearsed by inquest-fenced, one after the other
//   3. what was seen is shown, step by step
#include "heartbeat/cli/commands/fence_test.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/fence_line.hpp"
#include "heartbeat/cli/commands/fence_off.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/core/settings/phrase.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

using Kind = FencePart::Kind;

std::int64_t ms(Duration length) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
}

const FenceDevice* device_of(const ClusterConfig& cluster, const std::string& name) {
    const auto found = std::find_if(cluster.devices.begin(), cluster.devices.end(),
                                    [&](const FenceDevice& device) { return device.name == name; });
    return found == cluster.devices.end() ? nullptr : &*found;
}

std::string name_of(const ClusterConfig& cluster, MemberId id) {
    for (const MemberConfig& member : cluster.members) {
        if (member.id == id) return member.name;
    }
    return fmt::format("member-{}", id.value);
}

Json not_rehearsed(const FencePart& part, const std::string& why) {
    return {{"part", word(part)},
            {"ready", nullptr},
            {"why", why},
            {"took_ms", nullptr},
            {"steps", Json::array()}};
}

Json rehearsed(const FencePart& part, const wire::AgentReport& answer) {
    Json steps = Json::array();
    for (const wire::FenceStep& step : answer.steps)
        steps.push_back({{"step", step.step},
                         {"good", step.outcome == wire::FenceStep::Outcome::good},
                         {"took_ms", ms(step.took)},
                         {"why", step.why}});
    return {{"part", word(part)},
            {"ready", answer.answer == wire::AgentOutcome::ready},
            {"why", answer.why},
            {"took_ms", ms(answer.took)},
            {"steps", std::move(steps)}};
}

Json tested(const FencePart& part, const ClusterConfig& cluster, MemberId self,
            const Rehearse& rehearse) {
    if (part.kind == Kind::itself)
        return not_rehearsed(part,
                             "uses no device: see `self-fence` in `inquest doctor` on that node");
    if (part.kind == Kind::operator_confirmed)
        return not_rehearsed(part, "waits for a person: `inquest confirm-off`");
    const FenceDevice* device = device_of(cluster, part.device);
    if (device == nullptr) return not_rehearsed(part, "there is no fence device of that name");
    const auto& by = device->run_by;
    if (!by.empty() && std::find(by.begin(), by.end(), self) == by.end()) {
        std::string names;
        for (const MemberId member : by)
            names += (names.empty() ? "" : ", ") + name_of(cluster, member);
        return not_rehearsed(part, "this node may not ask it: run this command on " + names);
    }
    return rehearsed(part, rehearse(*device));
}

template <typename Look>
void for_each_part(const Json& test, Look&& look) {
    for (const Json& level : list_of(test, "levels")) {
        for (const Json& part : list_of(level, "parts")) look(part);
    }
}

bool was_rehearsed(const Json& part) {
    const auto ready = part.find("ready");
    return ready != part.end() && ready->is_boolean();
}

/// What is known to fail is not tried on a node that runs.
wire::Exit go_on_for_real(const Command& command, const Json& test) {
    const std::string& name = command.life.name;
    if (!command.json) print(fence_test_text(test));
    if (fence_test_exit(test) == wire::Exit::failed)
        return refused(name + " is not switched off",
                       "none of its fence devices is ready from this node",
                       "fix that first, or run this command on another node");
    if (const auto may = may_switch_off(command, name); !may) return refused(may.error());
    const Or<Json> result = switch_off(command, name);
    if (!result) return refused(result.error());
    Json whole = test;
    whole["for_real"] = *result;
    print(command.json ? line(whole) + "\n" : switched_off_text(*result));
    return switched_off_exit(*result);
}

}  // namespace

Json fence_test(const ClusterConfig& cluster, MemberId self, MemberId target,
                const Rehearse& rehearse) {
    Json levels = Json::array();
    for (const MemberConfig& member : cluster.members) {
        if (member.id != target) continue;
        for (const FenceLevel& level : member.fence.levels) {
            Json parts = Json::array();
            for (const FencePart& part : level)
                parts.push_back(tested(part, cluster, self, rehearse));
            levels.push_back({{"level", text(level)}, {"parts", std::move(parts)}});
        }
    }
    return {{"node", name_of(cluster, target)},
            {"from", name_of(cluster, self)},
            {"levels", std::move(levels)}};
}

std::string fence_test_text(const Json& test) {
    std::string shown;
    std::size_t number = 0;
    for (const Json& level : list_of(test, "levels")) {
        shown += fmt::format("level {}: {}\n", ++number, text_of(level, "level"));
        for (const Json& part : list_of(level, "parts")) {
            const bool ready = flag_of(part, "ready");
            const auto took = age_of(part, "took_ms");
            shown += fmt::format("  {}: {}{}{}{}\n", text_of(part, "part"),
                                 !was_rehearsed(part) ? "not rehearsed"
                                 : ready              ? "ready"
                                                      : "WOULD NOT DO",
                                 took ? fmt::format(" after {}", phrase(*took)) : "",
                                 text_of(part, "why").empty() ? "" : ": ", text_of(part, "why"));
            for (const Json& step : list_of(part, "steps")) {
                const auto length = age_of(step, "took_ms");
                shown += fmt::format("    {:<4}  {:<10}  {:>8}  {}\n",
                                     flag_of(step, "good") ? "ok" : "BAD", text_of(step, "step"),
                                     length ? phrase(*length) : "-", text_of(step, "why"));
            }
        }
    }
    if (shown.empty()) return text_of(test, "node") + " has no levels: nothing switches it off\n";
    return shown + fmt::format(
                       "Nothing was switched. A power-off of {} would continue with `off`, and ask "
                       "for the status until it is off.\n",
                       text_of(test, "node"));
}

wire::Exit fence_test_exit(const Json& test) {
    bool any_good = false;
    bool any_bad = false;
    for_each_part(test, [&](const Json& part) {
        if (!was_rehearsed(part)) return;
        any_good = any_good || flag_of(part, "ready");
        any_bad = any_bad || !flag_of(part, "ready");
    });
    if (!any_good) return wire::Exit::failed;
    return any_bad ? wire::Exit::degraded : wire::Exit::healthy;
}

wire::Exit run_fence_test(const Command& command) {
    const std::string& name = command.life.name;
    const std::string what = name + " is not tested";
    const auto config = config::read_folder(command.etc);
    if (!config)
        return refused(what, "the files in " + command.etc.string() + " cannot be read",
                       "see `inquest config check`");
    const auto& members = config->cluster.members;
    const auto target = std::find_if(members.begin(), members.end(),
                                     [&](const MemberConfig& each) { return each.name == name; });
    if (target == members.end())
        return refused(what, "there is no node " + name, "see `inquest status` for their names");
    if (target->id == config->self)
        return refused(what, "no node switches itself off", "run it on another node");
    Or<FenceLine> fenced = FenceLine::connect(command.run);
    if (!fenced) return refused(fenced.error());
    std::optional<wire::ErrorReply> trouble;
    const Json test =
        fence_test(config->cluster, config->self, target->id, [&](const FenceDevice& device) {
            if (trouble) return wire::AgentReport{};
            say(fmt::format("{} is asked about {}...\n", device.name, name));
            Or<wire::AgentReport> answer =
                fenced->rehearse(wire::call_of(device, target->id, name));
            if (answer) return std::move(*answer);
            trouble = answer.error();
            return wire::AgentReport{};
        });
    if (trouble) return refused(*trouble);
    if (command.life.for_real) return go_on_for_real(command, test);
    print(command.json ? line(test) + "\n" : fence_test_text(test));
    return fence_test_exit(test);
}

}  // namespace inquest::cli
