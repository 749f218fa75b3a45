#include "vmguard/proxmox/start_at_boot.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "vmguard/proxmox/config/boot_setting.hpp"
#include "vmguard/proxmox/config/startup.hpp"
#include "vmguard/proxmox/originals.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/task_log.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

constexpr Flags bulk_stops_of_this_boot(bulk_stop_records);

/// The IDs by their start order.
std::multimap<std::uint32_t, std::string> bulk_stopped_here(const Survey& cluster) {
    std::multimap<std::uint32_t, std::string> ids;
    for (const auto& [id, guest] : cluster.guests) {
        if (cluster.is_quorate && guest.node == cluster.self && !guest.bulk_stopped_on.empty())
            ids.emplace(startup_in(guest.settings).order, id);
    }
    return ids;
}

/// A `startall` may follow at once, and `qm set` takes a second for each guest. So the guard edits
/// the file as qm would, under its lock. After a failure the next call tries again.
void return_onboot(const Guest& guest, const std::string& id) {
    constexpr std::size_t file_bytes_max = 2 * 1024 * 1024;  // more than /etc/pve allows
    const Keys original = original_of(id);
    if (!is_on(original, "onboot") || runtime_of(guest).has_process(id)) return;
    const Descriptor lock = lock_guest(guest.kind(), id, 2s);
    if (!lock.is_open()) return;
    const std::string file = vm_file(guest.node, id, guest.kind());
    const std::string text = files::read_start(file, file_bytes_max).value_or("");
    Keys settings = parse_vm_file(text);
    if (settings.contains("lock") || !starts_at_boot(original, settings)) return;
    const std::string draft = file + ".tmp.inquest";
    std::ofstream edited(draft);
    edited << with_onboot(text);
    edited.close();
    if (!edited || ::rename(draft.c_str(), file.c_str()) != 0) return;
    // From now on the file alone has the setting, so the user can turn it off there.
    settings.erase("onboot");
    save_original(id, settings);
}

/// pve-guests has yet to try this guest. Of two `qm start` one would fail as "already running".
bool awaits_pve_guests(const Guest& guest, const std::string& id) {
    const bool has_tried = Flags(start_records).has(id) && !waiting_start(id);
    if (has_tried || !is_on(guest.settings, "onboot")) return false;
    const service::ProgramOutput job =
        service::output_of({"systemctl", "show", "-P", "Job", "pve-guests.service"}, 5s);
    return !job.has_failed && job.text.find_first_of("123456789") != std::string::npos;
}

/// The cluster goes on with the start after the command's timeout.
void request_boot_start(const Context& context, const std::string& id) {
    auto error = Task({"inquest", "vm", "start", id, "--timeout", "2s"}).finish();
    const auto desired = context.desired_of(id);
    if (desired && !desired->is_stopped) error.reset();
    context.boot_starts.record(id, error);
    if (!error) return context.log("vm=" + id + " onboot=requested");
    context.log("vm=" + id + " onboot=failed why=\"" + error->message + "\"");
    std::this_thread::sleep_for(5s);
}

void follow_bulk_stop(const Context& context, const Guest& guest, const std::string& id) {
    const auto desired = context.desired_of(id);
    if (!desired) return;
    // A stopped guest that has migrated here waits for this node's next boot.
    if (guest.bulk_stopped_on != guest.node && bulk_stops_of_this_boot.set(id))
        std::ofstream(bulk_stop_marks + id) << guest.node;
    const bool is_current = context.has_lease() && !context.is_shutting_down;
    const BulkStop stop{.is_of_this_boot = bulk_stops_of_this_boot.has(id),
                        .is_wanted = is_current && !desired->is_stopped,
                        .is_stopped = is_current && desired->is_stopped,
                        .runs_on = runtime_of(guest).has_process(id) && !announced_stops.has(id),
                        .starts_at_boot = starts_at_boot(original_of(id), guest.settings)};
    switch (next_step(stop)) {
        case BulkStopStep::wait: return;
        case BulkStopStep::return_onboot: return return_onboot(guest, id);
        case BulkStopStep::start:
            if (!awaits_pve_guests(guest, id)) request_boot_start(context, id);
            return;
        case BulkStopStep::forget: return forget_bulk_stop(id);
    }
}

}  // namespace

void follow_bulk_stops(Context& context) {
    if (context.with_survey(bulk_stopped_here).empty()) return;
    // An earlier reading may still have a mark that this thread has removed.
    const Surveyed cluster = context.read();
    if (!cluster) return;
    for (const auto& [order, id] : bulk_stopped_here(*cluster))
        follow_bulk_stop(context, cluster->guest(id), id);
}

void forget_bulk_stop(const std::string& id) {
    std::error_code error;
    std::filesystem::remove(bulk_stop_marks + id, error);
    // A mark without its record would count as one of an earlier boot.
    if (!error) bulk_stops_of_this_boot.clear(id);
}

void explain_onboot(const Context& context, const Guest& guest, const std::string& id) {
    log_task(
        context, "inquest-onboot", id,
        {std::nullopt,
         fmt::format(
             "Inquest has taken over Start at boot, so the option shows No.\n"
             "The guest starts after a boot if it ran before, or if Bulk Shutdown has stopped it.\n"
             "`{} set {} --delete onboot` turns the latter off.\n",
             guest.kind().tool, id)});
}

}  // namespace inquest::proxmox
