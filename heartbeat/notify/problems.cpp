#include "heartbeat/notify/problems.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/settings/cause.hpp"
#include "heartbeat/incidents/downtime.hpp"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace inquest::notify {
namespace {

using namespace std::chrono_literals;
using nlohmann::json;

constexpr Duration warning_grace = 2min;
/// The other nodes boot, or a device's next probe comes, within this time.
constexpr Duration boot_grace = 10min;

std::string text_at(const json& object, const char* name) {
    const json& field = object.at(name);
    return field.is_string() ? field.get<std::string>() : "";
}

std::string see_explain(const std::string& name) {
    return fmt::format("See `inquest explain {}`.", shell_word(name));
}

Problem node_failure(const std::string& node, std::string what, Duration grace) {
    const bool has_ended_boot = grace == Duration::zero();
    return {.key = node_key(node),
            .node = node,
            .is_failure = true,
            .is_notable = has_ended_boot,
            .grace = grace,
            .what = std::move(what),
            .over = node + " is back",
            .afterwards =
                has_ended_boot
                    ? fmt::format("Look for the cause with `inquest why-rebooted` on {}.", node)
                    : ""};
}

Problem warning(const std::string& key, const std::string& node, const std::string& what,
                const std::string& why, std::string remedy) {
    return {.key = key,
            .node = node,
            .grace = warning_grace,
            .what = what,
            .why = why,
            .remedy = std::move(remedy),
            .over = what};
}

Problem condemned_node(const json& peer) {
    const std::string name = text_at(peer, "name");
    const json& condemned = peer.at("condemned");
    const std::string person = text_at(condemned, "wished_by");
    const bool is_fenced = !text_at(condemned, "receipt").empty();
    Problem problem = node_failure(
        name, name + (is_fenced ? " failed and was fenced" : " failed and is not fenced"), 0s);
    if (condemned.at("cause") == "person") problem.what = person + " asked to fence " + name;
    problem.why = text_at(condemned, "fencing");
    if (is_fenced && condemned.at("cause") == word(Cause::power_off))
        problem.why = "its power was off already, and Inquest powers on no node that it found off";
    problem.remedy =
        is_fenced
            ? fmt::format(
                  "Check {0} and boot it, for example with `inquest fence on {0}`. It rejoins "
                  "by itself. Until then, `inquest capacity` shows whether the cluster "
                  "survives another failure.",
                  name)
            : fmt::format(
                  "Any VM of {0} waits until it is fenced. {1} If you have seen that it is "
                  "off, run `inquest confirm-off {0}`.",
                  name, see_explain(name));
    problem.is_under_way = !is_fenced && condemned.at("held") != true;
    const json& power_on = peer.at("power_on");
    if (is_fenced && power_on.is_object() && power_on.at("entry") > condemned.at("entry") &&
        power_on.at("stage") != "failed")
        problem.remedy =
            name + " is being powered on. Check it if no message says that it is back.";
    return problem;
}

std::optional<Problem> absent_node(const json& peer, bool is_armed) {
    if (!peer.at("condemned").is_null()) return condemned_node(peer);
    const std::string name = text_at(peer, "name"), verdict = text_at(peer, "verdict");
    if (peer.at("maintenance") == true || verdict == "left" || verdict == "unknown")
        return std::nullopt;
    Problem problem = node_failure(name, name + " is " + verdict, 60s);
    problem.why = text_at(peer, "reason");
    problem.remedy =
        see_explain(name) + (is_armed ? "" : " The cluster is not armed, so it restarts no VM.");
    return problem;
}

void add_state_disk(const json& node, const std::string& name, Observation& seen) {
    if (node.at("state_disk") == "ok") return;
    seen.problems.push_back(
        warning("state-disk:" + name, name,
                fmt::format("the state disk of {} is {}", name, text_at(node, "state_disk")), "",
                "Run `inquest doctor` on " + name + "."));
}

void add_peer(const json& peer, bool is_armed, Observation& seen) {
    const std::string name = text_at(peer, "name"), verdict = text_at(peer, "verdict");
    const bool has_joined = peer.at("standing") == "joined";
    if (!has_joined || (verdict != "alive" && verdict != "degraded") ||
        !peer.at("condemned").is_null()) {
        seen.absent.insert(name);
        if (auto problem = has_joined ? absent_node(peer, is_armed) : std::nullopt)
            seen.problems.push_back(std::move(*problem));
        return;
    }
    seen.present.insert(name);
    if (peer.at("maintenance") == true) seen.in_maintenance.insert(name);
    add_state_disk(peer, name, seen);
    for (const json& path : peer.at("paths")) {
        const std::string state = text_at(path, "state"), label = text_at(path, "name");
        if (verdict == "degraded" && (state == "silent" || state == "blind"))
            seen.problems.push_back(
                warning("path:" + label, name, "the path " + label + " is down",
                        fmt::format("{} does not hear {} on it ({})", seen.node, name,
                                    text_at(path, "reason")),
                        "Check its cables and switches; `inquest status --matrix` shows where."));
    }
}

void add_vm(const json& vm, bool is_failover_blocked, Observation& seen) {
    const std::string name = text_at(vm, "name"), state = text_at(vm, "state");
    if (state == "running") seen.owners[name] = text_at(vm, "owner");
    if (state == "running" || state == "stopped") return;
    // A container is `stopping` throughout a backup in stop mode.
    const bool is_overdue = !vm.at("down_ms").is_null() && state != "stopping";
    const bool is_under_way = state == "starting" || (state == "unknown" && !is_failover_blocked);
    Duration grace = is_under_way ? 3min : 1min;
    if (state == "paused" || state == "stopping") grace = 1h;
    seen.problems.push_back(
        {.key = "down:" + name,
         .vm = name,
         .is_failure = true,
         .grace = is_overdue ? Duration::zero() : grace,
         .what = name + (state == "unknown" ? " is not known to run" : " is down"),
         .why = text_at(vm, "why").empty() ? "it is " + state : text_at(vm, "why"),
         .remedy = see_explain(name),
         .over = "the outage of " + name + " has ended"});
}

void add_findings(const json& vms, Observation& seen) {
    for (const json& vm : vms.at("vms")) {
        const std::string name = text_at(vm, "name");
        for (const json& finding : vm.at("findings")) {
            if (finding.at("alert") != true) continue;
            const std::string kind = text_at(finding, "kind");
            seen.problems.push_back(warning(kind + ":" + name, text_at(finding, "node"),
                                            fmt::format("{} has the finding {}", name, kind),
                                            text_at(finding, "what"), text_at(finding, "remedy")));
        }
    }
}

void add_own_warnings(const json& status, const json& paths, Observation& seen) {
    const std::string& self = seen.node;
    const std::string see_paths = "See `inquest paths` on " + self + ".";
    add_state_disk(status, self, seen);
    for (const char* field : {"trouble", "feed_error", "holder_error"}) {
        if (const std::string why = text_at(status.at("watchdog"), field); !why.empty())
            seen.problems.push_back(warning("watchdog:" + self, self,
                                            "the watchdog of " + self + " has a fault", why,
                                            "Run `inquest doctor` on " + self + "."));
    }
    for (const char* list : {"flapping", "path_warnings"}) {
        for (const json& one : status.at(list))
            seen.problems.push_back(
                warning("link:" + one.value("paths", one.value("path", json())).dump(), self,
                        "a link is unreliable", text_at(one, "what"), see_paths));
    }
    for (const json& path : paths.at("paths")) {
        const json& bond = path.at("local").at("bond");
        if (!bond.is_object()) continue;
        for (const json& leg : bond.at("legs")) {
            if (leg.at("good") == true) continue;
            const std::string name = text_at(leg, "name");
            seen.problems.push_back(warning("leg:" + name, self,
                                            "the bond leg " + name + " is down",
                                            text_at(leg, "reason") + ", on " + self, see_paths));
        }
    }
}

void add_unfenceable(const json& status, Observation& seen) {
    for (const json& one : status.at("fenceable")) {
        const std::string name = text_at(one, "node");
        if (one.at("state") != "unfenceable" && one.at("state") != "later-level") continue;
        seen.problems.push_back(warning("fence:" + name, name,
                                        "a fence device of " + name + " does not work", "",
                                        "See `inquest fence status`."));
        seen.problems.back().grace = status.at("armed") == true ? boot_grace : Duration::max();
    }
}

/// A false fence is told at once, also while its node is absent. Release 0.4 has neither list.
void add_missing_proofs(const json& status, Observation& seen) {
    for (const json& one : status.value("contradicted", json::array())) {
        const std::string node = text_at(one, "node"), device = text_at(one, "device");
        const bool is_false = one.at("evidence") == "false-fence";
        Problem problem = warning(fmt::format("contradicted:{}:{}", node, device), "",
                                  is_false ? node + " kept running after it was fenced"
                                           : fmt::format("{} does not switch {}", device, node),
                                  text_at(one, "what"), text_at(one, "remedy"));
        problem.is_failure = problem.is_notable = is_false;
        if (is_false) problem.grace = 0s;
        std::erase_if(seen.problems,
                      [&](const Problem& old) { return old.key == "fence:" + node; });
        seen.problems.push_back(std::move(problem));
    }
    for (const json& one : status.value("removed_machines", json::array())) {
        const std::string node = text_at(one, "node");
        seen.problems.push_back(warning("removed:" + node, "",
                                        "the removed machine " + node + " is not proven off",
                                        text_at(one, "what"), text_at(one, "remedy")));
    }
}

Problem own_lack_of_quorum(const json& status, const std::string& self, bool had_quorum) {
    Problem problem = node_failure(self, self + " has no quorum", had_quorum ? 15s : boot_grace);
    problem.why =
        status.at("condemned").is_null()
            ? fmt::format("it reaches {} of the {} votes that it needs",
                          status.at("votes_together").dump(), status.at("votes_needed").dump())
            : "the other nodes have condemned it";
    if (status.at("quorate") == true && status.at("condemned").is_null())
        problem.why = "it hears other nodes, but has no coordinator or no lease";
    problem.remedy = fmt::format(
        "Check the network and the other nodes. If they have a quorum, they send their own "
        "message. "
        "See `inquest status` on {}.",
        self);
    problem.over = self + " has a quorum again";
    return problem;
}

}  // namespace

