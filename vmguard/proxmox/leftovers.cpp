#include "vmguard/proxmox/leftovers.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/rules/mappings.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/task.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

constexpr const char* ceph_is_silent = "Ceph does not answer";

bool has_worker(const std::string& id) {
    return std::ranges::any_of(all_command_lines(), [&](const auto& process) {
        return !process.second.empty() && is_worker_of(process.second[0], id);
    });
}

std::string number_of(const std::string& device) {
    return device.substr(device.find_last_not_of("0123456789") + 1);
}

/// The kernel's own client reads the image's header, which has the lock. A refusal is an answer
/// too. Other clients would read /etc/pve, which may hang. In the guard's unit /sys is read-only.
bool is_ceph_silent_for(const std::string& device) {
    const std::string refresh = "/sys/bus/rbd/devices/" + number_of(device) + "/refresh";
    return Task({"timeout", "10", "bash", "-c", "echo 1 >" + refresh + " || true"})
        .finish()
        .has_value();
}

/// The command is never killed: the device would go, and its exclusive lock stay. Whoever breaks
/// that lock blocklists the client that all mappings of this node share.
std::optional<Error> unmap_device(const std::string& device) {
    const char* control = "/sys/bus/rbd/remove_single_major";
    if (::access(control, F_OK) != 0) control = "/sys/bus/rbd/remove";
    Task task({"bash", "-c", "echo " + number_of(device) + " >" + control});
    for (const Instant end = boot_now() + 10s; task.goes_on(200ms);) {
        if (boot_now() >= end) return Error{ceph_is_silent};
    }
    return task.finish();
}

}  // namespace

/// A start takes the flock, gets its permit, and gives both up once its process is there.
std::optional<Descriptor> lock_if_unused(const Context& context, const std::string& id) {
    const Runtime& runtime = runtime_of(id);
    if (runtime.has_process(id)) return std::nullopt;
    const bool is_worked_on = has_worker(id);
    const Context::View view = context.view({}, {});
    const HostGuest guest(context, id);
    Descriptor lock = lock_vm(id, {});
    if (needs_mappings({.has_task = is_worked_on || !lock.is_open(),
                        .has_permit = permits.has(id),
                        .has_process = runtime.has_process(id),
                        .is_file_recent = is_recent(view),
                        .file = guest.file_in(view.cluster),
                        .duty = guest.duty()}))
        return std::nullopt;
    return lock;
}

void unmap_images(const Context& context, const std::string& id,
                  const std::vector<domain::RbdImage>& images) {
    MappedImages mapped = mapped_images();
    for (const domain::RbdImage& image : images) {
        for (const std::string& device : mapped[image.name]) {
            std::optional<Error> error = Error{ceph_is_silent};
            if (!is_ceph_silent_for(device)) {
                // A start would take the mapping as it is, and a new one may have got this number.
                const auto lock = lock_if_unused(context, id);
                if (!lock || !mapped_images()[image.name].contains(device)) return;
                error = unmap_device(device);
            }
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
