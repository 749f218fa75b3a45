#include "heartbeat/cli/text/why_rebooted_text.hpp"

#include <cstdlib>

namespace inquest::cli {
namespace {

template <typename End>
Json conclusion_json(const reboot_reason::Conclusion<End>& conclusion) {
    return {{"end", reboot_reason::word(conclusion.end)},
            {"claim", conclusion.claim},
            {"facts", conclusion.facts},
            {"unknown", conclusion.unknown}};
}

std::string listed(const Screen& screen, const std::string& title, const Json& sentences) {
    std::string text;
    for (const Json& sentence : sentences) {
        if (!sentence.is_string()) continue;
        text += paragraph("  - ", clean(sentence.get_ref<const std::string&>()), screen.width);
    }
    return text.empty() ? "" : paint(screen, Tone::faint, title) + "\n" + text;
}

std::string conclusion_text(const Screen& screen, const std::string& what, const Json& conclusion) {
    return paragraph("", what + ": " + text_of(conclusion, "claim"), screen.width) +
           listed(screen, "because:", list_of(conclusion, "facts")) +
           listed(screen, "not known:", list_of(conclusion, "unknown"));
}

}  // namespace

std::vector<std::string> fencing_of_boot(const std::vector<Json>& agreed, Incarnation boot) {
    std::vector<std::string> entries;
    for (const Json& event : agreed) {
        const std::string node = text_of(event, "observer"), entry = text_of(event, "reason");
        const auto has = [&](const std::string& words) {
            return entry.find(words) != std::string::npos;
        };
        const std::string began = node + " began incarnation ";
        const bool is_boot = entry.starts_with(began);
        if (is_boot && std::strtoull(&entry[began.size()], nullptr, 10) > boot.value) break;
        if (is_boot || entry.starts_with("acquitted " + node + ":")) entries.clear();
        // The power-off may have taken this event with it.
        if (entry.starts_with("condemned " + node + ",")) entries = {entry};
        if (has(" has switched " + node + " off") || has(" has cut " + node + " off") ||
            entry.starts_with(node + " has self-fenced"))
            entries.push_back(entry);
    }
    if (entries.size() == 1 && entries.front().starts_with("condemned ")) entries.clear();
    return entries;
}

Json why_rebooted_json(const reboot_reason::Conclusion<reboot_reason::BootEnd>& boot,
                       const reboot_reason::Conclusion<reboot_reason::RunEnd>& run) {
    return {{"boot", conclusion_json(boot)}, {"run", conclusion_json(run)}};
}

std::string why_rebooted_text(const Screen& screen, const Json& conclusions) {
    return conclusion_text(screen, "The last boot", object_of(conclusions, "boot")) + "\n" +
           conclusion_text(screen, "The last run of inquestd", object_of(conclusions, "run"));
}

}  // namespace inquest::cli
