// inquest config show, diff and push: what the cluster has agreed on, what a file would like
// instead, and making it so.
//
// Steps of a push: each change is agreed on by itself, in the order in which it is shown. A push
// that is killed half-way has made some of them; given again, it makes the rest.
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/commands/fence_check.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/config/reader.hpp"
#include "heartbeat/config/truncation.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bus/ledger_backup.hpp"

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>

namespace inquest::cli {
namespace {

using config::Complaint;
using config::Complaints;

constexpr std::size_t pushed_bytes_max = std::size_t{16} << 20;

/// The file may be a pipe.
config::Text text_of_file(const std::filesystem::path& file) {
    const auto refusal = [&](const char* what, const char* remedy) {
        return tl::unexpected(
            Complaint{config::Severity::error, file.string(), 0, "", what, remedy});
    };
    std::ifstream in(file, std::ios::binary);
    std::string text;
    for (std::array<char, 4096> part{}; in && text.size() <= pushed_bytes_max;) {
        in.read(part.data(), std::ssize(part));
        text.append(part.data(), static_cast<std::size_t>(in.gcount()));
    }
    if (!in.is_open() || in.bad()) return refusal("cannot be read", "name a readable file");
    if (text.size() > pushed_bytes_max)
        return refusal("is longer than 16 MiB", "edit the output of `inquest config show`");
    return text;
}

std::filesystem::path wanted_file(const Command& command) {
    if (command.life.file.empty()) return command.etc / "cluster.toml";
    return command.life.file;
}

/// Says what is wrong with it. Error: so much that nothing should be asked for.
wire::Exit told(const Command& command, const Complaints& complaints) {
    for (Complaint complaint : complaints) {
        if (complaint.file == "cluster.toml" && !command.life.file.empty() && !command.life.guided)
            complaint.file = command.life.file;
        const bool warning = complaint.severity == config::Severity::warning;
        say(std::string(warning ? "warning: " : "error: ") + clean(to_string(complaint)) + "\n");
    }
    return has_error(complaints) ? wire::Exit::failed : wire::Exit::healthy;
}

/// The push changes the device, or levels that have it.
bool is_touched(const std::string& device, const config::Wanted& changes) {
    return std::ranges::any_of(changes.changes, [&](const config::Wanted::Change& change) {
        if (const auto* set = std::get_if<FenceDeviceSet>(&change))
            return set->device.name == device;
        const auto* levels = std::get_if<FencePlanSet>(&change);
        return levels != nullptr && config::names_device(levels->plan, device);
    });
}

/// What inquest-fenced says of the devices that would be asked from here. Nothing where none of
/// them changes: what is agreed on was looked at before.
Complaints device_complaints(const Command& command, config::HostConfig wanted,
                             const config::Wanted& changes) {
    const bool is_of_devices =
        std::any_of(changes.changes.begin(), changes.changes.end(), [](const auto& change) {
            return std::holds_alternative<FenceDeviceSet>(change) ||
                   std::holds_alternative<FencePlanSet>(change);
        });
    const Or<Json> here = ledger(command);
    if (!is_of_devices || !here) return {};
    for (const MemberConfig& member : wanted.cluster.members) {
        if (member.name == text_of(*here, "node")) wanted.self = member.id;
    }
    Complaints all = fence_complaints(wanted, command.etc, config::Severity::error);
    // The fault of one device must not block the repair of another.
    for (Complaint& complaint : all) {
        if (!is_touched(complaint.what.substr(0, complaint.what.find(':')), changes))
            complaint.severity = config::Severity::warning;
    }
    return all;
}

/// The ledger refuses a changed plan of that kind. One that was agreed before the node reported its
/// watchdog stays.
Complaints void_self_levels(const ClusterState& state, const ClusterConfig& wanted) {
    Complaints all;
    for (const MemberConfig& member : wanted.members) {
        const AgreedMember* agreed = state.member(std::string_view(member.name));
        if (agreed == nullptr || agreed->fence != member.fence) continue;
        if (const std::string why = why_self_is_void(*agreed); !why.empty())
            all.push_back({config::Severity::warning, "cluster.toml", 0, "",
                           member.name + ": " + why,
                           "take `self` out of its levels, or set `trusted_because` in its "
                           "node.toml and reboot it"});
    }
    return all;
}

/// The ledger refuses this, but cannot name the node.
Complaints slower_watchdogs(const ClusterState& state, const Timing& wanted) {
    Complaints all;
    if (wanted.watchdog >= state.timing.watchdog) return all;
    for (const AgreedMember& member : state.members) {
        if (!member.self_fencing || member.self_fencing->watchdog.reset_within <= wanted.watchdog)
            continue;
        all.push_back({config::Severity::warning, "cluster.toml", 0, "timing.watchdog",
                       "a push is refused, since the open watchdog of " + member.name + " needs " +
                           format_duration(member.self_fencing->watchdog.reset_within),
                       "keep at least that time"});
    }
    return all;
}

Complaint truncation_warning() {
    return {config::Severity::warning,
            "cluster.toml",
            0,
            "",
            "is truncated, so the fencing and other settings that it lacks are kept, and an "
            "unfinished entry is ignored",
            "copy it again, or end it with the line `" + std::string(config::end_mark) +
                "` if it is complete"};
}

struct Difference {
    ClusterState state;
    config::Wanted wanted;
    bool has_unpushable = false;  ///< the file also differs in something that no push changes
};

tl::expected<Difference, wire::Exit> difference(const Command& command, const config::Text& text) {
    Or<ClusterState> state = agreed_settings(command);
    if (!state) return tl::unexpected(refused(state.error()));
    if (text && config::is_truncated(*text)) told(command, {truncation_warning()});
    const auto wanted = config::read_pushed(text, config::render(*state));
    if (!wanted) return tl::unexpected(told(command, wanted.error()));
    config::Wanted changes = config::changes_between(*state, *wanted);
    const bool has_unpushable = !changes.complaints.empty();
    for (Complaint& complaint : device_complaints(command, *wanted, changes))
        changes.complaints.push_back(std::move(complaint));
    for (const Complaint& warning : wanted->warnings) {
        if (warning.key.ends_with(".fence.levels")) changes.complaints.push_back(warning);
    }
    for (Complaint& warning : void_self_levels(*state, wanted->cluster))
        changes.complaints.push_back(std::move(warning));
    for (Complaint& warning : slower_watchdogs(*state, wanted->cluster.timing))
        changes.complaints.push_back(std::move(warning));
    return Difference{std::move(*state), std::move(changes), has_unpushable};
}

std::vector<std::string> effects_of(const Difference& found) {
    std::vector<std::string> all;
    ClusterState state = found.state;
    for (const config::Wanted::Change& change : found.wanted.changes) {
        for (std::string& effect : config::effects(state, change)) all.push_back(std::move(effect));
        // A plan may change twice (config/fence_detour.hpp).
        if (const auto* set = std::get_if<FencePlanSet>(&change))
            state.member(set->member)->fence = set->plan;
    }
    return all;
}

void show(const Command& command, const Difference& found) {
    const std::vector<std::string> effects = effects_of(found);
    if (command.json) return print(line({{"effects", effects}}) + "\n");
    if (effects.empty() && found.has_unpushable)
        return print("the file differs only in what a push cannot change\n");
    if (effects.empty()) return print("nothing differs from what is agreed\n");
    print("after a push, instead of what is agreed now:\n");
    for (const std::string& effect : effects) print("- " + clean(effect) + "\n");
}

wire::Exit ask_for_all(const Command& command, const Difference& found, Waiting& waiting) {
    const config::Wanted& wanted = found.wanted;
    for (const config::Wanted::Change& change : wanted.changes) {
        const bool is_last = &change == &wanted.changes.back();
        const char* what = is_last && std::holds_alternative<OvercommitSet>(change)
                               ? "overcommit_percent is not changed, but everything else is"
                           : is_last && std::holds_alternative<RecoveryPolicySet>(change)
                               ? "[recovery] is not changed, but everything else is"
                               : "the configuration is not changed, or only in part";
        const Or<Agreed> agreed = agree(command, request_for(found.state, change), what, waiting);
        if (!agreed) return refused(agreed.error());
    }
    if (!wanted.changes.empty()) say("agreed; every node applies it automatically\n");
    return wire::Exit::healthy;
}

}  // namespace

wire::Exit run_config_show(const Command& command) {
    const Or<Json> reply = ask(command, {.verb = wire::Verb::state_text});
    if (!reply) return refused(reply.error());
    const std::string text = config::with_marks(long_text_of(*reply, "cluster_toml"));
    print(command.json ? line({{"cluster_toml", text}}) + "\n" : text);
    return wire::Exit::healthy;
}

wire::Exit run_config_diff(const Command& command) {
    const auto found = difference(command, text_of_file(wanted_file(command)));
    if (!found) return found.error();
    show(command, *found);
    return told(command, found->wanted.complaints);
}

/// Against an old state the differences would be wrong, and the push would leave some out.
wire::Exit run_config_push(const Command& command) {
    Waiting waiting(command.life.timeout);
    // Before the wait: the default file is rewritten when this node applies a change.
    const config::Text text = text_of_file(wanted_file(command));
    if (const auto behind = catch_up(command, "the configuration is not changed", waiting))
        return refused(*behind);
    const auto found = difference(command, text);
    if (!found) return found.error();
    show(command, *found);
    if (told(command, found->wanted.complaints) != wire::Exit::healthy)
        return refused("nothing is changed", "the file contains an invalid change",
                       "correct it; `inquest config show` prints what is agreed");
    return ask_for_all(command, *found, waiting);
}

}  // namespace inquest::cli
