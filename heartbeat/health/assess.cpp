#include "heartbeat/health/assess.hpp"

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/causes.hpp"
#include "heartbeat/health/network_parts.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace inquest::health {
namespace {

/// An election, or the first lease after a start, is over before the other nodes hear of it.
constexpr Duration standing_settles = 30s;

std::string first_of(std::vector<std::string> clauses) {
    constexpr std::size_t named_max = 4;
    if (const std::size_t count = clauses.size(); count > named_max) {
        clauses.resize(named_max - 1);
        clauses.push_back(fmt::format("and {} more", count - clauses.size()));
    }
    return join(clauses, "; ");
}

Raised seen_here(const Replies& replies) {
    Raised raise{replies.status.node, replies.findings.machine};
    raise.all.insert(raise.all.end(), replies.findings.checked.begin(),
                     replies.findings.checked.end());
    // The last check may be minutes old, and the guard is ready only while VMs can start here.
    if (const api::Room* room = find_room(replies.vms, raise.self); room != nullptr && room->ready)
        std::erase_if(raise.all,
                      [](const Finding& one) { return has_code(one, "corosync-no-quorum"); });
    check_own_node(replies, raise);
    if (replies.status.removed) return raise;
    check_nodes(replies, raise);
    check_network(replies, raise);
    check_bonds(replies, raise);
    check_vms(replies, raise);
    const std::size_t known_without_quorum = raise.all.size();
    check_fencing(replies, raise);
    check_reserves(replies, raise);
    // Without a quorum these may be outdated, so only `doctor` shows them.
    if (replies.status.isolated || !replies.status.quorate) raise.all.resize(known_without_quorum);
    return raise;
}

/// Loss from one peer may lie at either end, because the warnings rise and clear one by one.
void narrow_suspects(Dated& one, const std::set<std::string>& ends, bool is_first) {
    std::set<std::string>& suspects = one.place.suspects;
    if (is_first) suspects = ends;
    std::erase_if(suspects, [&](const std::string& node) { return !ends.contains(node); });
    one.finding.node = suspects.size() == 1 ? *suspects.begin() : "";
}

/// Several nodes may see one fault. Every node merges them in the order of their names.
std::vector<Dated> merged(const Replies& replies, const std::vector<Finding>& own, Wall now) {
    std::map<std::string, const std::vector<Finding>*> by_node{{replies.status.node, &own}};
    for (const api::HostReport& report : replies.findings.peers) {
        const api::Peer* peer = find_peer(replies.status, report.node);
        if (peer != nullptr && is_up(*peer) && !peer->condemned)
            by_node[report.node] = &report.findings;
    }
    std::map<std::pair<std::string, std::string>, std::pair<Dated, std::set<std::string>>> by_key;
    for (const auto& [node, findings] : by_node) {
        for (const Finding& finding : *findings) {
            auto& [one, causes] = by_key[{finding.code, finding.subject}];
            if (one.row == nullptr)
                one = {finding_of_any(finding.code, finding), &row_of(finding), now};
            if (one.finding.node != finding.node) one.finding.node.clear();
            if (has_code(finding, "path-unreliable") && !finding.node.empty())
                narrow_suspects(one, {node, finding.node}, causes.empty());
            one.finding.severity = std::max(one.finding.severity, finding.severity);
            one.is_seen_here = one.is_seen_here || findings == &own;
            causes.insert(finding.cause);
        }
    }
    std::vector<Dated> all;
    for (auto& [key, value] : by_key) {
        value.first.finding.cause = first_of({value.second.begin(), value.second.end()});
        all.push_back(std::move(value.first));
    }
    return all;
}

/// The earliest onset that any node knows counts, so that it outlasts the restart of one.
std::map<std::string, Wall> add_onsets(const api::Findings& known, std::vector<Dated>& all) {
    std::map<std::string, Wall> onsets;
    for (const Dated& one : all) onsets[topic_of(one.finding)] = one.since;
    const auto take = [&](const std::vector<api::Onset>& list) {
        for (const api::Onset& onset : list) {
            if (const auto place = onsets.find(onset.topic); place != onsets.end())
                place->second =
                    std::min(place->second, parse_wall(onset.since).value_or(Wall::max()));
        }
    };
    take(known.onsets);
    for (const api::HostReport& report : known.peers) take(report.onsets);
    for (Dated& one : all) {
        one.since = onsets.at(topic_of(one.finding));
        one.finding.since = wall_phrase(one.since);
    }
    return onsets;
}

api::HostReport report_of(const std::string& node, const std::vector<Finding>& own,
                          const std::map<std::string, Wall>& onsets, Wall now) {
    api::HostReport report{.node = node};
    for (const Finding& finding : own) {
        const Row& row = row_of(finding);
        const bool may_pass =
            row.told == Told::failure && now - onsets.at(topic_of(finding)) < standing_settles;
        if (row.source != Source::cluster && (row.is & alone) == 0 && !may_pass)
            report.findings.push_back(finding);
    }
    for (const auto& [topic, since] : onsets) report.onsets.push_back({topic, wall_phrase(since)});
    return report;
}

/// A node without quorum cannot be muted, since its list hides all else.
std::optional<api::Mute> mute_of(const std::vector<api::Mute>& mutes, const Dated& one) {
    for (const api::Mute& mute : mutes) {
        if (mute.code == one.finding.code && (one.row->is & alone) == 0 &&
            (mute.subject.empty() || mute.subject == one.finding.subject))
            return mute;
    }
    return std::nullopt;
}

void count_for_exits(const Dated& one, Assessment& result) {
    const Severity severity = one.finding.severity;
    if (severity == Severity::advice) return;
    const bool fails_status = one.is_seen_here && one.row->status != StatusExit::healthy;
    if (fails_status) result.status_exit = std::max(result.status_exit, one.row->status);
    result.check = std::max(result.check, fails_status ? severity : Severity::warning);
}

bool is_cut_off_vm(const Finding& finding) { return has_code(finding, "vm-no-uplink"); }

/// A long list of effects is cut short, so these VMs come first.
void point_out_cut_off_vms(api::Item& item) {
    if (!has_code(item, "path-down") || std::ranges::none_of(item.effects, is_cut_off_vm)) return;
    std::ranges::stable_sort(item.effects, std::greater<>(), is_cut_off_vm);
    item.remedy += " `inquest vm list` says what becomes of each VM.";
}

/// A mute covers the effects of its finding, except for a VM that is down or cut off.
void fill_list(const std::vector<Dated>& all, Assessment& result) {
    api::Health& list = result.list;
    const std::vector<std::size_t> causes = first_causes(all);
    std::map<std::size_t, api::Item> items;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const Dated& one = all[i];
        const Dated& cause = all[causes[i]];
        const bool is_cut_off =
            is_cut_off_vm(one.finding) && (cause.row->is & (failed | alone)) == 0;
        const bool stands_alone =
            (is_cut_off && (cause.row->is & away) != 0) ||
            (mute_of(list.mutes, one) && !one.row->is_symptom) ||
            ((one.row->told == Told::outage || is_cut_off) && mute_of(list.mutes, cause));
        const std::size_t place = stands_alone ? i : causes[i];
        if (!items.contains(place))
            items[place] = {all[place].finding, {}, mute_of(list.mutes, all[place])};
        api::Item& item = items[place];
        item.severity = std::max(item.severity, one.finding.severity);
        if (place != i && !one.row->is_symptom) item.effects.push_back(one.finding);
        if (!item.mute) count_for_exits(one, result);
        if (causes[i] == i && !one.place.name.empty()) {
            const std::string& code = one.finding.code;
            result.failed_parts.push_back(
                {one.place.name, code.substr(code.find('-') + 1), one.finding.node});
        }
    }
    for (auto& [place, item] : items) {
        point_out_cut_off_vms(item);
        std::ranges::stable_sort(item.effects, std::greater<>(), &Finding::severity);
        (item.mute                           ? list.muted
         : item.severity == Severity::advice ? list.advice
                                             : list.findings)
            .push_back(std::move(item));
    }
    for (auto* some : {&list.findings, &list.muted})
        std::ranges::stable_sort(*some, std::greater<>(), &Finding::severity);
    list.state = list.findings.empty() ? Severity::ok : list.findings.front().severity;
}

