#include "heartbeat/cli/text/health_text.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/text/moment.hpp"
#include "heartbeat/cli/text/shared_advice.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/assess.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace inquest::cli {
namespace {

constexpr std::size_t severity_width = 10;

std::vector<api::Mute> idle_mutes(const api::Health& list) {
    std::vector<api::Mute> idle = list.mutes;
    std::erase_if(idle, [&](const api::Mute& mute) {
        return std::ranges::any_of(list.muted, [&](const api::Item& item) {
            return item.mute && item.mute->code == mute.code && item.mute->subject == mute.subject;
        });
    });
    return idle;
}

/// "Health: WARNING (2 problems, 1 muted)."
std::string health_headline(const Screen& screen, const api::Health& list) {
    std::vector<std::string> counts;
    const auto add = [&](std::size_t number, const char* one, const char* many) {
        if (number > 0) counts.push_back(std::to_string(number) + " " + (number == 1 ? one : many));
    };
    add(list.findings.size(), "problem", "problems");
    std::vector<api::Item> advice = list.advice;
    add(std::erase_if(advice,
                      [](const api::Item& item) { return health::has_code(item, "vm-starting"); }),
        "VM does not run yet", "VMs do not run yet");
    add(shared_advice(advice).size(), "piece of advice", "pieces of advice");
    add(list.muted.size(), "muted", "muted");
    const std::string state = list.state == api::Severity::ok ? paint(screen, Tone::good, "OK")
                              : list.state == api::Severity::critical
                                  ? paint(screen, Tone::bad, "CRITICAL")
                                  : paint(screen, Tone::warning, "WARNING");
    return "Health: " + state + (counts.empty() ? "." : " (" + join(counts, ", ") + ").");
}

std::string mute_phrase(const api::Mute& mute) {
    return "by " + mute.person + " until " + mute.until;
}

std::string onset_phrase(const std::string& onset, const std::string& now) {
    const Duration length =
        std::chrono::floor<std::chrono::seconds>(elapsed(onset, now).value_or(Duration::zero()));
    return length == Duration::zero() ? onset : onset + " (" + format_duration(length) + " ago)";
}

bool says_cause(const api::Finding& finding) {
    return finding.what.find(finding.cause) != std::string::npos;
}

/// It leaves a long cause to `inquest health`.
std::string brief_item(const Screen& screen, const api::Item& item) {
    constexpr std::size_t text_bytes_max = 280;
    const std::string effects = health::effects_of(item);
    std::string text = what_and_cause(item);
    if (text.size() > text_bytes_max) text = item.what;
    if (health::describes_outage(item))
        text = item.impact + " Cause: " + item.what + ".";
    else if (!effects.empty())
        text += ". Effects: " + effects;
    return paragraph("  " + padded(painted_severity(screen, item.severity), severity_width), text,
                     screen.width);
}

}  // namespace

std::string health_text(const Screen& screen, const api::Health& list) {
    std::string text = paragraph("", health_headline(screen, list), screen.width);
    const std::vector<api::Item> advice = shared_advice(list.advice);
    for (const auto* part : {&list.findings, &advice, &list.muted}) {
        for (const api::Item& item : *part) text += "\n" + item_text(screen, item, list.time);
    }
    const std::vector<api::Mute> idle = idle_mutes(list);
    if (!idle.empty()) text += "\nMutes without an item:\n";
    for (const api::Mute& mute : idle)
        text += paragraph("  ", item_name(mute.code, mute.subject) + ", " + mute_phrase(mute),
                          screen.width);
    return text;
}

std::string brief_health_text(const Screen& screen, const api::Health& list) {
    constexpr std::ptrdiff_t lines_max = 10;
    std::vector<api::Item> items = list.findings;
    std::stable_partition(items.begin(), items.end(), health::describes_outage);
    // The advice of `doctor` may stand for months, so the headline only counts it.
    for (const api::Item& item : list.advice) {
        if (health::row_of(item).source != health::Source::doctor) items.push_back(item);
    }
    std::string text;
    for (std::size_t i = 0; i < items.size(); ++i) {
        const std::string next = brief_item(screen, items[i]);
        if (i > 0 && std::ranges::count(text + next, '\n') > lines_max) {
            text += "  and " + std::to_string(items.size() - i) + " more\n";
            break;
        }
        text += next;
    }
    const bool has_more = !list.findings.empty() || !list.advice.empty() || !list.muted.empty();
    return paragraph("", health_headline(screen, list) + (has_more ? " See `inquest health`." : ""),
                     screen.width) +
           text;
}

std::string item_text(const Screen& screen, const api::Item& item, const std::string& now) {
    const std::string mark =
        item.mute ? paint(screen, Tone::faint, "muted") : painted_severity(screen, item.severity);
    std::string text = padded(mark, severity_width) +
                       paint(screen, Tone::strong, item_name(item.code, item.subject)) + "\n";
    const auto add = [&](const char* title, const std::string& value) {
        if (!value.empty())
            text += paragraph(padded(paint(screen, Tone::faint, title), severity_width), value,
                              screen.width);
    };
    add("", item.what);
    add("", item.impact);
    add("  since", onset_phrase(item.since, now));
    if (!says_cause(item)) add("  cause", item.cause);
    add("  effects", health::effects_of(item));
    add("  remedy", item.remedy);
    if (item.mute)
        add("  muted",
            mute_phrase(*item.mute) + "; then " + std::string(word(item.severity)) + " again");
    return text;
}

std::string what_and_cause(const api::Finding& finding) {
    const std::string& what = finding.what;
    if (says_cause(finding)) return what;
    // "the path lan-a is down" and "lan-a is down (sw-a)" overlap from the subject on.
    const std::size_t subject = what.find(finding.subject + " ");
    if (subject != std::string::npos && finding.cause.starts_with(what.substr(subject)))
        return what.substr(0, subject) + finding.cause;
    return what + ": " + finding.cause;
}

std::vector<api::Item> flat_items(const api::Health& list) {
    std::vector<api::Item> all;
    for (const auto* part : {&list.findings, &list.advice, &list.muted}) {
        for (const api::Item& item : *part) {
            all.emplace_back(item).effects.clear();
            for (const api::Finding& effect : item.effects) all.push_back({effect, {}, item.mute});
        }
    }
    return all;
}

std::vector<api::Item> flat_items(const api::Health& list,
                                  std::initializer_list<health::Code> codes) {
    std::vector<api::Item> some = flat_items(list);
    std::erase_if(some, [&](const api::Item& item) {
        return std::ranges::none_of(codes, [&](health::Code code) { return has_code(item, code); });
    });
    return some;
}

std::string painted_severity(const Screen& screen, api::Severity severity) {
    return paint(screen, tone_of(word(severity)), word(severity));
}

std::string item_name(const std::string& code, const std::string& subject) {
    return subject.empty() ? code : code + " " + shell_word(subject);
}

}  // namespace inquest::cli
