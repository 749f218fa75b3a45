#include "heartbeat/cli/commands/fence_retry.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/waiting.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// A probe ends within 20 s, and the retry may have to wait for one that is running.
constexpr Duration probe_retry_time = std::chrono::seconds(45);

std::optional<Duration> newest_probe_failure(
    const api::Status& status, const std::function<bool(const api::FenceProbe&)>& matters) {
    std::optional<Duration> newest;
    for (const api::FenceProbe& probe : status.fence) {
        if (probe.age && probe.ready != true && matters(probe))
            newest = std::min(*probe.age, newest.value_or(*probe.age));
    }
    return newest;
}

}  // namespace

Or<api::Answer<api::Status>> status_after_retry(
    const Command& command, const std::function<bool(const api::FenceProbe&)>& matters) {
    auto status = ask<api::Status>(command);
    if (!status || !newest_probe_failure(*status, matters)) return status;
    if (!ask(command, {.verb = wire::Verb::probe})) return status;
    if (::isatty(STDERR_FILENO) == 1) say("Probing the failed fence devices again...\n");
    const Duration limit = std::min(probe_retry_time, Waiting(command.life.timeout).left());
    const auto began = std::chrono::steady_clock::now();
    for (;;) {
        std::this_thread::sleep_for(std::chrono::milliseconds(200));
        const auto waited = std::chrono::steady_clock::now() - began;
        status = ask<api::Status>(command);
        if (!status || waited >= limit) return status;
        const auto age = newest_probe_failure(*status, matters);
        if (!age || *age < waited) return status;
    }
}

}  // namespace inquest::cli
