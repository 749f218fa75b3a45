// inquest fence test NODE: a power-off of NODE as far as it changes nothing; with --for-real all of
// it (fence_off.hpp).
//
// The first steps change nothing, so that it may be killed and given again at any time:
//   1. the levels and devices are read from the files that the cluster's agreement keeps here
//   2. inquest-fenced tests each device that this node may run, once and one after the other
//   3. the result is printed, one row for each device
#include "heartbeat/cli/commands/fence_test.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/fence_line.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/fence_off.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/power_off_time.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

using Kind = FenceMethod::Kind;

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

Json not_rehearsed(const FenceMethod& part, const std::string& why) {
    return {{"part", word(part)},
            {"ready", nullptr},
            {"why", why},
            {"took_ms", nullptr},
            {"steps", Json::array()}};
}

Json rehearsed(const FenceMethod& part, const wire::AgentReport& answer) {
    Json steps = Json::array();
    for (const wire::FenceStep& step : answer.steps)
        steps.push_back({{"step", step.step},
                         {"good", step.outcome == wire::FenceStep::Outcome::good},
                         {"took_ms", ms(step.took)},
                         {"why", step.why}});
    return {{"part", word(part)},
            {"ready", answer.answer == wire::AgentOutcome::ready},
            {"why", answer.why},
            {"power", word(answer.steps.empty() ? answer.power : answer.steps.back().power)},
            {"took_ms", ms(answer.took)},
            {"steps", std::move(steps)}};
}

