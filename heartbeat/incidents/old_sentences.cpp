#include "heartbeat/incidents/old_sentences.hpp"

#include "heartbeat/core/node/transition.hpp"

#include <charconv>
#include <chrono>
#include <utility>

namespace inquest::incidents {
namespace {

struct OldSentence {
    std::string_view pattern;  ///< `<key>` stands for the value of a fact, and `<>` for any text
    EntryFact kind;
    std::string_view facts;
};

/// A pattern ends where the sentence does, or before its ": ". The first one that fits counts.
constexpr OldSentence old_sentences[] = {
    {"took bytes <>", EntryFact::definition_part, ""},
    {"set notification target <>", EntryFact::notify_target, ""},
    {"dropped notification target <>", EntryFact::notify_target, ""},
    {"removed <node>", EntryFact::removed, ""},
    {"began generation <> with <node> alone<>", EntryFact::recovered, ""},
    {"<node> began incarnation <incarnation>, <>", EntryFact::incarnation_begun, "was=condemned"},
    {"<node> began incarnation <incarnation>", EntryFact::incarnation_begun, ""},
    {"condemned <node>, incarnation <incarnation>", EntryFact::condemned, ""},
    {"acquitted <node>", EntryFact::acquitted, ""},
    {"<node> is off, confirmed by <>", EntryFact::confirmed_off, ""},
    {"<node> is off", EntryFact::confirmed_off, ""},
    {"attempt <> to switch <node> off begins", EntryFact::fence_begun, ""},
    {"<device> has switched <node> off<>", EntryFact::fence_result, "result=done"},
    {"<device> has cut <node> off<>", EntryFact::fence_result, "result=done"},
    {"<device> failed to fence <node> (<>", EntryFact::fence_result, "result=failed"},
    {"<device> has not switched <node> off<>", EntryFact::fence_result, "result=failed"},
    {"<node> has self-fenced", EntryFact::self_fenced, ""},
    {"<node> runs nothing any more", EntryFact::self_fenced, ""},
    {"<> requested to power <node> on", EntryFact::power_on, ""},
    {"<> failed to power <node> on", EntryFact::power_on, ""},
    {"<> powers <node> on", EntryFact::power_on, ""},
    {"<node> is on, confirmed by <>", EntryFact::power_on, ""},
    {"<node> reports that it runs no VMs", EntryFact::other, ""},
    {"<node> says that it has no guests", EntryFact::other, ""},
    {"<> the condemnation of <node> from its hold", EntryFact::other, ""},
    {"rechecked the condemnation of <node>; <>", EntryFact::other, ""},
    {"fencing of <node> resumes", EntryFact::other, ""},
    {"<node> is held no more", EntryFact::other, ""},
    {"<node> has released <vm>", EntryFact::vm_released, ""},
    {"<vm> is now guarded, running on <node>", EntryFact::vm_guarded, "wanted=running was=stopped"},
    {"guards <vm>, which runs on <node>", EntryFact::vm_guarded, "wanted=running was=stopped"},
    {"<vm> is now guarded, stopped", EntryFact::vm_guarded, "wanted=stopped was=stopped"},
    {"guards <vm>, which is stopped", EntryFact::vm_guarded, "wanted=stopped was=stopped"},
    {"<vm> is no longer guarded<>", EntryFact::vm_unguarded, "wanted=stopped was=running"},
    {"guards <vm> no more", EntryFact::vm_unguarded, "wanted=stopped was=running"},
    {"<old_name> is renamed to <vm>", EntryFact::vm_renamed, ""},
    {"<vm> is requested to stop", EntryFact::vm_target_set, "wanted=stopped was=running"},
    {"<vm> shall be stopped", EntryFact::vm_target_set, "wanted=stopped was=running"},
    {"<vm> is requested to run on <to>", EntryFact::vm_target_set, "wanted=running was=running"},
    {"<vm> shall run on <to>", EntryFact::vm_target_set, "wanted=running was=running"},
    {"<vm> is requested to run", EntryFact::vm_target_set, "wanted=running was=stopped"},
    {"<vm> shall run", EntryFact::vm_target_set, "wanted=running was=stopped"},
    {"<vm> belongs to <node>, epoch <>", EntryFact::vm_assigned, ""},
    {"<vm> is migrating from <node> to <to>", EntryFact::vm_migrating, ""},
    {"<vm> migrated from <node> to <to>", EntryFact::vm_migrated, ""},
    {"<vm> has not left <node>", EntryFact::vm_recalled, ""},
    {"<vm> is to move from <node> to <to>", EntryFact::vm_move_ordered, ""},
    {"<vm> has crashed on <node>", EntryFact::vm_failed, "what=crashed"},
    {"<vm> crashed on <node>", EntryFact::vm_failed, "what=crashed"},
    {"<vm> did not start on <node>", EntryFact::vm_failed, "what=start-failed"},
    {"<vm> could not be started on <node>", EntryFact::vm_failed, "what=start-failed"},
    {"<vm> lacked something for its start on <node>", EntryFact::vm_failed, "what=lacking"},
    {"<vm> failed its health check on <node>", EntryFact::vm_failed, "what=unhealthy"},
    {"<vm> was stopped on <node>", EntryFact::vm_failed, "what=stopped wanted=stopped was=running"},
    {"<vm> was started on <node>", EntryFact::vm_failed, "what=started wanted=running was=running"},
};

/// Returns `facts` with those that the pattern finds in the text.
std::optional<std::string> match_pattern(std::string_view pattern, std::string_view text,
                                         std::string facts) {
    const std::string_view lead = pattern.substr(0, pattern.find('<'));
    if (!text.starts_with(lead)) return std::nullopt;
    pattern.remove_prefix(lead.size());
    text.remove_prefix(lead.size());
    while (!pattern.empty()) {
        const std::string_view key = pattern.substr(1, pattern.find('>') - 1);
        pattern.remove_prefix(key.size() + 2);
        const std::string_view words = pattern.substr(0, pattern.find('<'));
        const std::size_t end = words.empty() ? text.size() : text.find(words);
        if (end == std::string_view::npos) return std::nullopt;
        if (key == "node" && text.find(' ') < end) return std::nullopt;
        if (!key.empty() && fact(facts, key).empty()) add_fact(facts, key, text.substr(0, end));
        pattern.remove_prefix(words.size());
        text.remove_prefix(end + words.size());
    }
    return text.empty() ? std::optional(std::move(facts)) : std::nullopt;
}

bool add_entry_facts(Event& event, std::string_view text) {
    for (const OldSentence& old : old_sentences) {
        auto facts = match_pattern(old.pattern, text, event.facts);
        if (!facts) continue;
        event.facts = std::move(*facts);
        add_fact(event.facts, "entry", word(old.kind));
        if (!old.facts.empty() && fact(event.facts, "result").empty())
            event.facts.append(" ").append(old.facts);
        return true;
    }
    return false;
}

/// "last beat 400ms ago, limit 400ms": how long ago that was, as format_duration() writes it.
Duration age_in(std::string_view reason) {
    constexpr std::string_view words = "last beat ";
    if (!reason.starts_with(words)) return Duration::zero();
    reason.remove_prefix(words.size());
    using namespace std::chrono_literals;
    constexpr double number_max = 100'000;
    constexpr std::pair<std::string_view, Duration> units[]{
        {"us", 1us}, {"ms", 1ms}, {"h", 1h}, {"m", 1min}, {"s", 1s}};
    Duration age{};
    for (const auto& [name, unit] : units) {
        double number = 0;
        const auto read = std::from_chars(reason.data(), reason.data() + reason.size(), number);
        const auto rest = reason.substr(static_cast<std::size_t>(read.ptr - reason.data()));
        const bool is_in_range = number >= 0 && number <= number_max;
        if (!is_in_range || !rest.starts_with(name)) continue;
        age += std::chrono::round<Duration>(number * unit);
        reason = rest.substr(name.size());
    }
    return age;
}

}  // namespace

Event with_old_facts(Event event) {
    const auto lacks = [&](std::string_view key) { return fact(event.facts, key).empty(); };
    const std::string_view text = event.reason;
    const std::size_t colon = text.find(": ");
    const bool has_colon = colon != std::string_view::npos;
    if (event.kind == "agreed" && lacks("entry")) {
        // Another program's words may follow the first colon, but a VM's name may also hold one.
        if (!add_entry_facts(event, text.substr(0, colon)) && has_colon)
            add_entry_facts(event, text.substr(0, text.find(": ", colon + 1)));
    } else if (event.kind == "path" && event.to == "silent" && lacks("silent_us")) {
        add_fact(event.facts, "silent_us",
                 std::to_string(age_in(text) / std::chrono::microseconds(1)));
    } else if (event.kind == "path" && event.to == "blind" && lacks("link")) {
        // A blind path named the link that was down: "eth0: no carrier".
        add_fact(event.facts, "link", has_colon ? "down" : "up");
    }
    return event;
}

}  // namespace inquest::incidents
