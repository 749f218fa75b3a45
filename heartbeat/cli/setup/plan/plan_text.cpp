#include "heartbeat/cli/setup/plan/plan_text.hpp"

#include "heartbeat/cli/setup/plan/plan_firewall.hpp"
#include "heartbeat/cli/setup/plan/plan_forecast.hpp"
#include "heartbeat/cli/setup/plan/plan_options.hpp"
#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/setup/steps/bmc_login.hpp"
#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace inquest::cli::setup {
namespace {

/// Each row is a list of phrases, and wraps between them.
using Rows = std::vector<Names>;

constexpr std::size_t plan_columns = 79, title_columns = 13;

std::string titled(std::string title, const Rows& rows) {
    std::string shown;
    for (Names row : rows) {
        if (row.empty()) continue;
        for (std::string& phrase : row)
            phrase = clean(phrase) + (&phrase == &row.back() ? "" : ";");
        const std::string lead = padded(title, title_columns);
        const bool fits = std::ranges::all_of(row, [](const std::string& phrase) {
            return columns(phrase) <= plan_columns - title_columns;
        });
        shown += fits ? paragraph_of(lead, row, plan_columns)
                      : paragraph(lead, join(row, " "), plan_columns);
        title.clear();
    }
    return shown;
}

std::string topic_text(const Plan& plan, Topic topic, const char* title, Rows rows) {
    Names on, off;
    Rows own_rows;
    for (const Option& option : options_of(plan)) {
        if (option.topic != topic) continue;
        (option.has_own_row ? own_rows.emplace_back()
         : option.is_on     ? on
                            : off)
            .push_back(
                (option.is_on ? "" : "do not ") + option.label +
                (option.left_out.empty() ? "" : " (not on " + join(option.left_out, ", ") + ")"));
    }
    on.insert(on.end(), off.begin(), off.end());
    if (rows.empty() && on.empty()) on = {"nothing to set up"};
    if (topic == Topic::timing)
        rows.back().insert(rows.back().end(), on.begin(), on.end());
    else
        rows.push_back(on);
    rows.insert(rows.end(), own_rows.begin(), own_rows.end());
    return titled(fmt::format("{:2} {}", static_cast<int>(topic), title), rows);
}

/// "n1, n2: this", "n3: that"
template <typename Describe>
Names by_node(const Plan& plan, Describe describe) {
    std::map<std::string, Names> groups;
    for (const PlannedNode& node : plan.nodes) groups[describe(node)].push_back(node.name());
    Names phrases;
    for (auto& [what, names] : groups) {
        std::ranges::sort(names);
        phrases.push_back(join(names, ", ") + ": " + what);
    }
    std::ranges::sort(phrases);
    return phrases;
}

Names node_phrases(const Plan& plan) {
    Names phrases = by_node(plan, [](const PlannedNode& node) {
        if (node.entry == PlannedNode::Entry::replaces) return "REPLACES the member of that name";
        if (node.is_new()) return node.role == Role::witness ? "new witness" : "new";
        return node.facts.state ? "in the cluster" : "in the cluster, inquestd is started";
    });
    Names invited;
    for (const PlannedNode& node : plan.invited) {
        if (node.role != Role::witness) invited.push_back(node.name());
    }
    if (!invited.empty())
        phrases.push_back(join(invited, ", ") + ": invited, to join with a token");
    if (!plan.unreached.empty())
        phrases.push_back(
            fmt::format("{}: NOT reached, left as is", fmt::join(plan.unreached, ", ")));
    return phrases;
}

/// "192.0.2.1 .2 .3"
std::string short_addresses(const Keys& addresses) {
    Names shown;
    std::string last;
    for (const auto& [node, address] : addresses) {
        const std::size_t stem = address.find_last_of(".:");
        const bool is_leg = address.starts_with("dev:");
        if (is_leg && address == last) continue;
        const bool is_alike =
            !is_leg && stem != std::string::npos && last.starts_with(address.substr(0, stem + 1));
        shown.push_back(is_alike ? address.substr(stem) : address);
        last = address;
    }
    return join(shown, " ");
}

Names path_phrases(const Plan& plan, const PlannedPath& path) {
    const Keys addresses = addresses_on(plan, path.name);
    Names phrases{
        fmt::format("{:5} through {:6} {}", path.name, path.fate,
                    (path.kind == PathKind::rdma ? "rdma:" : "") + short_addresses(addresses))};
    for (const Network& network : plan.nodes.front().facts.networks) {
        const auto own = addresses.find(plan.nodes.front().name());
        if (is_ip(path.kind) && own != addresses.end() && own->second == network.address)
            phrases.front() += " (" + network.device + ")";
    }
    for (const PlannedNode* node : plan.all_nodes()) {
        if (!addresses.contains(node->name()) &&
            (node->role != Role::witness || path.kind == PathKind::udp))
            phrases.push_back("NOT on " + node->name());
    }
    return phrases;
}

Rows path_rows(const Plan& plan) {
    Rows rows;
    for (const PlannedPath& path : plan.paths) {
        if (path.is_used)
            rows.push_back(path_phrases(plan, path));
        else if (path.kind == PathKind::rdma)
            rows.push_back({path.name + " (InfiniBand) is NOT used"});
    }
    const std::size_t ends_min = std::min<std::size_t>(member_count(plan), 2);
    const auto connects = [&](const PlannedPath& path) {
        return path.is_used && addresses_on(plan, path.name).size() >= ends_min;
    };
    if (std::ranges::count_if(plan.paths, connects) == 1)
        rows.push_back({"ONE path only: a node that loses it is fenced, although it works",
                        "if all lose it for " + text(timing_of(plan).lease) +
                            ", all guarded VMs lose their power"});
    return rows.empty() ? Rows{Names{"none found"}} : rows;
}

std::string bmc_phrase(const Plan& plan, const PlannedNode& node) {
    if (!will_have_power_device(plan, node)) return "NO BMC";
    if (!node.gets_bmc()) {
        const FenceDevice& device = *power_device(plan, node);
        const std::string host = option_of(device, "ip");
        const std::string port = option_of(device, "ipport", usual_port(device));
        const bool is_usual = port == usual_port(device);
        return device.name +
               (host.empty() ? "" : " at " + host + (is_usual ? "" : " port " + port)) +
               (node.facts.failed_devices.contains(device.name) ? ", which does NOT work" : "");
    }
    const std::string& address = node.bmc.at("bmc.address");
    const bool is_other = !node.facts.bmc.empty() && node.facts.bmc != host_and_port(address).first;
    return (power_device(plan, node) == nullptr ? "BMC " : "CHANGES to BMC ") + address +
           (is_other ? " (but it REPORTS " + node.facts.bmc + ")" : "");
}

std::string watchdog_phrase(const PlannedNode& node) {
    const Watchdog& chosen = node.watchdog;
    if (chosen.name == "none") return "NONE, so no guarded VM runs there";
    if (chosen.needs_trust) return chosen.name;
    return chosen.name + (chosen.counts ? " (trusted)" : " (not trusted)");
}

Names message_phrases(const Plan& plan) {
    Names phrases;
    for (const NotifyTarget& target : plan.state.notify_targets)
        phrases.push_back("the target " + target.name);
    if (plan.messages.contains("notify_proxmox"))
        phrases.emplace_back("through Proxmox VE's notifications");
    if (plan.messages.contains("notify.mail"))
        phrases.push_back("mail to " + plan.messages.at("notify.mail") + " by " +
                          plan.messages.at("notify.smtp"));
    if (!plan.messages.empty()) phrases.emplace_back("one test message");
    return phrases.empty() ? Names{"NONE: nobody is told of a failure"} : phrases;
}

Names arming_phrases(const Plan& plan) {
    if (plan.state.armed == Armed::yes) return {"the cluster stays armed"};
    const std::string gap = arming_gap(plan);
    if (!ends_armed(plan))
        return {"NO, the cluster only observes" + (gap.empty() ? "" : ": " + gap)};
    if (gap.empty() && plan.is_for_one_node && !plan.choices.contains("arm"))
        return {"yes, if all nodes have joined and nothing is missing"};
    return {gap.empty() ? "yes: a lost node is fenced, and its guarded VMs restart elsewhere"
                        : "yes, although " + gap};
}

Names timing_phrases(const Plan& plan) {
    const Timing timing = timing_of(plan);
    Names phrases{"fence after " + text(timing.condemn_after) + " of silence",
                  "lease " + text(timing.lease), "wait " + text(timing.boot_grace) + " for a boot"};
    if (awaits_other_runs(plan) && plan.is_first_setup())
        phrases.emplace_back("the last node's plan may offer another lease");
    return phrases;
}

/// Empty where the cluster has enough nodes without a witness.
std::string witness_text(const Plan& plan) {
    Names phrases;
    for (const AgreedMember& member : wired_state(plan).members) {
        if (member.role != Role::witness) continue;
        const auto invited = std::ranges::find(plan.invited, member.name, &PlannedNode::name);
        if (invited != plan.invited.end())
            phrases.push_back(member.name + (invited->needs_token
                                                 ? ": invited, to join with a token"
                                                 : ": new, set up by ssh"));
        else
            phrases.push_back(member.name + (member.join_state == AgreedMember::JoinState::joined
                                                 ? ": in the cluster"
                                                 : ": has NOT joined"));
    }
    if (phrases.empty() && member_count(plan) == 2 && plan.token.empty())
        phrases = {"NONE: if one of the two nodes fails, the other has no majority"};
    return phrases.empty() ? "" : topic_text(plan, Topic::witness, "Witness", {phrases});
}

/// To a tenth, as inquestd reports it. Nothing: the VMs of some node stay down.
std::optional<double> slowest_seconds(const forecast::Forecast& all, forecast::Fault fault) {
    Duration slowest{};
    for (const forecast::NodeForecast& node : all.nodes) {
        const std::optional<Duration> length = node.after(fault).length;
        if (!length) return std::nullopt;
        slowest = std::max(slowest, *length);
    }
    return std::round(std::chrono::duration<double>(slowest).count() * 10) / 10;
}

Names forecast_phrases(const Plan& plan) {
    const forecast::Forecast all = planned_forecast(plan);
    Names phrases;
    for (const forecast::Fault fault : forecast::all_faults)
        phrases.push_back(title_of_fault(api::Word<api::ForecastFault>(word(fault))) + ": " +
                          outage_length(slowest_seconds(all, fault)));
    const bool is_on_ceph = is_on(plan, "ceph") && plan.state.vms.list.empty();
    phrases.front().insert(0, is_on_ceph ? "VMs on Ceph restart after " : "VMs restart after ");
    phrases.emplace_back("later with slow devices");
    return phrases;
}

}  // namespace

