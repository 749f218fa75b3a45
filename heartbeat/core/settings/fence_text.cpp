#include "heartbeat/core/settings/fence_text.hpp"

#include <algorithm>

namespace inquest {
namespace {

constexpr std::string_view itself = "self";
constexpr std::string_view user = "operator";

FenceMethod part_named(std::string_view name) {
    if (name == itself) return {FenceMethod::Kind::self_fencing, ""};
    if (name == user) return {FenceMethod::Kind::operator_confirmed, ""};
    return {FenceMethod::Kind::device, std::string(name)};
}

}  // namespace

std::string word(const FenceMethod& part) {
    switch (part.kind) {
        case FenceMethod::Kind::device: return part.device;
        case FenceMethod::Kind::self_fencing: return std::string(itself);
        case FenceMethod::Kind::operator_confirmed: return std::string(user);
    }
    return "?";
}

std::string text(const FenceLevel& level) {
    std::string all;
    for (const FenceMethod& part : level) all += (all.empty() ? "" : "+") + word(part);
    return all;
}

std::optional<FenceLevel> parse_level(std::string_view text) {
    FenceLevel level;
    while (true) {
        const std::size_t plus = std::min(text.find('+'), text.size());
        if (plus == 0) return std::nullopt;
        level.push_back(part_named(text.substr(0, plus)));
        if (plus == text.size()) return level;
        text.remove_prefix(plus + 1);
    }
}

std::string describe(const FenceTopology& plan) {
    if (plan.levels.empty()) return "nothing";
    std::string all;
    for (const FenceLevel& level : plan.levels) all += (all.empty() ? "" : ", then ") + text(level);
    return all;
}

}  // namespace inquest