Observation observe(const json& status, const json& vms, const json& paths, bool had_quorum) {
    Observation seen{.cluster = text_at(status, "cluster"), .node = text_at(status, "node")};
    const bool is_in_maintenance = status.at("maintenance") == true;
    seen.has_quorum = status.at("quorate") == true && !status.at("coordinator").is_null() &&
                      status.at("lease_remaining_ms") > 0 && status.at("condemned").is_null();
    if (!seen.has_quorum) {
        if (!is_in_maintenance)
            seen.problems.push_back(own_lack_of_quorum(status, seen.node, had_quorum));
        return seen;
    }
    seen.present.insert(seen.node);
    const bool is_armed = status.at("armed") == true;
    bool is_failover_blocked = !is_armed;
    for (const json& peer : status.at("peers")) {
        add_peer(peer, is_armed, seen);
        is_failover_blocked = is_failover_blocked || peer.at("verdict") == "held";
    }
    for (const json& vm : status.at("vms")) add_vm(vm, is_failover_blocked, seen);
    add_findings(vms, seen);
    add_own_warnings(status, paths, seen);
    add_unfenceable(status, seen);
    add_missing_proofs(status, seen);
    std::erase_if(seen.problems, [&](const Problem& one) {
        return !one.is_failure && seen.absent.contains(one.node);
    });
    // Work on a node raises no new warning, and ends no old one.
    for (Problem& one : seen.problems) {
        if (!one.is_failure && (is_in_maintenance || seen.in_maintenance.contains(one.node)))
            one.grace = Duration::max();
    }
    return seen;
}

