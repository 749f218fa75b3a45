#include "heartbeat/cli/commands/health.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/event_reading.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/text/codes_text.hpp"
#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/cluster/mute.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

void print_health_list(const Command& command, const api::Health& list) {
    print(command.json ? api::to_json(list) + "\n" : health_text(screen_here(), list));
}

wire::Exit list_health(const Command& command) {
    const Or<health::Survey> seen = health::survey(command.run);
    if (seen) {
        print_health_list(command, seen->list);
        if (seen->status_exit == wire::Exit::no_quorum) return wire::Exit::no_quorum;
        return seen->list.findings.empty() ? wire::Exit::healthy : wire::Exit::degraded;
    }
    if (seen.error().exit != wire::Exit::failed) return refused(seen.error());
    if (const auto bare = no_node_here(command)) return refused(*bare);
    const std::string node = traces(folders(command)).node;
    print_health_list(command, health::assess_silence(node.empty() ? "this node" : node,
                                                      wall_phrase(wall_now()), seen.error().error)
                                   .list);
    return wire::Exit::failed;
}

/// A node of a later release may report a code that the catalogue lacks.
bool is_code_in_use(const Command& command) {
    const std::string& code = command.health.code;
    const Or<health::Survey> seen = health::survey(command.run);
    return seen && (std::ranges::count(flat_items(seen->list), code, &api::Item::code) > 0 ||
                    std::ranges::count(seen->list.mutes, code, &api::Mute::code) > 0);
}

std::optional<wire::ErrorMessage> mute_usage_error(const Command& command,
                                                   const std::string& what) {
    const HealthOptions& typed = command.health;
    const health::Row* row = health::find_row(typed.code);
    if (row == nullptr && !is_code_in_use(command)) {
        std::vector<std::string_view> codes;
        for (const health::Row& one : health::catalogue) codes.push_back(one.code);
        const std::string near(config::nearest(typed.code, codes));
        return wire::ErrorMessage{
            what, "there is no code \"" + typed.code + "\"",
            near.empty() ? "see `inquest health codes`" : "did you mean `" + near + "`?"};
    }
    if (row != nullptr && !can_be_muted(*row))
        return wire::ErrorMessage{what,
                                  typed.code + " cannot be muted, because it hides all other items",
                                  "see its remedy in `inquest health`"};
    if (typed.subject.size() > mute_subject_bytes_max || clean(typed.subject) != typed.subject)
        return wire::ErrorMessage{what, "the subject is too long, or has control characters",
                                  "leave it out, which means every subject"};
    return std::nullopt;
}

/// The name of a Proxmox guest stands for its ID.
Or<std::string> mute_subject(const HealthOptions& typed, const health::Survey& seen,
                             const std::string& what) {
    const auto is_typed_mute = [&](const api::Mute& mute) {
        return mute.code == typed.code && mute.subject == typed.subject;
    };
    const bool ends_that_mute = typed.action == HealthOptions::Action::unmute &&
                                std::ranges::any_of(seen.list.mutes, is_typed_mute);
    if (typed.subject.empty() || !typed.code.starts_with("vm-") || ends_that_mute ||
        find_vm(seen.status, typed.subject) != nullptr)
        return typed.subject;
    std::vector<std::string> ids;
    for (const api::BriefVm& vm : seen.status.vms) {
        if (vm.guest_name == typed.subject) ids.push_back(vm.name);
    }
    if (ids.size() > 1)
        return tl::unexpected(wire::ErrorReply{
            {what, listing(ids) + " have the name " + typed.subject, "give the ID"},
            wire::Exit::usage});
    return ids.empty() ? typed.subject : ids.front();
}

/// A mute may come before its item, as for planned work, or its subject may be mistyped.
void note_missing_item(const api::Health& list, const FindingMuted& mute) {
    std::vector<std::string> others;
    for (const api::Item& item : flat_items(list)) {
        if (item.code != mute.code) continue;
        if (mute.subject.empty() || item.subject == mute.subject) return;
        others.push_back(item_name(item.code, item.subject));
    }
    say(error_line("note: there is no such item now" +
                   (others.empty() ? "" : ", only " + listing(others)) +
                   "; the mute applies if one appears"));
}

