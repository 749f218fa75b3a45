#include "vmguard/proxmox/upkeep.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/move.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/start.hpp"
#include "vmguard/proxmox/task.hpp"

#include <filesystem>
#include <set>
#include <vector>

namespace inquest::proxmox {

vmguard::HookState keep_refusals(const Context& context) {
    std::optional<Error> error = install_hook_script();
    if (const auto desired = context.desired()) {
        for (const wire::DesiredVm& vm : desired->vms) {
            if (!error && !id_of(vm.uuid).empty()) error = add_assertion(id_of(vm.uuid));
        }
    }
    if (!error) return {};
    return {vmguard::HookState::Status::failed, error->message};
}

std::optional<Error> secure(Context& context, const std::string& id) {
    const Surveyed cluster = context.read();
    if (!cluster) return Error{cluster.error()};
    if (auto error = add_assertion(id)) return error;
    const Guest& guest = cluster->guest(id);
    std::vector<std::string> words{"qm", "set", id, "--onboot", "0"};
    if (guest.node != cluster->self) return std::nullopt;
    if (!guest.settings.contains("hookscript"))
        words.insert(words.end(), {"--hookscript", our_hook_script});
    else if (!is_on(guest.settings, "onboot"))
        return std::nullopt;
    if (!cluster->is_quorate || guest.settings.contains("lock"))
        return Error{"its file cannot be changed now"};
    return Task(words).finish();
}

std::optional<Error> unmark(Context& context, const std::string& id) {
    const Surveyed cluster = context.read();
    if (!cluster) return Error{cluster.error()};
    if (context.desired_of(id)) return Error{"it is guarded again"};
    const Guest& guest = cluster->guest(id);
    if (guest.node == cluster->self && value_of(guest.settings, "hookscript") == our_hook_script) {
        if (auto why = Task({"qm", "set", id, "--delete", "hookscript"}).finish()) return why;
    }
    std::error_code ignored;
    std::filesystem::remove(mark_file(id), ignored);
    for (const Flags& flags : {arrivals, departed, unfiled, interruptions}) flags.clear(id);
    remove_assertion(id);
    return std::nullopt;
}

bool Sweeper::lasts(const std::string& name, bool holds, Duration span) {
    const bool is_due =
        holds && boot_now() - since_.try_emplace(name, boot_now()).first->second >= span;
    if (is_due || !holds) since_.erase(name);
    return is_due;
}

void Sweeper::sweep(Context& context) {
    using namespace std::chrono_literals;
    const Survey cluster = context.view({}, {}).cluster;
    for (const std::string& id : asserted_ids()) {
        if (lasts("unguarded " + id, context.has_lease() && !context.desired_of(id), 5s))
            unmark(context, id);
        // qm's clean-up takes seconds. One that hangs would block a move back to this node.
        const bool has_left = departed.has(id) && cluster.guest(id).node != cluster.self;
        if (lasts("departed " + id, has_left && !departures.has(id), 2min)) kill_migration(id);
        const bool is_locked = cluster.guest(id).node == cluster.self &&
                               value_of(cluster.guest(id).settings, "lock") == "migrate";
        const bool is_pending = (is_locked || unfiled.has(id)) && cluster.is_quorate &&
                                (context.has_goal(id, wire::VmGoal::run) ||
                                 context.has_goal(id, wire::VmGoal::leave)) &&
                                !departures.has(id) && Qemu::of(id) && lock_vm(id, {}).is_open();
        if (lasts("file " + id, is_pending, is_locked ? 5s : 1s) &&
            !fetch_file(context, cluster, id))
            unfiled.clear(id);
    }
}

}  // namespace inquest::proxmox
