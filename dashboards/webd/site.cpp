#include "dashboards/webd/site.hpp"

#include "dashboards/webd/address.hpp"
#include "dashboards/webd/metrics.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/printable.hpp"
#include "heartbeat/incidents/account.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <iterator>
#include <memory>
#include <prometheus/text_serializer.h>
#include <set>
#include <utility>

namespace inquest::web {
namespace {

using namespace std::chrono_literals;

constexpr Duration patience = 5s;
constexpr Duration since_default = 24h;

/// Events of one answer; older ones are left out.
constexpr std::size_t events_max = 2000;
/// What incidents are made of: a busy week.
constexpr std::size_t past_max = 50'000;

unsigned status_of(wire::Exit exit) {
    return exit == wire::Exit::usage ? 404 : exit == wire::Exit::not_permitted ? 403 : 503;
}

Response refused(const wire::ErrorReply& refusal) {
    return {status_of(refusal.exit), "application/json", wire::to_text(refusal)};
}

std::set<std::string> vm_labels(const std::vector<prometheus::MetricFamily>& families) {
    std::set<std::string> names;
    for (const prometheus::MetricFamily& family : families) {
        for (const prometheus::ClientMetric& metric : family.metric) {
            for (const auto& label : metric.label) {
                if (label.name == "vm") names.insert(label.value);
            }
        }
    }
    return names;
}

void escape_labels(std::vector<prometheus::MetricFamily>& families) {
    for (prometheus::MetricFamily& family : families) {
        for (prometheus::ClientMetric& metric : family.metric) {
            for (auto& label : metric.label) label.value = escape_controls(label.value);
        }
    }
}

Response not_found() {
    return refused({{"not found", "no page, document or node has this address",
                     "begin at /, or see docs/monitoring.md"},
                    wire::Exit::usage});
}

std::string list_of(std::size_t count, const std::function<std::string(std::size_t)>& item) {
    std::string all = "[";
    for (std::size_t i = 0; i < count; ++i) all += (i == 0 ? "" : ",") + item(i);
    return all + "]";
}

/// Oldest first.
Response draw_events(const std::vector<std::string>& events) {
    const std::size_t shown = std::min(events.size(), events_max);
    const std::size_t first = events.size() - shown;
    return {.body = list_of(
                shown, [&](std::size_t i) { return incidents::with_entry(events[first + i]); })};
}

/// Newest first.
Response draw_incidents(const std::vector<std::string>& texts, const std::filesystem::path& run,
                        Duration back) {
    std::vector<incidents::Event> events;
    for (const std::string& text : texts) {
        if (auto event = incidents::parse_event(text)) events.push_back(std::move(*event));
    }
    incidents::VmHistory history;
    history.merge(
        files::read_whole(run / incidents::vm_history_file, incidents::vm_history_bytes_max)
            .value_or(""));
    const Wall now = std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now());
    const auto all = incidents::Account(history, now).incidents(events, now - back);
    return {.body = list_of(all.size(),
                            [&](std::size_t i) { return to_json(all[all.size() - 1 - i]); })};
}

}  // namespace

Site::Site(boost::asio::io_context& io, std::filesystem::path run,
           const std::filesystem::path& page, Pictures& pictures, Tallies& tallies,
           const PathSampler& sampler)
    : io_(io),
      run_(std::move(run)),
      page_(read_page(page)),
      pictures_(pictures),
      tallies_(tallies),
      sampler_(sampler) {}

void Site::answer(std::string_view target, const Reply& reply, const std::string& visitor) {
    const Route route = route_of(target);
    if (route.kind == Route::Kind::events || route.kind == Route::Kind::incidents)
        return answer_in_turn(event_readers_, visitor, route, reply);
    if (route.kind == Route::Kind::explain)
        return answer_in_turn(explainers_, visitor, route, reply);
    answer_now(route, reply);
}

