// Which of the cluster's actions a message lists.
#include "heartbeat/incidents/old_sentences.hpp"
#include "heartbeat/notify/message.hpp"

#include <doctest/doctest.h>

namespace inquest::notify::actions_test {

TEST_CASE("message: one about VM 100 has no action on VM 1000") {
    News news;
    Problem& problem = news.begun.emplace_back().problem;
    problem.vm = "100";
    problem.is_failure = true;
    std::vector<incidents::Event> events;
    for (const char* sentence : {"100 crashed on n1", "1000 crashed on n2"})
        events.push_back(
            incidents::with_old_facts({.kind = "agreed", .to = "accepted", .reason = sentence}));
    const std::string body = compose(news, {}, events).body;
    CHECK(body.find("100 crashed on n1") != std::string::npos);
    CHECK(body.find("1000") == std::string::npos);
}

TEST_CASE("message: a fence device's result is listed once") {
    const News news{.begun = {Tracked{.problem = unclean_boot("n2")}}};
    const std::string result = "bmc-n2 has switched n2 off, confirmed by n1";
    std::vector events(
        2, incidents::with_old_facts({.kind = "agreed", .to = "accepted", .reason = result}));
    events[1].time += std::chrono::seconds(3);
    const std::string body = compose(news, {}, events).body;
    CHECK(body.find(result) != std::string::npos);
    CHECK(body.find(result) == body.rfind(result));
}

}  // namespace inquest::notify::actions_test
