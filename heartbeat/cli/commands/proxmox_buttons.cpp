#include "heartbeat/cli/commands/proxmox_buttons.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <thread>

namespace inquest::cli {
namespace {

/// A guard that restarts is ready again within this time.
constexpr const char* idle_guard_awaited = "15s";
/// Each look reads the files of all guests.
constexpr std::chrono::milliseconds pause_between_surveys{150};

/// False if the guard of the guest's node is away, or if a long task has locked the file.
bool can_change_soon(const Command& command, const proxmox::Survey& cluster,
                     const proxmox::Guest& guest) {
    const std::string lock = proxmox::value_of(guest.settings, "lock");
    if (!lock.empty() && lock != "migrate" && lock != "suspended") return false;
    const auto vms = ask_or_empty<api::Vms>(command);
    return std::ranges::any_of(vms.rooms, [&](const api::Room& room) {
        return room.ready && cluster.node_named(room.node) == guest.node;
    });
}

void await_guest_file(const Command& command, const std::string& id, const std::string& awaited,
                      const std::function<bool(const proxmox::Keys&)>& is_done) {
    if (!proxmox::is_installed()) return;
    Waiting waiting(command.vm.timeout);
    for (Waiting idle(idle_guard_awaited);; std::this_thread::sleep_for(pause_between_surveys)) {
        const proxmox::Surveyed cluster = proxmox::survey_in_time();
        if (!cluster) break;
        const proxmox::Guest& guest = cluster->guest(id);
        if (guest.node.empty() || is_done(guest.settings)) return;
        if (!cluster->is_quorate || !cluster->online.contains(guest.node)) break;
        if (can_change_soon(command, *cluster, guest)) idle.renew();
        if (idle.left() == Duration::zero() || !waiting.goes_on(awaited)) break;
    }
    say("warning: Proxmox's buttons may fail for now; they need " + awaited + "\n");
}

}  // namespace

void await_buttons_after_guard(const Command& command) {
    const std::string& id = command.vm.name;
    await_guest_file(command, id, "the hook script of " + id, [&](proxmox::Keys settings) {
        // Guarding by tag holds the guest's lock, so the guard clears this key afterwards.
        settings.erase("onboot");
        return proxmox::protecting_arguments(settings).empty();
    });
}

void await_buttons_after_unguard(const Command& command) {
    const std::string& id = command.vm.name;
    await_guest_file(command, id, "inquest-guardd to release " + id, [&](const proxmox::Keys&) {
        std::error_code ignored;
        return !std::filesystem::exists(proxmox::original_file(id), ignored);
    });
}

void await_buttons_after_move(const Command& command, const std::string& id) {
    await_guest_file(command, id, "the migration to unlock " + id,
                     [](const proxmox::Keys& settings) {
                         return proxmox::value_of(settings, "lock") != "migrate";
                     });
}

}  // namespace inquest::cli