/// Effects whose clauses differ only in the name of their subject.
struct LikeEffects {
    std::string pattern;  ///< the clause without that name
    std::string first;
    std::string cause;                  ///< empty, or with its colon
    std::vector<std::string> others{};  ///< their names
};

void add_effect(const Finding& effect, const std::string& cause, std::vector<LikeEffects>& all) {
    const std::string& what = effect.what;
    const std::size_t begin = std::min(what.find(effect.subject), what.size());
    std::string name = what.substr(begin, effect.subject.size());
    // "101 (web)" is one name.
    if (what.compare(begin + name.size(), 2, " (") == 0)
        name = what.substr(begin, what.find(')', begin) + 1 - begin);
    const std::string pattern = std::string(what).erase(begin, name.size()) + cause;
    const auto like = std::ranges::find(all, pattern, &LikeEffects::pattern);
    if (like == all.end())
        all.push_back({pattern, what, cause});
    else if (!name.empty())
        like->others.push_back(name);
}

}  // namespace

Assessment assess(const Replies& replies) {
    const api::Status& status = replies.status;
    const Wall now =
        std::chrono::floor<std::chrono::seconds>(parse_wall(status.time).value_or(Wall{}));
    Raised own = seen_here(replies);
    std::vector<Dated> all = merged(replies, own.all, now);
    Assessment result{
        .list = {.cluster = status.cluster, .node = status.node, .time = status.time},
        .report = report_of(status.node, own.all, add_onsets(replies.findings, all), now),
        .checks = std::move(own.checks)};
    std::erase_if(all, [&](const Dated& one) { return now - one.since < one.row->settles; });
    result.report.ends = path_ends(replies.paths);
    result.report.lost_uplinks = replies.findings.lost_uplinks;
    drop_gaps_of_lossy_paths(all, now);
    name_network_parts(replies, all);
    for (const api::Mute& mute : replies.findings.mutes) {
        if (parse_wall(mute.until) > now) result.list.mutes.push_back(mute);
    }
    fill_list(all, result);
    return result;
}

