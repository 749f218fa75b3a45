#include "vmguard/proxmox/removals.hpp"

#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/originals.hpp"
#include "vmguard/proxmox/task.hpp"

#include <thread>

namespace inquest::proxmox {
namespace {

/// An editor that saves a file removes or empties it for less than this.
constexpr std::chrono::milliseconds saving_takes{300};

/// A restore over the guest replaces its settings for a while, under the lock `create`.
bool is_surely_destroyed(const Context& context, const Survey& cluster, const std::string& id) {
    const Guest& guest = cluster.guest(id);
    const bool is_in_flux = guest.settings.empty() || guest.settings.contains("lock");
    return (guest.node.empty() || !is_in_flux) && is_destroyed(context, cluster, id);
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
    const auto error = Task({"inquest", "vm", "unguard", id, "--timeout", "10s"}).finish();
    context.log("vm=" + id + " destroyed=yes unguard=" +
                (error ? "failed why=\"" + error->message + "\"" : "done"));
}

void RemovalWatch::look(Context& context, Instant asked) {
    const Context::View view = context.view(asked, std::chrono::seconds(1));
    const auto desired = context.desired();
    if (view.read < asked || !desired) return;
    std::set<std::string> filed;
    for (const wire::DesiredVm& vm : desired->vms) {
        const std::string& node = view.cluster.guest(vm.name).node;
        if (node == view.cluster.self || (node.empty() && filed_here_.contains(vm.name)))
            filed.insert(vm.name);
    }
    filed_here_ = filed;
    std::erase_if(filed, [&](const std::string& id) {
        return !is_surely_destroyed(context, view.cluster, id);
    });
    if (filed.empty()) return;
    std::this_thread::sleep_for(saving_takes);
    for (const std::string& id : filed) {
        const Surveyed cluster = context.read();
        if (cluster && is_surely_destroyed(context, *cluster, id)) unguard_destroyed(context, id);
    }
}

}  // namespace inquest::proxmox
