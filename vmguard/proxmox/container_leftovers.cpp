#include "vmguard/proxmox/container_leftovers.hpp"

#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"

#include <fmt/format.h>

#include <csignal>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

/// `rbd unmap` would read Ceph's settings from /etc/pve, which may hang. In the guard's own unit
/// /sys is read-only.
std::optional<Error> unmap_device(const std::string& device) {
    const std::string number = device.substr(device.find_last_not_of("0123456789") + 1);
    const char* control = "/sys/bus/rbd/remove_single_major";
    if (::access(control, F_OK) != 0) control = "/sys/bus/rbd/remove";
    return Task({"timeout", "10", "bash", "-c", "echo " + number + " >" + control}).finish();
}

}  // namespace

void unmap_images(const Context& context, const Survey& cluster, const std::string& id) {
    for (const domain::Source& volume : assess(cluster, id).mounts) {
        for (const std::string& device : mapped_devices(volume)) {
            const auto error = unmap_device(device);
            context.unmappings.record(device, error);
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