void Site::answer_in_turn(Turns& turns, const std::string& visitor, const Route& route,
                          const Reply& reply) {
    const Reply finish = [&turns, reply](Response response) {
        reply(std::move(response));
        turns.finish();
    };
    if (!turns.add(visitor, [this, route, finish] { answer_now(route, finish); }))
        reply(
            refused({{"request refused", "too many requests are waiting", "try again in a moment"},
                     wire::Exit::failed}));
}

void Site::answer_now(const Route& route, const Reply& reply) {
    using Kind = Route::Kind;
    switch (route.kind) {
        case Kind::no_path: return reply({400, "text/plain", "the request has no path\n"});
        case Kind::unknown: return reply(not_found());
        case Kind::metrics: return metrics(reply);
        case Kind::health:
            return pictures_.look([this, reply](const Shown& shown) {
                reply({.body = pictures_.health_json(shown)});
            });
        case Kind::status: return document(&ReplyTexts::status, reply);
        case Kind::paths: return document(&ReplyTexts::paths, reply);
        case Kind::path_history: return reply({.body = sampler_.document()});
        case Kind::vms: return document(&ReplyTexts::vms, reply);
        case Kind::events:
        case Kind::incidents: return past(route, reply);
        case Kind::explain: return explain(route.name, reply);
        case Kind::file: break;
    }
    const auto file = page_.find(route.name);
    if (file == page_.end()) return reply(not_found());
    reply({200, std::string(file->second.type), file->second.bytes});
}

void Site::document(Part part, const Reply& reply) {
    pictures_.look([part, reply](const Shown& shown) {
        reply(shown ? Response{.body = (**shown).texts.*part} : refused(shown.error()));
    });
}

void Site::metrics(const Reply& reply) {
    pictures_.look([this, reply](const Shown& shown) {
        if (!shown) return reply(refused(shown.error()));
        try {
            std::vector<prometheus::MetricFamily> all = metrics_of(**shown);
            const auto now = std::chrono::system_clock::now();
            for (const std::string& vm : vm_labels(all)) tallies_.expect_vm(vm, now);
            tallies_.forget_old_vms(now);
            std::vector<prometheus::MetricFamily> counted = tallies_.metrics();
            std::move(counted.begin(), counted.end(), std::back_inserter(all));
            escape_labels(all);
            reply({200, "text/plain; version=0.0.4; charset=utf-8",
                   prometheus::TextSerializer().Serialize(all)});
        } catch (const nlohmann::json::exception& error) {
            reply(refused(invalid_reply(error.what())));
        }
    });
}

void Site::explain(const std::string& name, const Reply& reply) {
    ask(io_, run_, {.verb = wire::Verb::explain, .node = name}, patience, [reply](Message message) {
        reply(message ? Response{.body = std::move(*message)} : refused(message.error()));
        return More::no;
    });
}

void Site::past(const Route& route, const Reply& reply) {
    const auto since = seconds_of(route.query, "since");
    if (!since) {
        return reply({400, "application/json",
                      wire::to_text(
                          wire::ErrorReply{{"request refused", "`since` is not a number of seconds",
                                            "use the form ?since=86400"},
                                           wire::Exit::usage})});
    }
    const auto events = std::make_shared<std::deque<std::string>>();
    const Duration back = std::min<Duration>(since->value_or(since_default), wire::since_max);
    const auto draw = [kind = route.kind, run = run_, back](const std::vector<std::string>& texts) {
        return kind == Route::Kind::events ? draw_events(texts) : draw_incidents(texts, run, back);
    };
    ask(io_, run_,
        {.verb = wire::Verb::events, .since = std::chrono::floor<std::chrono::milliseconds>(back)},
        patience, [events, draw, reply](Message message) {
            const bool is_last = !message || *message == wire::end_of_events;
            if (!is_last) {
                if (events->size() == past_max) events->pop_front();
                events->push_back(std::move(*message));
                return More::yes;
            }
            reply(message ? draw({std::make_move_iterator(events->begin()),
                                  std::make_move_iterator(events->end())})
                          : refused(message.error()));
            return More::no;
        });
}

}  // namespace inquest::web
