#include "vmguard/proxmox/restores.hpp"

#include "heartbeat/api/client/client.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/twins.hpp"
#include "vmguard/proxmox/originals.hpp"
#include "vmguard/proxmox/tag_requests.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/task_log.hpp"
#include "vmguard/proxmox/upkeep.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <vector>

namespace inquest::proxmox {
namespace {

/// A file for each ID: the keys of identity_of(), the flags of `vm guard`, and `by-tag`. It goes
/// when the next guest has that ID.
constexpr const char* removal_records = "/etc/pve/inquest/removed/";
constexpr const char* unguarded_task = "inquest-not-guarded";

Keys removal_of(const std::string& id) {
    return parse_vm_file(service::without_shortage(
        [&] { return files::read_start(removal_records + id).value_or(""); }));
}

std::vector<std::string> removed_ids() {
    std::vector<std::string> ids;
    std::error_code error;
    for (std::filesystem::directory_iterator record(removal_records, error), end;
         !error && record != end; record.increment(error))
        ids.push_back(record->path().filename());
    return ids;
}

/// A restore holds its lock until the volumes are complete.
bool is_complete_here(const Survey& cluster, const std::string& id) {
    const Guest& guest = cluster.guest(id);
    return cluster.is_quorate && guest.node == cluster.self && !guest.settings.empty() &&
           !guest.settings.contains("lock");
}

std::string guarding_hint(const std::string& id) {
    return fmt::format("`inquest vm guard {}` guards it.\n", id);
}

/// `vm guard` refuses an `--after` that names a guest which is not back yet.
std::string guarded_among(const Context& context, const std::string& ids) {
    std::vector<std::string> guarded;
    std::istringstream items(ids);
    for (std::string id; std::getline(items, id, ',');) {
        if (context.desired_of(id)) guarded.push_back(id);
    }
    return guarded.empty() ? "none" : join(guarded, ",");
}

/// The file of a guest that is being restored may have nothing but its lock.
Surveyed survey_for_twins() {
    Surveyed all = survey([](const std::string&) { return true; });
    if (!all) return all;
    for (auto& [id, guest] : all->guests) {
        if (value_of(guest.settings, "lock") == "create") guest.settings.merge(original_of(id));
    }
    return all;
}

/// A copy that was restored while this guest was away has got its Start at boot back.
std::optional<Error> refusal_beside_twin(const std::string& id) {
    Surveyed all = survey_for_twins();
    if (!all) return Error{all.error()};
    std::erase_if(all->guests, [&](const auto& one) {
        return one.first != id && !starts_at_boot({}, one.second.settings);
    });
    const std::optional<Twin> twin = twin_of(*all, id);
    if (!twin) return std::nullopt;
    return Error{fmt::format("{} has the same uuid, address or disk ({}), and starts at boot",
                             twin->id, twin->shared)};
}

/// `vm guard` judges the restored disks like those of any new guest, and starts nothing.
void guard_again(Context& context, const Survey& cluster, const std::string& id,
                 const Keys& removal) {
    std::vector<std::string> options;
    for (const auto& [key, value] : removal) {
        if (!key.starts_with("--")) continue;
        options.insert(options.end(),
                       {key, key == "--after" ? guarded_among(context, value) : value});
    }
    const Origin origin = is_on(removal, "by-tag") ? Origin::tag : Origin::command;
    TaskOutcome outcome{refusal_beside_twin(id)};
    if (!outcome.error) outcome = request_guarding(context, cluster, id, origin, options);
    outcome.output.insert(0, id + " was guarded before its removal, and has been restored.\n");
    // The Sweeper then releases it as a copy, and so looks for a twin.
    if (outcome.error && has_our_hook(cluster.guest(id).settings)) remove_original(id);
    log_task(context, "inquest-guard", id, outcome);
}

void follow_successor(Context& context, const Survey& cluster, const std::string& id) {
    const Keys removal = removal_of(id);
    const Keys& settings = cluster.guest(id).settings;
    if (is_same_guest(removal, settings)) return guard_again(context, cluster, id, removal);
    // A copy and a tagged guest get tasks of their own.
    if (has_our_tag(settings) || is_on(settings, "template")) return;
    log_task(context, unguarded_task, id,
             {std::nullopt,
              "This is not the guest that was guarded under this ID, so it is not "
              "guarded.\n" +
                  guarding_hint(id)});
}

}  // namespace

void remember_removal(const Context& context, const std::string& id) {
    const Keys original = original_of(id);
    const auto reply = api::ask<api::Vms>(context.run_folder);
    if (original.empty() || !reply) return;
    const auto vm = std::ranges::find(reply->vms, id, &api::Vm::name);
    if (vm == reply->vms.end()) return;
    std::string text = is_guarded_by_tag(id) ? "by-tag: 1\n" : "by-tag: 0\n";
    for (const auto& [key, value] : identity_of(original))
        text += fmt::format("{}: {}\n", key, value);
    for (const auto& [name, value] : vm->options) {
        std::string flag = name;
        std::ranges::replace(flag, '_', '-');
        text += fmt::format("--{}: {}\n", flag, value);
    }
    // Without the record a restore counts as a copy, which gets its task too.
    std::error_code ignored;
    std::filesystem::create_directories(removal_records, ignored);
    std::ofstream(removal_records + id) << text;
}

bool is_restored_after_removal(const std::string& id, const Keys& settings) {
    return is_same_guest(removal_of(id), settings);
}

void guard_next_restored(Context& context) {
    if (!context.has_lease() || context.is_shutting_down) return;
    for (const std::string& id : removed_ids()) {
        if (!context.with_survey([&](const Survey& last) { return is_complete_here(last, id); }))
            continue;
        // An earlier reading may still have the removed guest.
        const Surveyed cluster = context.read();
        if (!cluster || !is_complete_here(*cluster, id)) continue;
        if (!lock_guest(cluster->guest(id).kind(), id, {}).is_open()) continue;
        if (!context.desired_of(id)) follow_successor(context, *cluster, id);
        std::error_code ignored;
        std::filesystem::remove(removal_records + id, ignored);
        return;
    }
}

std::optional<Error> release_copy(const Context& context, const Survey& cluster,
                                  const std::string& id) {
    const Keys& settings = cluster.guest(id).settings;
    const bool had_onboot = starts_at_boot({}, settings);
    std::optional<Twin> twin;
    if (had_onboot) {
        const Surveyed all = survey_for_twins();
        if (!all) return Error{all.error()};
        twin = twin_of(*all, id);
    }
    std::vector<std::string> arguments = restoring_arguments(settings, had_onboot && !twin);
    // A backup has the setting if it was made after a bulk shutdown.
    if (twin && is_on(settings, "onboot")) arguments.insert(arguments.end(), {"--onboot", "0"});
    if (auto error = set_keys(cluster, id, arguments)) return error;
    TaskOutcome outcome{
        std::nullopt,
        fmt::format("{} has the settings of a guarded guest, from a clone, a restore or a "
                    "rollback. It is not guarded.\nStart at boot is {}.\n{}",
                    id, had_onboot && !twin ? "on again" : "off", guarding_hint(id))};
    if (twin)
        outcome.error = Error{fmt::format(
            "Start at boot stays off, because {} has the same uuid, address or disk ({})", twin->id,
            twin->shared)};
    log_task(context, unguarded_task, id, outcome);
    return std::nullopt;
}

}  // namespace inquest::proxmox
