#include "vmguard/proxmox/tag_requests.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/proxmox_table.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/task_log.hpp"
#include "vmguard/proxmox/upkeep.hpp"

#include <filesystem>
#include <fstream>
#include <thread>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

/// A task of Proxmox VE waits ten seconds for the guest's lock.
constexpr const char* tag_command_timeout = "8s";

bool guards_by_tag() {
    return config::proxmox_table_of(config::folder_default).guard_by_tag.value_or(false);
}

/// It exists for a guest that was guarded by its tag. Any other guest gets a removed tag back, so
/// a tool that rewrites tags cannot undo an administrator's `vm guard`.
std::filesystem::path tag_request_file(const std::string& id) { return mark_file(id) + ".by-tag"; }

std::optional<Error> save_tag_request(const std::string& id) {
    std::error_code ignored;
    std::filesystem::create_directory(tag_request_file(id).parent_path(), ignored);
    if (std::ofstream(tag_request_file(id))) return std::nullopt;
    return Error{tag_request_file(id).string() + " cannot be written"};
}

/// Returns once this guard knows the result, so that no request is made twice.
TaskOutcome run_tag_command(const Context& context, const std::string& id, TagEdit edit,
                            const std::vector<std::string>& options = {}) {
    const bool guards = edit == TagEdit::added;
    std::vector<std::string> words{"inquest", "vm",        guards ? "guard" : "unguard",
                                   id,        "--timeout", tag_command_timeout};
    words.insert(words.end(), options.begin(), options.end());
    Task task(words);
    if (auto error = task.finish()) return {error};
    const Instant end = boot_now() + 5s;
    while (context.desired_of(id).has_value() != guards && boot_now() < end)
        std::this_thread::sleep_for(20ms);
    return {std::nullopt, task.output()};
}

/// A locked guest waits for the end of its task. Hibernation has no end, so `vm guard` refuses it.
bool is_newly_tagged(const Survey& cluster, const Guest& guest) {
    const std::string lock = value_of(guest.settings, "lock");
    return cluster.is_quorate && guest.node == cluster.self &&
           (lock.empty() || lock == "suspended") && tag_edit_of(guest.settings) == TagEdit::added;
}

std::vector<std::string> newly_tagged_ids(const Survey& cluster) {
    std::vector<std::string> ids;
    for (const auto& [id, guest] : cluster.guests) {
        if (is_newly_tagged(cluster, guest)) ids.push_back(id);
    }
    return ids;
}

}  // namespace

/// Users often start a guest just as they tag it. The hook script comes first and the lock covers
/// the command, so that a start is either seen by the command or asks the guard.
TaskOutcome request_guarding(Context& context, const Survey& cluster, const std::string& id,
                             Origin origin, const std::vector<std::string>& options) {
    Keys settings = cluster.guest(id).settings;
    const std::string script = value_of(settings, "hookscript");
    const auto hook = has_our_hook(settings) ? std::optional(script) : hook_with(script);
    if (!hook)
        return {
            Error{"Inquest cannot chain its hook script; use only letters, digits, `.`, `_` "
                  "and `-` in that name"}};
    if (auto error = install_chain(*hook)) return {error};
    // The guest keeps its `onboot` until it is guarded.
    settings.erase("onboot");
    if (auto error = protect(cluster, id, settings)) return {error};
    if (auto error = origin == Origin::tag ? save_tag_request(id) : std::nullopt) return {error};
    const Descriptor lock = lock_guest(cluster.guest(id).kind(), id, 1min);
    if (!lock.is_open()) return {Error{"another task works on it; guard it afterwards"}};
    return run_tag_command(context, id, TagEdit::added, options);
}

bool is_guarded_by_tag(const std::string& id) {
    std::error_code ignored;
    return std::filesystem::exists(tag_request_file(id), ignored);
}

void guard_next_tagged(Context& context) {
    const std::vector<std::string> ids = context.with_survey(newly_tagged_ids);
    if (ids.empty() || !context.desired() || !guards_by_tag()) return;
    // After `vm unguard` the assertion stays until the guard's own tag is gone.
    const std::set<std::string> asserted = asserted_ids();
    for (const std::string& id : ids) {
        if (context.desired_of(id) || asserted.contains(id)) continue;
        const Surveyed cluster = context.read();
        if (!cluster || !is_newly_tagged(*cluster, cluster->guest(id))) continue;
        if (!lock_guest(cluster->guest(id).kind(), id, {}).is_open()) continue;
        const TaskOutcome outcome = request_guarding(context, *cluster, id, Origin::tag, {});
        log_task(context, "inquest-guard", id, outcome);
        // A tag that cannot be removed must not flood the task list.
        if (outcome.error && unmark(context, id)) std::this_thread::sleep_for(10s);
        return;
    }
}

bool unguard_if_untagged(Context& context, const Survey& cluster, const std::string& id) {
    const Keys& settings = cluster.guest(id).settings;
    if (tag_edit_of(settings) != TagEdit::removed || settings.contains("lock") ||
        !is_guarded_by_tag(id) || !guards_by_tag())
        return false;
    const TaskOutcome outcome = run_tag_command(context, id, TagEdit::removed);
    // Until then the assertion would refuse a start.
    if (!outcome.error) unmark(context, id);
    log_task(context, "inquest-unguard", id, outcome);
    return !outcome.error;
}

void forget_tag_request(const std::string& id) {
    std::error_code ignored;
    std::filesystem::remove(tag_request_file(id), ignored);
}

}  // namespace inquest::proxmox
