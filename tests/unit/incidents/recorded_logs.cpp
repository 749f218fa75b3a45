// Logs of real clusters. recorded_events.jsonl is `inquest events --json` on n1 at the end of
// tests/netns/vms/test_availability.py: a failover, a stop, a rename, a move and path faults.
#include "heartbeat/incidents/old_sentences.hpp"
#include "heartbeat/incidents/past.hpp"
#include "heartbeat/incidents/timeline.hpp"
#include "tests/unit/incidents/own_incidents.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <fstream>
#include <string>
#include <vector>

namespace inquest::incidents::recorded_logs_test {
namespace {

constexpr const char* recording = "unit/incidents/recorded_events.jsonl";

std::vector<Event> read_log(const std::string& name,
                            const nlohmann::json& patch = nlohmann::json::object()) {
    std::vector<Event> events;
    std::ifstream file(RECORDED_REPLIES "/" + name);
    for (std::string line; std::getline(file, line);) {
        auto json = nlohmann::json::parse(line);
        json.merge_patch(patch);
        events.push_back(parse_event(json.dump()).value());
    }
    REQUIRE(events.size() > 50);
    return events;
}

/// All that the programs conclude from a log.
std::string conclusions(const std::vector<Event>& events) {
    const Past past = look_back(events, events.back().time);
    std::string text;
    for (Incident& incident : own_incidents(events)) {
        // A headline may quote a verdict's sentence.
        for (NodeFault& fault : incident.faults) fault.reason.clear();
        text += to_json(incident) + timeline_of(incident, events);
    }
    for (const Availability& path : past.paths)
        text += fmt::format("{} {}\n", path.path, path.share);
    for (const auto& vm : vm_availability(events, {{"Windows 10", true}}, past.begin, past.end))
        text += fmt::format("{} {} {}\n", vm.vm, vm.wanted.count(), vm.down.count());
    return text;
}

}  // namespace

TEST_CASE("recorded log: without its sentences it gives the same incidents and availability") {
    const std::string blanked = conclusions(read_log(recording, {{"reason", ""}}));
    CHECK(blanked == conclusions(read_log(recording)));
    CAPTURE(blanked);
    for (const char* part :
         {"vm1 was down", "vm1 was reassigned", "fenced by", "unplug n1 lan-b", "no heartbeats on"})
        CHECK(blanked.find(part) != std::string::npos);
    CHECK(blanked.find("\nvm1 ") == std::string::npos);
}

TEST_CASE("recorded log: its entries give the same with only their sentences, as 0.4 stored them") {
    std::vector<Event> events = read_log(recording);
    for (Event& event : events) {
        if (event.kind != "agreed") continue;
        const EntryFact stored = accepted_entry(event);
        event.facts.clear();
        event = with_old_facts(event);
        CHECK_MESSAGE(accepted_entry(event) == stored, event.reason);
    }
    CHECK(conclusions(events) == conclusions(read_log(recording)));
}

TEST_CASE("recorded log: that of 0.4 gives the incidents that 0.4 listed") {
    std::ifstream file(RECORDED_REPLIES "/compat/095efd3/json/incident_list.json");
    std::vector<std::string> then, today;
    for (std::string line; std::getline(file, line);) then.push_back(line);
    for (const Incident& one : own_incidents(read_log("compat/095efd3/json/events_since_1h.json")))
        today.push_back(to_json(one));
    CHECK(today == then);
}

TEST_CASE("recorded log: the pages get the entry of an old event") {
    CHECK(with_entry(R"({"time":"2026-12-20T00:00:00Z","event":"agreed","reason":"took bytes 0"})")
              .ends_with(R"("entry":"definition-part"})"));
}

}  // namespace inquest::incidents::recorded_logs_test
