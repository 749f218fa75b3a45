#include "heartbeat/core/node/transition.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {

namespace {

/// bond=bond0 leg=eth1 state=broken reason="no carrier" path=lan-a
std::string leg_line(const Transition& transition) {
    const std::string reason =
        transition.reason.empty() ? "" : fmt::format(" reason=\"{}\"", transition.reason);
    return fmt::format("{} state={}{} path={}", transition.facts, transition.to, reason,
                       transition.path);
}

/// A space between quotes does not end a fact.
std::string_view first_fact(std::string_view facts) {
    bool is_quoted = false;
    std::size_t end = 0;
    for (; end < facts.size() && (is_quoted || facts[end] != ' '); ++end) {
        if (facts[end] == '"') is_quoted = !is_quoted;
        if (is_quoted && facts[end] == '\\') ++end;
    }
    return facts.substr(0, end);
}

}  // namespace

std::string_view fact(std::string_view facts, std::string_view key) {
    while (!facts.empty()) {
        const std::string_view word = first_fact(facts);
        if (word.size() > key.size() && word.starts_with(key) && word[key.size()] == '=')
            return word.substr(key.size() + 1);
        facts.remove_prefix(std::min(word.size() + 1, facts.size()));
    }
    return {};
}

std::string log_line(const Transition& transition) {
    std::string line = fmt::format("peer={}", transition.peer);
    switch (transition.kind) {
        case Transition::Kind::path:
            line += fmt::format(" path={} state={}->{}", transition.path, transition.from,
                                transition.to);
            break;
        case Transition::Kind::verdict:
            line += fmt::format(" verdict={}->{}", transition.from, transition.to);
            break;
        case Transition::Kind::stall:
        case Transition::Kind::member:
        case Transition::Kind::coordinator:
        case Transition::Kind::lease:
        case Transition::Kind::watchdog:
        case Transition::Kind::space:
        case Transition::Kind::fencing:
            line +=
                fmt::format(" {}={}->{}", word(transition.kind), transition.from, transition.to);
            break;
        case Transition::Kind::vm:
            line += fmt::format(" finding={}->{}", transition.from, transition.to);
            break;
        case Transition::Kind::detour:
            line += fmt::format(" path={} detour={}->{}", transition.path, transition.from,
                                transition.to);
            break;
        case Transition::Kind::leg: return leg_line(transition);
        case Transition::Kind::flapping:
            line += transition.path.empty() ? "" : fmt::format(" path={}", transition.path);
            line += fmt::format(" flapping={}->{}", transition.from, transition.to);
            break;
        case Transition::Kind::configuration:
            return fmt::format("configuration {}: {}", transition.to, transition.reason);
        case Transition::Kind::would_have_failed_over:
        case Transition::Kind::calls_for_condemnation:
            line += fmt::format(" {}", word(transition.kind));
            break;
        case Transition::Kind::final_log:
            return fmt::format("peer={} last-words: {}", transition.peer, transition.reason);
        case Transition::Kind::agreed: line += fmt::format(" agreed={}", transition.to); break;
    }
    // The facts of a path only repeat its reason.
    if (!transition.facts.empty() && transition.kind != Transition::Kind::path)
        line += fmt::format(" {}", transition.facts);
    if (!transition.reason.empty()) line += fmt::format(" reason=\"{}\"", transition.reason);
    return line;
}

}  // namespace inquest
