// The Runtime of a VM: QMP and signals.
#include "vmguard/proxmox/agent.hpp"
#include "vmguard/proxmox/guest.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/rules/handover.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"

#include <thread>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

std::optional<Error> run_qmp(const std::string& id, const char* command) {
    const auto done = qmp(id, command);
    if (done) return std::nullopt;
    return Error{done.error()};
}

/// As Proxmox's Start during a backup. QEMU then looks like that of a stopped VM's backup, so the
/// flags make the guard resume it even if the next step fails.
std::optional<Error> reset(LocalGuest& guest, const std::string& id) {
    if (!guest.set(Flag::restarting_backup) || !guest.set(Flag::interruption))
        return Error{"/run is not writable"};
    return run_qmp(id, "system_reset");
}

class VmRuntime final : public Runtime {
 public:
    const GuestKind& kind() const override { return vm_kind; }
    bool has_process(Id id) const override { return Qemu::of(id).has_value(); }
    bool has_started(Id id) const override { return has_process(id); }

    /// `qm start` waits for the VM's lock by itself.
    std::optional<Error> start_blocker(Id) const override { return std::nullopt; }

    /// The task holds the VM's lock from the hook until QEMU runs, or until it has given up.
    bool await_start(Id id) const override {
        // The next task may get the lock first. If that is a stop, the guest may have ended again.
        const auto is_stopping = [&] { return announced_stops.has(id); };
        while (!lock_vm(id, 200ms).is_open() && !is_stopping() && !qmp(id, "query-status", 200ms))
            continue;
        return has_process(id) || is_stopping();
    }

    /// As `qm shutdown`, which waits as long for the agent.
    std::optional<Error> shut_down(Id id) const override {
        if (shut_down_by_agent(qemu_folder + id + ".qga", 3s)) return std::nullopt;
        return run_qmp(id, "system_powerdown");
    }

    std::optional<Error> destroy(const Context&, Id id) const override {
        if (const auto qemu = Qemu::of(id)) {
            if (qemu->end()) return std::nullopt;
            return Error{"its QEMU does not end"};
        }
        // The rules repeat this request while a start is under way, or a process exits.
        std::this_thread::sleep_for(100ms);
        for (int turn = 0; turn < 100 && admissions.has(id) && !has_process(id); ++turn)
            std::this_thread::sleep_for(100ms);
        return std::nullopt;
    }

    /// `stop` may take effect and get no answer, since QEMU then waits for its disks. Without a
    /// `stop` the flag would make the guard resume a person's next pause.
    std::optional<Error> pause(Id id) const override {
        if (auto error = run_qmp(id, "query-status")) return error;
        interruptions.set(id);
        return run_qmp(id, "stop");
    }

    std::optional<Error> resume(const Context& context, Id id) const override {
        HostGuest guest(context, id);
        const std::string status = guest.status();
        if (auto refusal = refusal_to_resume(guest, status)) return refusal;
        if (status == "shutdown") {
            if (auto error = reset(guest, id)) return error;
        }
        std::optional<Error> error = run_qmp(id, status == "suspended" ? "system_wakeup" : "cont");
        if (!error) note_resume(guest);
        return error;
    }

    /// The host mounts none of a VM's disks.
    std::optional<Error> check_mounts(const Context&, Id) const override { return std::nullopt; }

    vmguard::GuestState inspect(Id id) const override {
        const auto agent = ask_agent(qemu_folder + id + ".qga", 5s);
        const std::optional<std::uint64_t> requests = disk_requests(id);
        if (!requests) return {.is_busy = true};
        return {.agent = agent,
                .activity = *requests + sent_packets("tap" + id),
                .awaits_disk = awaits_disk(id),
                .hides_requests = hides_requests(id)};
    }

    vmguard::Screenshot screenshot(Id id, const std::string& stem) const override {
        return screendump(id, stem);
    }
};

}  // namespace

const Runtime& vm_runtime() {
    // Never destroyed, since a thread may use it while the guard exits.
    static const Runtime& runtime = *new VmRuntime;
    return runtime;
}

}  // namespace inquest::proxmox
