#include "vmguard/hook/container.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "vmguard/hook/caller.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::hook {
namespace {

using proxmox::TaskRecord;

/// The target of a migration gets a plain `pct start`. Only this file tells it from a start beside
/// a container that runs elsewhere. It permits nothing: the source must still release the
/// container.
std::string migration_mark(const std::string& id) { return "/etc/pve/inquest/" + id + ".migrates"; }

/// The nearest task counts: a `pct` in the hook script of a backup job is a request of its own.
bool is_restarting_task() {
    const std::string type = calling_task_type();
    return type == "vzreboot" || type == "vzmigrate" || type == "vzdump";
}

}  // namespace

bool is_container(const std::string& id) {
    return ::access(("/etc/pve/lxc/" + id + ".conf").c_str(), F_OK) == 0;
}

/// Without the mark the target refuses the start, and the container starts here again.
TaskRecord begin_container_stop(const std::string& id) {
    if (calling_task_type() == "vzmigrate") {
        ::mkdir("/etc/pve/inquest", 0755);
        const Descriptor mark(
            ::open(migration_mark(id).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
    }
    TaskRecord task = stopping_task(id);
    if (is_restarting_task()) task.kind = TaskRecord::Kind::automatic;
    return task;
}

TaskRecord begin_container_start(const std::string& id) {
    ::unlink((proxmox::stopping_backups + id).c_str());
    const bool has_migrated = ::unlink(migration_mark(id).c_str()) == 0;
    TaskRecord task = starting_task(id);
    if (is_restarting_task()) task.kind = TaskRecord::Kind::automatic;
    if (has_migrated && task.kind == TaskRecord::Kind::by_user)
        task.kind = TaskRecord::Kind::migration;
    return task;
}

}  // namespace inquest::hook
