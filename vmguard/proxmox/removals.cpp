#include "vmguard/proxmox/removals.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/originals.hpp"
#include "vmguard/proxmox/refusals.hpp"
#include "vmguard/proxmox/restores.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/task.hpp"

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

namespace inquest::proxmox {
namespace {

/// An editor that saves a file removes or empties it for less than this.
constexpr std::chrono::milliseconds saving_takes{300};
/// `qm create` waits 5 s for the VM's lock, and `qm start` 10 s.
constexpr std::chrono::seconds removal_hold_max{3};
/// pmxcfs reports no changes, so the watch reads one file after each such pause.
constexpr std::chrono::milliseconds removal_poll_pause{50};
constexpr std::chrono::seconds removal_watch_max{30};

/// A restore over the guest replaces its settings for a while, under the lock `create`.
bool is_surely_destroyed(const Context& context, const Survey& cluster, const std::string& id) {
    const Guest& guest = cluster.guest(id);
    const bool is_in_flux = guest.settings.empty() || guest.settings.contains("lock");
    return (guest.node.empty() || !is_in_flux) && is_destroyed(context, cluster, id);
}

bool has_unowned_guest(const wire::DesiredState& desired) {
    return std::ranges::count(desired.vms, wire::VmGoal::unowned, &wire::DesiredVm::goal) > 0;
}

/// Changes with the goals of all guarded guests. While one is unowned, it also changes with the
/// file of any guest: .vmlist begins with a version that counts their changes.
std::string poll_guests(const Context& context) {
    std::string seen;
    const auto desired = context.desired();
    if (!desired) return seen;
    for (const wire::DesiredVm& vm : desired->vms) seen += static_cast<char>(vm.goal);
    if (has_unowned_guest(*desired)) seen += files::read_start("/etc/pve/.vmlist").value_or("");
    return seen;
}

/// A new guest has no hook in which its start could wait, so it waits for the lock of its kind.
class NewGuestHold {
 public:
    NewGuestHold() = default;
    explicit NewGuestHold(const std::string& id)
        : vm_(lock_guest(vm_kind, id, saving_takes)),
          container_(has_container_assertion(id) ? lock_guest(container_kind, id, saving_takes)
                                                 : Descriptor()) {}

    /// Returns when the assertion is gone, or before Proxmox VE would give up on the lock.
    void end_with_assertion(const std::string& id) {
        const Instant end = boot_now() + removal_hold_max;
        while (vm_.is_open() && boot_now() < end && asserted_ids().contains(id))
            std::this_thread::sleep_for(removal_poll_pause);
        *this = {};
    }

 private:
    Descriptor vm_;
    Descriptor container_;
};

void unguard_under(NewGuestHold hold, const Context& context, const std::string& id) {
    remember_removal(context, id);
    Task task({"inquest", "vm", "unguard", id, "--timeout", "10s"});
    hold.end_with_assertion(id);
    const auto error = task.finish();
    // Another node may have been faster.
    context.unguardings.record(id, context.desired_of(id) ? error : std::nullopt);
    context.log("vm=" + id + " destroyed=yes unguard=" +
                (error ? "failed why=\"" + error->message + "\"" : "done"));
}

/// Takes the hold, and reads /etc/pve again. Nothing: the guest may not be removed after all.
std::optional<NewGuestHold> confirm_removal(Context& context, const Guest& guest,
                                            const std::string& id) {
    // The guard's own `qm set` needs that lock to take its keys from a template.
    const bool may_hold = context.has_lease() && !is_on(guest.settings, "template");
    NewGuestHold hold = may_hold ? NewGuestHold(id) : NewGuestHold();
    std::this_thread::sleep_for(saving_takes);
    const Surveyed cluster = context.read();
    if (!cluster || !is_surely_destroyed(context, *cluster, id)) return std::nullopt;
    return hold;
}

}  // namespace

bool is_destroyed(const Context& context, const Survey& cluster, const std::string& id) {
    if (!context.has_goal(id, wire::VmGoal::unowned) || !cluster.is_quorate) return false;
    const Guest& guest = cluster.guest(id);
    if (guest.node.empty()) return true;
    return guest.node == cluster.self &&
           (is_on(guest.settings, "template") || is_other_vm(original_of(id), guest.settings));
}

void unguard_destroyed(const Context& context, const std::string& id) {
    unguard_under({}, context, id);
}

void RemovalWatch::look(Context& context, Instant asked) {
    const Context::View view = context.view(asked, std::chrono::seconds(1));
    if (view.read < asked) return;
    judge(context, view.cluster);
    const auto runs = [&](const std::string& id) {
        return runtime_of(view.cluster.guest(id)).has_process(id);
    };
    const auto desired = context.desired();
    if (!desired || (std::ranges::all_of(filed_here_, runs) && !has_unowned_guest(*desired)))
        return;
    std::string judged;
    const Instant end = boot_now() + removal_watch_max;
    while (boot_now() < end) {
        std::this_thread::sleep_for(removal_poll_pause);
        std::string seen = poll_guests(context);
        if (seen == judged) continue;
        judged = std::move(seen);
        const Surveyed cluster = context.read();
        if (!cluster) return;
        judge(context, *cluster);
    }
}

void RemovalWatch::judge(Context& context, const Survey& cluster) {
    const auto desired = context.desired();
    if (!desired) return;
    std::set<std::string> filed;
    for (const wire::DesiredVm& vm : desired->vms) {
        const std::string& node = cluster.guest(vm.name).node;
        if (node == cluster.self || (node.empty() && filed_here_.contains(vm.name)))
            filed.insert(vm.name);
    }
    filed_here_ = filed;
    const std::set<std::string> held = std::exchange(removed_, {});
    for (const wire::DesiredVm& vm : desired->vms) {
        const std::string& id = vm.name;
        if (!is_surely_destroyed(context, cluster, id)) continue;
        removed_.insert(id);
        if (held.contains(id) && !filed.contains(id)) continue;
        std::optional<NewGuestHold> hold = confirm_removal(context, cluster.guest(id), id);
        if (!hold) continue;
        if (filed.contains(id))
            unguard_under(std::move(*hold), context, id);
        else
            hold->end_with_assertion(id);
    }
}

}  // namespace inquest::proxmox
