#include "heartbeat/cli/text/shared_advice.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <string>

namespace inquest::cli {
namespace {

/// Pre: the item has a node.
std::string advice_without_node(const api::Item& item) {
    std::string text = join({item.code, item.what, item.cause, item.impact, item.remedy}, "\n");
    for (auto at = text.find(item.node); at != std::string::npos; at = text.find(item.node, at))
        text.erase(at, item.node.size());
    return text;
}

bool repeats_advice(const api::Item& first, const api::Item& other) {
    return !first.node.empty() && !other.node.empty() && first.node != other.node &&
           other.effects.empty() && other.command == first.command &&
           advice_without_node(first) == advice_without_node(other);
}

}  // namespace

std::vector<api::Item> shared_advice(std::vector<api::Item> advice) {
    std::vector<api::Item> shared;
    while (!advice.empty()) {
        api::Item& first = shared.emplace_back(advice.front());
        advice.erase(advice.begin());
        std::vector<std::string> others;
        for (const api::Item& other : advice) {
            if (repeats_advice(first, other)) others.push_back(other.node);
        }
        std::erase_if(advice, [&](const api::Item& other) { return repeats_advice(first, other); });
        if (!others.empty()) first.what += " (the same on " + listing(others) + ")";
    }
    return shared;
}

}  // namespace inquest::cli
