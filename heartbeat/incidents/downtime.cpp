#include "heartbeat/incidents/downtime.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace inquest::incidents {
namespace {

constexpr std::size_t vms_named_max = 3;

std::string still_text(const std::set<std::string>& vms, const char* state) {
    if (vms.size() > vms_named_max) return fmt::format("{} VMs are {}", vms.size(), state);
    return fmt::format("{} {} {}", listing(std::vector(vms.begin(), vms.end())),
                       vms.size() == 1 ? "is" : "are", state);
}

struct Total {
    Duration length{};
    bool is_exact = true;
};

std::string totals_text(const std::map<std::string, Total>& totals) {
    Duration longest{};
    std::vector<std::string> parts;
    for (const auto& [vm, total] : totals) {
        longest = std::max(longest, total.length);
        parts.push_back(fmt::format("{} {}for {}{}", vm, parts.empty() ? "was down " : "",
                                    total.is_exact ? "" : "up to ", format_duration(total.length)));
    }
    if (parts.size() <= vms_named_max) return join(parts, ", ");
    return fmt::format("{} VMs were down for up to {}", parts.size(), format_duration(longest));
}

}  // namespace

std::optional<Downtime> downtime_in(const Event& event) {
    if (event.kind != "downtime") return std::nullopt;
    const std::string_view written = fact(event.facts, "down_ms"), on = fact(event.facts, "on");
    const std::int64_t ms = leading_number<std::int64_t>(written).value_or(0);
    const auto length = std::clamp<std::chrono::milliseconds>(std::chrono::milliseconds(ms), {},
                                                              std::chrono::years(50));
    return Downtime{.vm = fact_of(event, "vm"),
                    .node = event.peer,
                    .cause = std::string(fact(event.facts, "cause")),
                    .begin = event.time - length,
                    .end = event.to == "down" ? std::nullopt : std::optional(event.time),
                    .is_exact = fact(event.facts, "exact") == "yes",
                    .new_node = std::string(on == "-" ? "" : on)};
}

bool ends_gap(const Event& event) {
    return event.kind == word(Transition::Kind::lease) && event.to == "granted";
}

std::vector<Downtime> downtimes_of(std::span<const Event> events) {
    std::vector<Downtime> all;
    std::map<std::string, Downtime> open;
    for (const Event& event : events) {
        // inquestd forgets its open downtimes when it restarts, so close them here.
        if (ends_gap(event) && event.from == "none") {
            for (auto& [vm, left] : std::exchange(open, {})) {
                left.end = std::max(left.begin, event.time);
                left.is_exact = false;
                all.push_back(std::move(left));
            }
        }
        auto one = downtime_in(event);
        if (!one) continue;
        open.erase(one->vm);
        if (!one->end)
            open.emplace(one->vm, *one);
        else if (one->end != one->begin)
            all.push_back(std::move(*one));
    }
    for (auto& [vm, lasting] : open) all.push_back(std::move(lasting));
    std::stable_sort(all.begin(), all.end(),
                     [](const Downtime& a, const Downtime& b) { return a.begin < b.begin; });
    return all;
}

bool is_planned(std::string_view cause) {
    return cause == "move" || cause == "pause" || cause == "user";
}

std::string_view cause_phrase(std::string_view cause) {
    if (cause == "node") return "its node failed";
    if (cause == "quorum") return "the cluster had no quorum";
    if (cause == "crash") return "it crashed";
    if (cause == "health") return "it failed its health check";
    if (cause == "storage") return "its storage failed or was full";
    if (cause == "network") return "its network had no uplink";
    if (cause == "start") return "it did not start";
    if (cause == "move") return "it moved";
    if (cause == "pause") return "it was paused";
    if (cause == "user") return "a user restarted it";
    return "no node reported it as running";
}

std::string cost_text(const std::vector<Downtime>& downtimes) {
    std::set<std::string> down, unknown;
    std::map<std::string, Total> totals;
    for (const Downtime& one : downtimes) {
        if (!one.end) (one.cause == "unknown" ? unknown : down).insert(one.vm);
    }
    for (const Downtime& one : downtimes) {
        if (down.contains(one.vm) || unknown.contains(one.vm)) continue;
        totals[one.vm].length += *one.end - one.begin;
        totals[one.vm].is_exact &= one.is_exact;
    }
    std::vector<std::string> parts;
    if (!down.empty()) parts.push_back(still_text(down, "down"));
    if (!unknown.empty()) parts.push_back(still_text(unknown, "not known to run"));
    if (!totals.empty()) parts.push_back(totals_text(totals));
    return join(parts, "; ");
}

}  // namespace inquest::incidents
