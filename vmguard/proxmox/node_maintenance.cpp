#include "vmguard/proxmox/node_maintenance.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "vmguard/proxmox/config/node_request.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/task_log.hpp"

#include <filesystem>
#include <fstream>
#include <thread>

namespace inquest::proxmox {
namespace {

/// The texts of the node's mark, which outlasts the reboots of a maintenance.
constexpr const char* maintenance_asked = "asked";
constexpr const char* maintenance_begun = "begun";

/// Nothing: it cannot be read.
std::optional<std::string> shared_text(const std::string& file, const char* if_missing) {
    constexpr std::size_t bytes_max = 1024 * 1024;
    const auto text = files::read_start(file, bytes_max);
    if (!text && text.error() != std::errc::no_such_file_or_directory) return std::nullopt;
    return text.value_or(if_missing);
}

bool write_maintenance_mark(const std::filesystem::path& mark, const char* text) {
    std::error_code ignored;
    std::filesystem::create_directory(mark.parent_path(), ignored);
    std::ofstream file(mark);
    file << text;
    file.close();
    return file.good();
}

/// True once the cluster has agreed, also if a VM could not move. The task list has the details.
bool set_maintenance(const Context& context, const std::string& node, Maintenance wanted) {
    const bool is_on = wanted == Maintenance::on;
    // ha-manager restarts a container to move it, but never a VM.
    Task task({"inquest", "maintenance", is_on ? "on" : "off", "--live", "--restart-containers"});
    const auto error = task.finish();
    log_task(context, "inquest-maintenance", node, {error, task.output()});
    if (!error || context.desired()->is_in_maintenance == is_on) return true;
    std::this_thread::sleep_for(std::chrono::seconds(30));
    return false;
}

}  // namespace

void follow_node_maintenance(const Context& context) {
    const std::string node = context.with_survey(
        [](const Survey& cluster) { return cluster.is_quorate ? cluster.self : ""; });
    if (node.empty() || !context.has_lease() || context.is_shutting_down) return;
    const std::string mark = mark_file(node + ".maintenance");
    const auto status = shared_text("/etc/pve/ha/manager_status", "{}");
    const auto is_requested = is_maintenance_requested(status.value_or(""), node);
    const auto stage = shared_text(mark, "");
    if (!is_requested || !stage) return;
    if (!*is_requested) {
        std::error_code ignored;
        if (!stage->empty() && set_maintenance(context, node, Maintenance::off))
            std::filesystem::remove(mark, ignored);
        return;
    }
    const bool is_by_hand = stage->empty() && context.desired()->is_in_maintenance;
    if (is_by_hand || *stage == maintenance_begun) return;
    if (write_maintenance_mark(mark, maintenance_asked) &&
        set_maintenance(context, node, Maintenance::on))
        write_maintenance_mark(mark, maintenance_begun);
}

}  // namespace inquest::proxmox
