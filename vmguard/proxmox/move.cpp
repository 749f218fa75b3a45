#include "vmguard/proxmox/move.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <unistd.h>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

/// qm gives up on its lock after 10 s.
constexpr Duration standstill_max = 8s;
/// After corosync has lost the target, Inquest may still hear it; ssh would wait for ever.
constexpr Duration silence_max = 2min;

bool is_filed_at(const std::string& node, const std::string& id) {
    return ::access(vm_file(node, id).c_str(), F_OK) == 0;
}

/// qm forks a task, which leads a process group with ssh in it.
void kill_migration(const std::string& id) {
    for (const auto& [pid, words] : all_command_lines()) {
        if (!words.empty() && words[0].starts_with("task UPID:") &&
            words[0].find(":qmigrate:" + id + ":") != std::string::npos)
            ::kill(::getpgid(pid) == pid ? -pid : pid, SIGKILL);
        for (std::size_t i = 0; i + 2 < words.size(); ++i) {
            if (("/" + words[i]).ends_with("/qm") && words[i + 1] == "migrate" &&
                words[i + 2] == id)
                ::kill(pid, SIGKILL);
        }
    }
}

/// Nothing: qm has not moved the guest yet.
std::optional<std::string> hand_over(const std::string& id, const std::string& mark,
                                     const std::optional<Qemu>& qemu) {
    if (!is_filed_at(mark.substr(mark.find(' ') + 1), id)) return std::nullopt;
    if (qemu && !qemu->ends_within({})) {
        if (qmp(id, "query-status").value_or("") != "postmigrate") return std::nullopt;
        if (!qemu->end()) return "its QEMU does not end";
    }
    std::ofstream file(mark_file(id));
    file << mark;
    file.close();
    // The target's pmxcfs should have the mark before its guard has the VM.
    std::this_thread::sleep_for(50ms);
    return file ? "" : "moved, and not handed over: /etc/pve is not writable";
}

class Move {
 public:
    Move(Context& context, const wire::VmDuty& duty, const std::string& target)
        : context_(context), duty_(duty), id_(duty.name), target_(target), qemu_(Qemu::of(id_)) {}

    std::string run(Descriptor lock) const {
        // Without the guard qm would get the lock, find the guest running, and resume its copy.
        Task task({"--property=BindsTo=inquest-guardd.service", "qm", "migrate", id_, target_,
                   "--online"});
        std::string why = await(task, "trying to acquire lock", 30s);
        if (why.empty() && !qmp(id_, "stop")) why = "QEMU does not pause";
        // qm must not get the lock while the guest runs.
        if (!why.empty()) kill_migration(id_);
        lock.close();
        if (why.empty()) why = await(task, "starting migration of VM", standstill_max);
        if (why.empty() && !(is_wanted() && qmp(id_, "cont", 1s)))
            why = "the guest does not resume";
        return why.empty() ? follow(task) : why;
    }

 private:
    bool is_wanted() const {
        return context_.has_part(id_, wire::VmPart::leave) &&
               context_.duty_of(id_).value_or(wire::VmDuty{}).to_node == duty_.to_node;
    }

    static std::string failure_of(Task& task) {
        const std::string why = task.finish();
        return why.empty() ? "qm migrate has ended without moving it" : why;
    }

    std::string await(Task& task, const std::string& words, Duration patience) const {
        for (const Instant end = boot_now() + patience; !task.has_said(words);) {
            if (!task.goes_on(50ms)) return failure_of(task);
            if (boot_now() >= end || !is_wanted())
                return "qm migrate has not said \"" + words + "\" in time";
        }
        return "";
    }

    std::string follow(Task& task) const {
        const std::string mark = departures.text(id_);
        Instant heard = boot_now();
        while (is_wanted() && boot_now() - heard < silence_max) {
            const std::size_t before = task.output().size();
            const bool goes_on = task.goes_on(50ms);
            if (const auto done = hand_over(id_, mark, qemu_)) return *done;
            if (!goes_on) return failure_of(task);
            if (task.output().size() != before) heard = boot_now();
        }
        return target_ + " no longer answers, or is no longer its destination";
    }

    const Context& context_;
    const wire::VmDuty& duty_;
    const std::string id_;
    const std::string target_;
    const std::optional<Qemu> qemu_;
};

}  // namespace

vmguard::Outcome move_live(Context& context, const vmguard::Order& order) {
    const auto result = [&](const std::string& why) {
        return vmguard::Outcome{order.deed, order.uuid, why};
    };
    // Two failures would have the guest shut down. These causes pass, so the move waits.
    const auto later = [&](const std::string& why) {
        std::this_thread::sleep_for(2s);
        return vmguard::Outcome{
            .deed = order.deed, .uuid = order.uuid, .trouble = why, .unanswered = true};
    };
    const std::string id = id_of(order.uuid);
    const Surveyed cluster = context.fresh();
    const auto duty = context.duty_of(id);
    if (!cluster) return later(cluster.error());
    const Guest& guest = cluster->guest(id);
    const std::string target = duty ? cluster->node_named(duty->to_node) : "";
    if (!cluster->is_quorate || !cluster->online.contains(target))
        return later("corosync does not reach the other node");
    if (guest.node != cluster->self) return later("its file is not on this node");
    if (cluster->in_ha.contains(id)) return later("Proxmox's HA manages it");
    if (guest.settings.contains("lock"))
        return later("it is locked (" + guest.settings.at("lock") + ")");
    std::error_code error;
    std::filesystem::create_directory(std::filesystem::path(mark_file(id)).parent_path(), error);
    std::filesystem::remove(mark_file(id), error);
    if (error) return later(mark_file(id) + ": " + error.message());
    if (qmp(id, "query-status").value_or("") != "running") return result("it does not run");
    Descriptor lock = lock_vm(id, 2s);
    if (!lock.is_open()) return later("another task of Proxmox VE works on it");
    if (!departures.set(id, std::to_string(duty->epoch) + " " + target))
        return result("/run is not writable");
    const std::string why = Move(context, *duty, target).run(std::move(lock));
    if (!why.empty()) break_off(context, id);
    departures.clear(id);
    // qm has now ended the copy that an earlier try left at the target.
    return why.find("already running") == std::string::npos ? result(why) : later(why);
}

void break_off(Context& context, const std::string& id) {
    kill_migration(id);
    lock_vm(id, 10s);
    const std::optional<Qemu> qemu = Qemu::of(id);
    const std::string mark = departures.text(id);
    for (;; std::this_thread::sleep_for(200ms)) {
        if (!qemu || qemu->ends_within({})) {
            hand_over(id, mark, qemu);
            break;
        }
        qmp(id, "migrate_cancel");
        const std::string status = qmp(id, "query-status").value_or("");
        if (status.empty() || status == "finish-migrate") continue;
        // All memory is at the target. Only /etc/pve knows whether qm has gone further.
        if (status == "postmigrate") {
            const Surveyed cluster = context.fresh();
            if (!cluster) continue;
            if (cluster->guest(id).node != cluster->self) {
                qemu->end();
                continue;
            }
        }
        if (status != "running") interruptions.set(id);
        break;
    }
    departures.clear(id);
}

}  // namespace inquest::proxmox