Assessment assess_silence(const std::string& node, const std::string& time,
                          const wire::ErrorMessage& error) {
    // The remedy of a machine's finding is a sentence already.
    const std::string remedy =
        (error.remedy.ends_with('.') ? "" : "On " + node + ": ") + error.remedy;
    const Finding finding =
        finding_of("daemon-silent", {.subject = node,
                                     .node = node,
                                     .what = "inquestd does not answer on " + node,
                                     .cause = error.what + ": " + error.why,
                                     .remedy = remedy,
                                     .since = time});
    Assessment result{.list = {.node = node, .time = time},
                      .checks = {check_of("inquestd", finding, node)}};
    fill_list({{finding, &row_of(finding), {}, true}}, result);
    return result;
}

bool describes_outage(const api::Item& item) { return !item.impact.empty() && !item.vms.empty(); }

std::string effects_of(const api::Item& item) {
    std::vector<LikeEffects> all;
    for (const Finding& effect : item.effects) {
        const Row& row = row_of(effect);
        // That a missing node takes no VMs is no news, nor a power cut beside a worse fault.
        const bool goes_without_saying =
            ((row_of(item).is & (away | alone)) != 0 && (row.is & closed) != 0) ||
            has_code(effect, "power-cut-no-failover");
        const bool is_in_impact = describes_outage(item) && row.told == Told::outage;
        // A dead path alone does not say why a node takes no VMs.
        const bool needs_cause = (row_of(item).is & cut) != 0 && (row.is & closed) != 0;
        if (effect.severity != Severity::advice && !goes_without_saying && !is_in_impact)
            add_effect(effect, needs_cause ? ": " + effect.cause : "", all);
    }
    std::vector<std::string> clauses;
    clauses.reserve(all.size());
    for (const LikeEffects& like : all) {
        const std::string more =
            like.others.empty() ? "" : ", likewise " + vm_listing({}, like.others);
        clauses.push_back(like.first + more + like.cause);
    }
    return first_of(clauses);
}

std::string summary_of(const api::Item& item) {
    const std::string more = describes_outage(item) ? item.impact : effects_of(item);
    return more.empty() ? item.what : item.what + " (" + more + ")";
}

}  // namespace inquest::health