std::optional<Problem> problem_in(const incidents::Event& event) {
    const auto down = incidents::downtime_in(event);
    if (!down || incidents::is_planned(down->cause) || down->cause == "unknown")
        return std::nullopt;
    // A longer downtime had an event at its begin.
    if (down->end && *down->end - down->begin > 5s) return std::nullopt;
    if (down->node.empty()) return std::nullopt;
    if (down->cause == "node") return node_failure(down->node, down->node + " failed", 0s);
    const std::string what = down->vm + " failed on " + down->node;
    return Problem{.key = "failed:" + down->vm,
                   .vm = down->vm,
                   .is_failure = true,
                   .is_notable = true,
                   .what = what,
                   .why = std::string(incidents::cause_phrase(down->cause)),
                   .remedy = see_explain(down->vm),
                   .over = what,
                   .afterwards = fmt::format(
                       "Look for the cause with `inquest vm show {}`, and in the logs of {}.",
                       shell_word(down->vm), down->node)};
}

Problem silent_daemon(const std::string& node) {
    Problem problem = node_failure(node, "inquestd does not answer on " + node, 5min);
    problem.remedy = "See `systemctl status inquestd` there.";
    return problem;
}

Problem unclean_boot(const std::string& node) {
    Problem problem = node_failure(node, node + " booted after a crash or a power cut", 0s);
    problem.over = problem.what;
    return problem;
}

}  // namespace inquest::notify
