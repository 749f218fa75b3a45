#include "heartbeat/cli/text/why_rebooted_text.hpp"

#include "heartbeat/base/numbers.hpp"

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

std::vector<std::string> fencing_of_boot(const std::vector<incidents::Event>& agreed,
                                         Incarnation boot) {
    std::vector<std::string> entries;
    bool has_proof = false;
    for (const incidents::Event& event : agreed) {
        if (fact_of(event, "node") != event.observer) continue;
        const EntryFact entry = accepted_entry(event);
        const bool is_boot = entry == EntryFact::incarnation_begun;
        if (is_boot &&
            leading_number<std::uint64_t>(fact_of(event, "incarnation")).value_or(0) > boot.value)
            break;
        if (is_boot || entry == EntryFact::acquitted || entry == EntryFact::condemned) {
            entries.clear();
            has_proof = false;
        }
        // A proof counts alone, because the power-off may have taken the condemnation's event.
        const bool is_proof =
            entry == EntryFact::self_fenced ||
            (entry == EntryFact::fence_result && fact_of(event, "result") == "done");
        if (is_proof || entry == EntryFact::condemned) entries.push_back(clean(event.reason));
        has_proof = has_proof || is_proof;
    }
    if (!has_proof) entries.clear();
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
