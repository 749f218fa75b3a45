#include "heartbeat/notify/daemon/notifier.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/health/host/asking.hpp"
#include "heartbeat/incidents/account.hpp"
#include "heartbeat/notify/daemon/delivery.hpp"
#include "heartbeat/notify/message.hpp"
#include "heartbeat/notify/target.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <iterator>
#include <set>
#include <unistd.h>
#include <utility>

namespace inquest::notify {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(NodeRecord, cluster, node, targets, errors,
                                                incarnation, is_in_maintenance, is_running, boots)

namespace {

using namespace std::chrono_literals;
using nlohmann::json;

constexpr const char* state_file = "notify.json";
constexpr std::size_t state_bytes_max = 16 << 20;
/// The replies beside the status are long, so they are asked for seldom, and after an event.
constexpr std::uint64_t slow_ticks = 15;
/// By then a node that has joined a quorum has applied what it missed.
constexpr std::uint64_t catch_up_ticks = 5;
/// A message waits so long for the cluster's history. With its delivery, that fits one turn.
constexpr std::uint64_t held_ticks_max = 5;

/// False after `inquest reset-node`.
bool is_node(const Folders& folders) {
    return ::access((folders.etc / "cluster.toml").c_str(), F_OK) == 0 || errno != ENOENT;
}

std::vector<incidents::Downtime> shared_downtimes(const Folders& folders, Wall now) {
    incidents::VmHistory history;
    history.merge(
        files::read_whole(folders.run / incidents::vm_history_file, incidents::vm_history_bytes_max)
            .value_or(""));
    return incidents::Account(history, now).downtimes();
}

}  // namespace

bool has_ended(const Delivery& delivery) {
    return delivery.wait_for(0s) == std::future_status::ready;
}

Notifier::Notifier(Folders folders) : folders_(std::move(folders)), daemon_(folders_.run) {
    load();
}

void Notifier::load() {
    const auto text = files::read_own_file(folders_.state / state_file, state_bytes_max);
    if (!text) return service::log_warning(program_name, text.error());
    if (!*text) return;
    saved_ = **text;
    try {
        const json stored = json::parse(saved_);
        stored.at("node").get_to(record_);
        tracker_.restore(stored.at("problems"), started_);
        was_killed_ = record_.is_running;

    } catch (const json::exception&) {
        service::log_warning(program_name, "notify.json is damaged, so a message may come twice");
    }
}

void Notifier::save() {
    const bool is_unused = saved_.empty() && record_.targets.empty() && record_.errors.empty();
    if (is_unused || !is_node(folders_)) return;
    const std::string text = json{{"node", record_}, {"problems", tracker_.saved()}}.dump(
        -1, ' ', false, json::error_handler_t::replace);
    // A state disk that hangs is a problem to tell of, so it must not hold this thread.
    if (saving_.valid() && !has_ended(saving_)) return;
    if (const auto error = saving_.valid() ? saving_.get() : std::nullopt)
        service::log_warning(program_name, error->message);
    if (std::exchange(saved_, text) == text) return;
    saving_ = std::async(std::launch::async, [text, file = folders_.state / state_file] {
        return files::write_own_file(file, text, files::Readers::owner);
    });
}

void Notifier::read_targets() {
    const auto ledger = daemon_.ask({.verb = wire::Verb::ledger});
    if (!is_node(folders_) || (ledger && ledger->value("removed", false)))
        record_ = {};
    else if (ledger && ledger->contains("notify") && ledger->value("level", 0) >= 3) {
        const auto before = record_.targets;
        ledger->at("notify").get_to(record_.targets);
        ledger->at("cluster").get_to(record_.cluster);
        ledger->at("node").get_to(record_.node);
        for (const auto& [name, settings] : before) {
            if (record_.targets.contains(name) && record_.targets.at(name) == settings) continue;
            record_.errors.erase(name);
            tracker_.retry_soon(name);
        }
    }
    if (!record_.targets.empty()) return;
    tracker_ = {};
    record_.incarnation = 0;
}

void Notifier::ask_slow_replies() {
    const auto vms = api::ask<api::Vms>(folders_.run);
    const auto paths = api::ask<api::Paths>(folders_.run);
    const auto findings = api::ask<api::Findings>(folders_.run);
    if (!vms || !paths || !findings) return;
    slow_ = {*vms, *paths, *findings};
    slow_due_ = ticks_ + slow_ticks;
}

Observation Notifier::observe_cluster() {
    const auto status = api::ask<api::Status>(folders_.run);
    if (status && ticks_ >= slow_due_) ask_slow_replies();
    if (!status || !slow_) {
        Observation blind{.cluster = record_.cluster, .node = record_.node};
        if (!record_.is_in_maintenance) blind.problems.push_back(silent_daemon(record_.node));
        had_quorum_ = false;
        return blind;
    }
    const api::Health list =
        health::assess({*status, slow_->vms, slow_->paths, slow_->findings}).list;
    Observation seen = observe(*status, list, had_quorum_);
    if (!seen.has_quorum) return seen;
    had_quorum_ = true;
    observe_boots(*status, seen);
    record_.is_in_maintenance = status->maintenance;
    return seen;
}

void Notifier::observe_boots(const api::Status& status, Observation& seen) {
    const auto boot = std::exchange(record_.incarnation, status.incarnation);
    const Boots boots = boots_of(status);
    if (std::exchange(was_killed_, false) && boot != 0 && boot != record_.incarnation &&
        !record_.is_in_maintenance) {
        if (have_all_rebooted(record_.boots, boots))
            cold_start_due_ = ticks_ + catch_up_ticks;
        else
            seen.problems.push_back(unclean_boot(seen.node));
    }
    for (const auto& [name, incarnation] : boots) record_.boots[name] = incarnation;
    if (!cold_start_due_ || ticks_ < *cold_start_due_) return;
    cold_start_due_.reset();
    if (auto problem = problem_of_cold_start(seen.node, boots, daemon_.story_since(started_ - 1h)))
        seen.problems.push_back(std::move(*problem));
}

void Notifier::tick() {
    finish_deliveries();
    // Without a socket to ask on, inquestd would seem to be down.
    if (service::current_shortage()) return;
    // The records of the last week say which problems people know of.
    const std::vector<incidents::Event> events = daemon_.new_events(started_ - 7 * 24h);
    const bool has_change = std::ranges::any_of(events, [](const incidents::Event& event) {
        return accepted_entry(event) == EntryFact::notify_target;
    });
    if (ticks_++ % slow_ticks == 0 || has_change) read_targets();
    record_.is_running = true;
    if (record_.targets.empty()) return save();
    if (!events.empty()) slow_due_ = 0;
    Observation seen = observe_cluster();
    for (const incidents::Event& event : events) {
        if (auto problem = event.time >= started_ ? problem_in(event, seen) : std::nullopt)
            seen.problems.push_back(std::move(*problem));
    }
    std::set<std::string> names;
    for (const auto& [name, settings] : record_.targets) names.insert(name);
    const Wall now = wall_now();
    started_ = std::min(started_, now);
    tracker_.update(seen, names, now);
    for (const incidents::Event& event : events) {
        const std::string target(fact(event.facts, "notified"));
        if (event.kind == "agreed" && !target.empty() &&
            (event.peer != seen.node || event.time < started_))
            tracker_.delivered(target, fact(event.facts, "topics"), event.time);
    }
    start_deliveries(seen, now);
    save();
}

void Notifier::start_deliveries(const Observation& seen, Wall now) {
    for (const auto& [name, settings] : record_.targets) {
        const auto news = sending_.contains(name) ? std::nullopt : tracker_.due(name, now);
        held_[name] = news ? held_[name] + 1 : 0;
        if (!news) continue;
        const std::vector<incidents::Event> events = daemon_.story_since(story_begin(*news));
        std::vector<incidents::Downtime> shared;
        if (seen.has_quorum) {
            shared = shared_downtimes(folders_, now);
            if (held_[name] <= held_ticks_max && is_history_behind(events, shared)) continue;
        }
        const Message message = compose(*news, seen, events, shared);
        service::log_line(program_name,
                          fmt::format("target={} sending: {}", name, message.subject));
        sending_[name] = {
            *news, seen.has_quorum,
            std::async(std::launch::async, deliver, folders_.etc, name, settings, message)};
    }
}

void Notifier::finish_deliveries() {
    for (auto place = sending_.begin(); place != sending_.end();) {
        if (!has_ended((place++)->second.delivery)) continue;
        auto ended = sending_.extract(std::prev(place));
        const std::string& target = ended.key();
        Sending& sent = ended.mapped();
        const std::optional<Error> error = sent.delivery.get();
        record(target, error);
        if (error) {
            tracker_.failed(target, wall_now());
            continue;
        }
        for (const std::string& topics : topics_of(sent.news)) {
            tracker_.delivered(target, topics, sent.news.time,
                               sent.has_quorum ? Recorded::yes : Recorded::no);
            // What a node says without quorum does not replace the message of the majority.
            if (sent.has_quorum)
                daemon_.ask({.verb = wire::Verb::ask,
                             .change = Notified{target, topics},
                             .within = turn_length});
        }
    }
}

void Notifier::stop() {
    for (const auto& [name, sending] : sending_) sending.delivery.wait();
    finish_deliveries();
    record_.is_running = was_killed_;
    if (saving_.valid()) saving_.wait();
    save();
}

Delivery Notifier::test(const std::string& target) {
    read_targets();
    tracker_.retry_soon(target);
    const auto known = record_.targets.find(target);
    if (known == record_.targets.end())
        return std::async(std::launch::async,
                          [] { return std::optional(Error{"no such target"}); });
    return std::async(std::launch::async, deliver, folders_.etc, target, known->second,
                      test_message(record_.cluster, record_.node, wall_now()));
}

void Notifier::record(const std::string& target, const std::optional<Error>& error) {
    if (!error) {
        record_.errors.erase(target);
        return service::log_line(program_name, fmt::format("target={} delivered", target));
    }
    record_.errors[target] =
        fmt::format("the delivery at {} failed: {}", wall_phrase(wall_now()), error->message);
    service::log_error(program_name, fmt::format("target={} failed: {}", target, error->message));
}

json Notifier::report() {
    read_targets();
    const auto error_of = [&](const std::string& name) {
        return record_.errors.contains(name) ? record_.errors.at(name) : "";
    };
    json targets = json::array();
    for (const auto& [name, settings] : record_.targets) {
        const auto target = parse_settings(settings);
        const auto missing = missing_for(folders_.etc, name, settings);
        targets.push_back({{"name", name},
                           {"what", target ? describe(*target) : "unknown"},
                           {"settings", settings},
                           {"untold", tracker_.untold(name)},
                           {"error", missing ? missing->message : error_of(name)}});
    }
    return {{"targets", targets}, {"alerts_error", error_of(alerts_target)}};
}

}  // namespace inquest::notify
