// The Runtime of a container: its control group and its monitor.
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/container.hpp"
#include "vmguard/proxmox/container_mounts.hpp"
#include "vmguard/proxmox/guest.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <thread>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

constexpr Duration container_poll = 50ms;
/// A backup starts its container without the lock, so only this time shows that it has given up.
constexpr Duration unlocked_start_takes = 30s;
/// From systemd's test of the permit to the monitor's socket.
constexpr Duration monitor_appears = 2s;

/// The monitor's hook reads /etc/pve before it unmounts, and may hang there. Its mounts end with
/// it.
constexpr Duration monitor_cleans_up = 20s;
constexpr Duration monitor_cleans_up_without_lease = 3s;
constexpr Duration container_ends = 30s;

class ContainerRuntime final : public Runtime {
 public:
    const GuestKind& kind() const override { return container_kind; }
    bool has_process(Id id) const override { return Container(id).runs(); }
    bool has_started(Id id) const override { return has_container_processes(id); }

    /// `pct migrate` holds the lock until the target has started the container. The guard must not
    /// fetch the file back meanwhile.
    std::optional<Error> start_blocker(Id id) const override {
        if (lock_vm(id, 1s).is_open()) return std::nullopt;
        return Error{"a task of Proxmox VE is working on it"};
    }

    bool await_start(Id id) const override {
        const bool had_lock = !lock_vm(id, {}).is_open();
        Instant busy = boot_now();
        // The next task may be a stop, so the container may have ended again.
        while (!has_started(id) && !announced_stops.has(id)) {
            if (waiting_start(id) || has_process(id) || !lock_vm(id, {}).is_open())
                busy = boot_now();
            const bool may_come = !had_lock && permits.has(id);
            if (boot_now() - busy >= (may_come ? unlocked_start_takes : monitor_appears))
                return false;
            std::this_thread::sleep_for(container_poll);
        }
        return true;
    }

    /// LXC knows which signal the container's init takes for a power-off.
    std::optional<Error> shut_down(Id id) const override {
        const auto error =
            Task({"timeout", "10", "lxc-stop", "--name", id, "--nokill", "--nowait"}).finish();
        return has_container_processes(id) ? error : std::nullopt;
    }

    /// A monitor that is still mounting may start init at any time, so the kill is repeated.
    std::optional<Error> destroy(const Context& context, Id id) const override {
        const Container container(id);
        const Instant began = boot_now();
        // runs() waits for spare descriptors, and the kill needs only one.
        if (service::current_shortage()) static_cast<void>(container.kill_processes());
        for (bool runs = container.runs();; runs = container.runs()) {
            if (auto error = container.kill_processes()) return error;
            std::this_thread::sleep_for(container_poll);
            if (!runs) return std::nullopt;
            const Duration waited = boot_now() - began;
            if (waited >= container_ends) return Error{"its processes do not end"};
            if (waited >=
                (context.has_lease() ? monitor_cleans_up : monitor_cleans_up_without_lease))
                container.kill_monitor();
        }
    }

    std::optional<Error> pause(Id id) const override {
        interruptions.set(id);
        return Container(id).freeze();
    }

    std::optional<Error> resume(const Context&, Id id) const override {
        std::optional<Error> error = Container(id).thaw();
        if (!error) interruptions.clear(id);
        return error;
    }

    std::optional<Error> check_mounts(const Context& context, Id id) const override {
        if (is_stopped_by_backup(id)) return Error{"a backup in stop mode mounts its volumes"};
        Volumes volumes = recorded_volumes(id);
        const bool has_survey = context.with_survey([&](const Survey& cluster) {
            volumes.merge(assess(cluster, id).mounts);
            return !cluster.self.empty();
        });
        if (volumes.empty() && !has_survey) return Error{"/etc/pve has not named its volumes yet"};
        for (const domain::Source& volume : volumes) {
            if (auto why = service::without_shortage([&] { return check_unmounted(volume); }))
                return why;
        }
        forget_volumes(id);
        return std::nullopt;
    }

    vmguard::GuestState inspect(Id id) const override {
        // Its monitor may wait most of a minute to mount a volume that was not unmounted.
        if (!has_started(id)) return {.is_busy = true};
        return {.activity = Container(id).disk_requests() + sent_packets("veth" + id),
                .awaits_disk = Container(id).awaits_disk(vmguard::disk_wait_min)};
    }

    vmguard::Screenshot screenshot(Id, const std::string&) const override { return ""; }
};

}  // namespace

const Runtime& container_runtime() {
    // Never destroyed, since a thread may use it while the guard exits.
    static const Runtime& runtime = *new ContainerRuntime;
    return runtime;
}

}  // namespace inquest::proxmox