void note_remaining_mutes(const api::Health& list, const FindingMuted& ended) {
    for (const api::Mute& mute : list.mutes) {
        if (mute.code == ended.code && mute.subject != ended.subject)
            say(error_line("note: another mute remains; `inquest health unmute " + mute.code +
                           (mute.subject.empty() ? "" : " " + shell_name(mute.subject)) +
                           "` ends it"));
    }
}

bool has_same_mute(const api::Health& list, const FindingMuted& change) {
    return std::ranges::any_of(list.mutes, [&](const api::Mute& mute) {
        return mute.code == change.code && mute.subject == change.subject;
    });
}

wire::Exit begin_mute(const Command& command, const health::Survey& seen, FindingMuted mute,
                      const std::string& what, Waiting& waiting) {
    if (seen.list.mutes.size() >= mutes_max && !has_same_mute(seen.list, mute))
        return refused(what, "the cluster keeps at most " + std::to_string(mutes_max) + " mutes",
                       "end one with `inquest health unmute`");
    mute.length_seconds =
        static_cast<std::uint32_t>(command.health.length / std::chrono::seconds(1));
    const std::string until = wall_phrase(wall_now() + std::chrono::seconds(mute.length_seconds));
    if (const Or<Agreed> agreed = agree(command, mute, what, waiting); !agreed)
        return refused(agreed.error());
    print(command.json ? line({{"changed", true}, {"until", until}}) + "\n"
                       : item_name(mute.code, mute.subject) + " is muted until " + until + "\n");
    note_missing_item(seen.list, mute);
    return wire::Exit::healthy;
}

/// Without a subject it ends every mute of the code.
wire::Exit end_mutes(const Command& command, const api::Health& list, const FindingMuted& typed,
                     const std::string& what, Waiting& waiting) {
    if (!typed.subject.empty() && has_same_mute(list, {.code = typed.code}))
        return refused(what, typed.code + " is muted for every subject",
                       "run `inquest health unmute " + typed.code + "`");
    bool has_changed = false;
    for (const api::Mute& mute : list.mutes) {
        if (mute.code != typed.code || (!typed.subject.empty() && mute.subject != typed.subject))
            continue;
        const std::string name = item_name(mute.code, mute.subject);
        const Or<Agreed> agreed = agree(
            command, FindingMuted{.code = mute.code, .subject = mute.subject, .user = typed.user},
            name + " is still muted", waiting);
        if (!agreed) return refused(agreed.error());
        if (!command.json) print(name + " is no longer muted\n");
        has_changed = true;
    }
    if (command.json)
        print(line({{"changed", has_changed}}) + "\n");
    else if (!has_changed)
        print(item_name(typed.code, typed.subject) + " was not muted\n");
    if (!has_changed) note_remaining_mutes(list, typed);
    return wire::Exit::healthy;
}

wire::Exit change_mutes(const Command& command) {
    const bool begins = command.health.action == HealthOptions::Action::mute;
    const std::string what = begins ? "nothing is muted" : "nothing is unmuted";
    if (const auto error = mute_usage_error(command, what))
        return refused({*error, wire::Exit::usage});
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<health::Survey> seen = survey_node(command);
    if (!seen) return refused(seen.error());
    const Or<std::string> subject = mute_subject(command.health, *seen, what);
    if (!subject) return refused(subject.error());
    const FindingMuted mute{.code = command.health.code, .subject = *subject, .user = user()};
    return begins ? begin_mute(command, *seen, mute, what, waiting)
                  : end_mutes(command, seen->list, mute, what, waiting);
}

}  // namespace

wire::Exit run_health(const Command& command) {
    switch (command.health.action) {
        case HealthOptions::Action::list: return list_health(command);
        case HealthOptions::Action::mute:
        case HealthOptions::Action::unmute: return change_mutes(command);
        case HealthOptions::Action::codes: break;
    }
    print(command.json ? line(codes_json()) + "\n" : codes_text(screen_here()));
    return wire::Exit::healthy;
}

Or<health::Survey> survey_node(const Command& command) {
    Or<health::Survey> seen = health::survey(command.run);
    if (seen || seen.error().exit != wire::Exit::failed) return seen;
    return tl::unexpected(no_node_here(command).value_or(seen.error()));
}

}  // namespace inquest::cli