std::string plan_text(const Plan& plan) {
    const auto line_of = [&](Topic topic, const char* title, const Rows& rows = {}) {
        return topic_text(plan, topic, title, rows);
    };
    const auto bmc = [&](const PlannedNode& node) { return bmc_phrase(plan, node); };
    std::string shown = fmt::format("== Plan for {}the {}cluster {}\n",
                                    plan.is_for_one_node ? plan.nodes.front().name() + " in " : "",
                                    plan.state.founded() ? "" : "new ", plan.cluster);
    shown += line_of(Topic::nodes, "Nodes", {node_phrases(plan)});
    shown += line_of(Topic::paths, "Paths", path_rows(plan));
    if (plan.is_for_witness())
        return shown + line_of(Topic::fencing, "Fencing") +
               line_of(Topic::firewall, "Firewall", {firewall_phrases(plan)});
    shown += line_of(Topic::fencing, "Fencing", {by_node(plan, bmc)});
    shown += line_of(Topic::watchdogs, "Watchdogs", {by_node(plan, watchdog_phrase)});
    shown += line_of(Topic::recovery, "Recovery");
    shown += line_of(Topic::guests, "VMs");
    shown += line_of(Topic::messages, "Messages", {message_phrases(plan)});
    shown += line_of(Topic::firewall, "Firewall", {firewall_phrases(plan)});
    shown += line_of(Topic::arming, "Arming", {arming_phrases(plan)});
    shown += line_of(Topic::timing, "Timing", {timing_phrases(plan)});
    shown += witness_text(plan);
    // One node knows too little about the others for a forecast.
    return plan.is_for_one_node ? shown : shown + titled("   Forecast", {forecast_phrases(plan)});
}

}  // namespace inquest::cli::setup