Json tested(const FenceMethod& part, const ClusterConfig& cluster, MemberId self,
            const Rehearse& rehearse) {
    if (part.kind == Kind::self_fencing)
        return not_rehearsed(part, "uses the watchdog; run `inquest doctor` on that node");
    if (part.kind == Kind::operator_confirmed)
        return not_rehearsed(part, "needs an operator to run `inquest confirm-off`");
    const FenceDevice* device = device_of(cluster, part.device);
    if (device == nullptr) return not_rehearsed(part, "there is no fence device of that name");
    const auto& by = device->run_by;
    if (!by.empty() && std::find(by.begin(), by.end(), self) == by.end()) {
        std::string names;
        for (const MemberId member : by)
            names += (names.empty() ? "" : ", ") + name_of(cluster, member);
        return not_rehearsed(part, "this node may not run it; test it from " + names);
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

const char* part_result(const Json& part) {
    if (!was_rehearsed(part)) return "not tested";
    return flag_of(part, "ready") ? "ready" : "NOT READY";
}

/// A level needs all its parts.
const char* level_result(const Json& level) {
    bool is_tested = true;
    for (const Json& part : list_of(level, "parts")) {
        if (was_rehearsed(part) && !flag_of(part, "ready")) return "NOT READY";
        is_tested = is_tested && was_rehearsed(part);
    }
    return is_tested ? "ready" : "not tested";
}

/// The power state of a ready device. Otherwise each cause once: a wrong login fails several steps.
std::string part_detail(const Json& part) {
    const Json& steps = list_of(part, "steps");
    if (flag_of(part, "ready") && !steps.empty()) return text_of(steps.back(), "why");
    std::string detail = text_of(part, "why");
    for (const Json& step : steps) {
        const std::string why = text_of(step, "why");
        const std::size_t colon = why.find(": ");
        const std::string cause = colon == std::string::npos ? why : why.substr(colon);
        if (!flag_of(step, "good") && detail.find(cause) == std::string::npos) detail += "; " + why;
        // A note on the form of a password may explain the failure.
        const std::size_t notes = why.find("; ");
        if (text_of(step, "step") == "secrets" && flag_of(step, "good") &&
            notes != std::string::npos)
            detail += why.substr(notes);
    }
    return detail;
}

/// A device may answer well, and belong to another machine.
void fail_if_contradicted(const api::Status& status, const std::string& node,
                          const std::string& device, wire::AgentReport& answer) {
    for (const api::ContradictedDevice& one : status.contradicted) {
        if (one.node != node || one.device != device ||
            (one.repaired && is_node_running(status, node)) ||
            answer.answer != wire::AgentOutcome::ready)
            continue;
        answer.answer = wire::AgentOutcome::failed;
        answer.why = one.what;
    }
}

/// Pre: the node runs. One dead feed of two says nothing against its device.
void fail_levels_that_say_off(const ClusterConfig& cluster, Json& test) {
    const std::string why = "it reports " + text_of(test, "node") +
                            " off while that node runs: check its address and plug";
    for (Json& level : test["levels"]) {
        std::vector<Json*> feeds;
        for (Json& part : level["parts"]) {
            const FenceDevice* device = device_of(cluster, text_of(part, "part"));
            if (device != nullptr && device->proves == FenceProof::power) feeds.push_back(&part);
        }
        const bool are_off = std::ranges::all_of(feeds, [](const Json* part) {
            return flag_of(*part, "ready") &&
                   text_of(*part, "power") == word(wire::PowerReply::off);
        });
        if (!are_off) continue;
        for (Json* part : feeds) part->update({{"ready", false}, {"why", why}});
    }
}

/// What is known to fail is not tried on a node that runs.
wire::Exit go_on_for_real(const Command& command, const Json& test) {
    const std::string& name = command.life.name;
    if (!command.json) print(fence_test_text(screen_here(), test, true));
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
    std::map<std::string, wire::AgentReport> reports;
    const Rehearse once = [&](const FenceDevice& device) {
        if (!reports.contains(device.name)) reports[device.name] = rehearse(device);
        return reports[device.name];
    };
    for (const MemberConfig& member : cluster.members) {
        if (member.id != target) continue;
        for (const FenceLevel& level : member.fence.levels) {
            Json parts = Json::array();
            for (const FenceMethod& part : level)
                parts.push_back(tested(part, cluster, self, once));
            levels.push_back({{"level", text(level)}, {"parts", std::move(parts)}});
        }
    }
    return {{"node", name_of(cluster, target)},
            {"from", name_of(cluster, self)},
            {"levels", std::move(levels)}};
}

std::string fence_test_text(const Screen& screen, const Json& test, bool goes_on) {
    const std::string node = text_of(test, "node");
    std::vector<std::string> levels;
    for (const Json& level : list_of(test, "levels"))
        levels.push_back(fmt::format("{} ({})", text_of(level, "level"), level_result(level)));
    if (levels.empty()) return node + " has no fencing levels, so no device can fence it.\n";

    Column devices{"device", {}}, results{"result", {}}, times{"took", {}}, details{"detail", {}};
    for_each_part(test, [&](const Json& part) {
        if (std::ranges::count(devices.cells, text_of(part, "part")) > 0) return;
        const auto took = age_of(part, "took_ms");
        const Tone tone = !was_rehearsed(part)     ? Tone::plain
                          : flag_of(part, "ready") ? Tone::good
                                                   : Tone::bad;
        devices.cells.push_back(text_of(part, "part"));
        results.cells.push_back(paint(screen, tone, part_result(part)));
        times.cells.push_back(took ? format_duration(*took) : "-");
        details.cells.push_back(part_detail(part));
    });
    return table(screen, {devices, results, times, details}) + "\n" +
           paragraph("", fmt::format("Fencing levels of {}: {}.", node, join(levels, ", ")),
                     screen.width) +
           (goes_on ? "" : "This test did not power off " + node + ".\n");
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

void warn_if_slow(const FenceDevice& device, const std::string& node,
                  const wire::AgentReport& test) {
    if (test.answer != wire::AgentOutcome::ready || test.steps.empty()) return;
    if (const auto slow = config::slow_power_off(device, node, test.steps.back().took))
        say(paragraph("warning: ", slow->what + "; " + slow->remedy, screen_here().width));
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
    const auto status = ask_or_empty<api::Status>(command);
    std::optional<wire::ErrorReply> trouble;
    Json test =
        fence_test(config->cluster, config->self, target->id, [&](const FenceDevice& device) {
            if (trouble) return wire::AgentReport{};
            say(fmt::format("Testing {} for {}...\n", device.name, name));
            Or<wire::AgentReport> answer =
                fenced->rehearse(wire::call_of(device, target->id, name));
            if (answer) {
                warn_if_slow(device, name, *answer);
                fail_if_contradicted(status, name, device.name, *answer);
                return std::move(*answer);
            }
            trouble = answer.error();
            return wire::AgentReport{};
        });
    if (trouble) return refused(*trouble);
    const auto later = ask_or_empty<api::Status>(command);
    if (is_node_running(status, name) && is_node_running(later, name))
        fail_levels_that_say_off(config->cluster, test);
    // The test's own result stands even if inquestd does not answer.
    const auto has_failed = [](const api::FenceProbe& probe) { return probe.ready == false; };
    if (fence_test_exit(test) != wire::Exit::healthy ||
        std::ranges::any_of(later.fence, has_failed))
        static_cast<void>(ask(command, {.verb = wire::Verb::probe}));
    if (command.life.for_real) return go_on_for_real(command, test);
    print(command.json ? line(test) + "\n" : fence_test_text(screen_here(), test));
    return fence_test_exit(test);
}

}  // namespace inquest::cli
