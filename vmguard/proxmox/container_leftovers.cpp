#include "vmguard/proxmox/container_leftovers.hpp"

#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"

#include <fmt/format.h>

#include <csignal>

namespace inquest::proxmox {

void unmap_images(const Context& context, const Survey& cluster, const std::string& id) {
    for (const domain::Source& volume : assess(cluster, id).mounts) {
        for (const std::string& device : mapped_devices(volume)) {
            const auto error = Task({"timeout", "10", "rbd", "unmap", device}).finish();
            context.log(fmt::format("vm={} device={} unmap={}", id, device,
                                    error ? "failed why=\"" + error->message + "\"" : "done"));
        }
    }
}

void kill_container_migration(const Context& context, const std::string& id) {
    const std::string task = ":vzmigrate:" + id + ":";
    for (const auto& [pid, words] : all_command_lines()) {
        if (words.empty() || !words[0].starts_with("task UPID:") ||
            words[0].find(task) == std::string::npos)
            continue;
        // A task leads its own process group, which has its ssh too.
        if (::kill(-pid, SIGKILL) == 0)
            context.log("vm=" + id + " migration=killed why=\"its target does not answer\"");
    }
}

}  // namespace inquest::proxmox
