// Which figures a message gives for the downtimes.
#include "heartbeat/notify/message.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <chrono>
#include <string>
#include <vector>

namespace inquest::notify::downtimes_test {
namespace {

using namespace std::chrono_literals;
using incidents::Downtime;

constexpr Wall zero{1000h};

incidents::Event runs_again(Duration at, const char* cause, int ms) {
    return {.time = zero + at,
            .peer = "n3",
            .kind = "downtime",
            .to = "running",
            .facts = fmt::format("cause={} down_ms={} exact=yes on=n1 vm=web", cause, ms)};
}

Downtime shared(const char* vm, const char* cause, Duration begin, Duration end) {
    return {.vm = vm, .cause = cause, .begin = zero + begin, .end = zero + end};
}

Tracked ended(const Problem& problem, Duration begin) {
    return {.problem = problem, .begin = zero + begin, .end = zero + begin + 1s};
}

Observation in_cluster() {
    return {.cluster = "lab", .node = "n1", .has_quorum = true, .present = {"n1"}};
}

}  // namespace

TEST_CASE("message: a downtime has the figure of the cluster's history, once that has its end") {
    const Problem lost{.key = "node:n3", .node = "n3", .is_failure = true, .what = "n3 failed"};
    const News news{.begun = {Tracked{.problem = lost, .begin = zero + 101s}}, .time = zero + 120s};
    const std::vector events{runs_again(106s, "node", 5700)};
    std::vector history{shared("web", "crash", 10s, 20s), shared("web", "node", 100s, 105900ms)};
    CHECK_FALSE(is_history_behind(events, history));
    const Message message = compose(news, in_cluster(), events, history);
    CHECK(message.subject == "[lab] web was down for 5.9s; n3 failed");
    CHECK(message.body.find(", and then ran on n1.") != std::string::npos);

    history.back().end.reset();
    CHECK(is_history_behind(events, history));
    CHECK(compose(news, in_cluster(), events, history).subject ==
          "[lab] web was down for 5.7s; n3 failed");
}

TEST_CASE("message: a power cut and a crash after it both count, and each has its own time") {
    const std::vector events{runs_again(110s, "start", 9000), runs_again(114s, "crash", 2000)};
    const Problem crash = problem_in(events.back(), in_cluster()).value();
    const News news{.ended = {ended(crash, 115s), ended(power_cut("n1"), 105s)},
                    .time = zero + 150s};
    std::vector history{shared("db", "node", 40s, 108s), shared("web", "node", 40s, 110s),
                        shared("web", "crash", 112s, 114s)};
    history[0].is_exact = history[1].is_exact = false;
    const Message message = compose(news, in_cluster(), events, history);
    CHECK(message.subject ==
          "[lab] Resolved: db was down for up to 1m08s, web for up to 1m12s; the whole cluster "
          "restarted after a power cut or a crash; web failed on n3");
    CHECK(message.body.find(":40 or soon after: the whole cluster restarted") != std::string::npos);
    CHECK(message.body.find(":52 web failed on n3") != std::string::npos);
}

TEST_CASE("message: the end of a lost quorum has each downtime, and hides no new warning") {
    Tracked quorum = ended(
        {.key = "node:n1", .node = "n1", .is_failure = true, .over = "n1 has a quorum again"}, 40s);
    quorum.told_begin = {"mail"};
    const Tracked cable{.problem = {.what = "lan-b is down"}};
    std::vector history{shared("db", "node", 40s, 100s), shared("web", "quorum", 80s, 100s)};
    history[0].is_exact = history[1].is_exact = false;
    const News news{.begun = {cable}, .ended = {quorum}, .time = zero + 130s};
    CHECK(compose(news, in_cluster(), {}, history).subject ==
          "[lab] db was down for up to 1m00s, web for up to 20s; lan-b is down; n1 has a quorum "
          "again");
}

TEST_CASE("message: a boot that is told late brings no earlier downtime of a VM with it") {
    const std::vector events{runs_again(106s, "node", 6000), runs_again(310s, "node", 10000)};
    const Problem down{.key = "down:web", .vm = "web", .is_failure = true};
    const News news{.ended = {ended(down, 301s), ended(unclean_boot("n1"), 45s)},
                    .time = zero + 350s};
    const Message message = compose(news, in_cluster(), events, {});
    CHECK(message.subject.starts_with("[lab] Resolved: web was down for 10s; n1 booted"));
    CHECK(message.body.find("runs again") == message.body.rfind("runs again"));
}

TEST_CASE("message: a node's boot is not dated by the downtime of its VM") {
    std::vector history{shared("web", "node", 10s, 50s)};
    history[0].node = "n1";
    history[0].is_exact = false;
    const News news{.ended = {ended(unclean_boot("n1"), 45s)}, .time = zero + 200s};
    CHECK(compose(news, in_cluster(), {}, history).body.find(":45 n1 booted") != std::string::npos);
}

}  // namespace inquest::notify::downtimes_test
