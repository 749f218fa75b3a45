#include "heartbeat/cli/commands/vm_inventory.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/permissions.hpp"
#include "heartbeat/cli/commands/vm_steps.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace inquest::cli {
namespace {

/// After any other failed lookup the VM may run here.
bool is_undefined(const Json& found) {
    const Json& problems = list_of(found, "problems");
    const std::string first =
        !problems.empty() && problems[0].is_string() ? problems[0].get<std::string>() : "";
    return !flag_of(found, "there") && first.starts_with("Domain not found");
}

bool is_fenced_by_devices(const Command& command, const std::string& node) {
    const Or<ClusterState> state = agreed_state(command);
    const AgreedMember* member = state ? state->member(std::string_view(node)) : nullptr;
    return member != nullptr && is_confirmed_by_devices(member->fence);
}

}  // namespace

Or<VmInventory> VmInventory::read(const Command& command, const std::string& what) {
    // An ordinary user cannot ask for a barrier, and exports what this node knows.
    if (command.verb != Verb::vm_export || !is_denied(command.run / "inquestd.sock")) {
        if (const Or<Json> here = ledger(command); !here) return tl::unexpected(here.error());
        Waiting waiting(command.vm.timeout);
        if (const auto behind = catch_up(command, what, waiting)) return tl::unexpected(*behind);
    }
    const auto reply =
        command.verb == Verb::vm_export ? ask<api::Vms>(command) : vms_after_arming(command);
    if (!reply) return tl::unexpected(reply.error());
    VmInventory inventory;
    inventory.cluster_ = vm_file::cluster_in(*reply);
    inventory.reply_ = *reply;
    if (!proxmox::is_installed()) return inventory;
    proxmox::Surveyed survey = proxmox::survey_in_time();
    if (!survey)
        return tl::unexpected(wire::ErrorReply{{what, survey.error(), ""}, wire::Exit::failed});
    for (auto& [id, current] : inventory.cluster_.guarded)
        current.vm.comment = survey->guest(id).name();
    inventory.proxmox_ = std::move(*survey);
    return inventory;
}

vm_file::Values VmInventory::ids_of(const std::string& name) const {
    if (cluster_.guarded.contains(name) || proxmox_->guests.contains(name)) return {name};
    vm_file::Values ids;
    for (const auto& [id, guest] : proxmox_->guests) {
        if (guest.name() == name) ids.push_back(id);
    }
    return ids;
}

config::Complaints VmInventory::resolve_ids(vm_file::Vms& declared) const {
    config::Complaints complaints;
    std::set<std::string> seen;
    for (vm_file::Vm& vm : declared) {
        const auto resolve = [&](const std::string& name, const char* key) {
            const vm_file::Values ids = ids_of(name);
            if (ids.size() == 1) return ids.front();
            complaints.push_back(complaint_about(vm, key,
                                                 ids.empty()
                                                     ? "Proxmox VE has no guest " + name
                                                     : listing(ids) + " have the name " + name,
                                                 "write the ID of a VM or container"));
            return name;
        };
        vm_file::Values after = vm.list("after");
        for (std::string& name : after) name = resolve(name, "after");
        vm.set("after", after);
        const std::string id = resolve(vm.name, "");
        if (!seen.insert(id).second)
            complaints.push_back(complaint_about(vm, "", "declares the guest " + id + " again",
                                                 "keep one table, by its ID or by its name"));
        vm.name = id;
        vm.comment = proxmox_->guest(id).name();
    }
    return complaints;
}

std::string VmInventory::node_to_ask(const std::string& name) const {
    if (!proxmox_)
        return std::ranges::count(cluster_.hosts, cluster_.self) > 0 ? cluster_.self : "";
    const std::string& node = proxmox_->guest(name).node;
    return node == proxmox_->self ? cluster_.self : node;
}

std::optional<config::Complaint> VmInventory::obstacle(const Command& command,
                                                       const vm_file::Vm& vm,
                                                       const Json& found) const {
    if (const api::Vm* known = vm_by_uuid(reply_, text_of(found, "uuid")))
        return complaint_about(
            vm, "", "is guarded under the name " + known->name,
            "use that name, or adopt this one with `inquest vm guard " + shell_name(vm.name) + "`");
    if (const auto against = guard_obstacle(found, reply_))
        return complaint_about(vm, "", against->error.why, against->error.remedy);
    if (!flag_of(found, "running")) return std::nullopt;
    for (const api::Room& room : reply_.rooms) {
        if (room.node == cluster_.self && !room.obstacle.empty())
            return complaint_about(vm, "",
                                   "runs on a node that takes no VMs, since " + room.obstacle,
                                   "see `inquest status`");
    }
    if (vm.get("on_isolation") == "keep-running" && !is_fenced_by_devices(command, cluster_.self))
        return complaint_about(vm, "on_isolation", "needs a node that only devices fence",
                               "choose another action, or change the node's fence levels");
    return std::nullopt;
}

Or<config::Complaints> VmInventory::locate(const Command& command, vm_file::Vms& declared) {
    config::Complaints complaints = proxmox_ ? resolve_ids(declared) : config::Complaints();
    if (!complaints.empty()) return complaints;
    Command about_vm = command;
    for (const vm_file::Vm& vm : declared) {
        if (cluster_.guarded.contains(vm.name)) continue;
        vm_file::Location& location = cluster_.unguarded[vm.name];
        location.node = node_to_ask(vm.name);
        if (location.node != cluster_.self) continue;
        about_vm.vm.name = vm.name;
        const Or<Json> found = look_up_vm(about_vm);
        if (!found) return tl::unexpected(found.error());
        location.is_running = flag_of(*found, "running");
        for (const Json& host : list_of(*found, "may_run_on")) {
            if (host.is_string()) location.may_run_on.push_back(host.get<std::string>());
        }
        if (is_undefined(*found)) location.node.clear();
        // The faults of what may be a stale copy must not block the file.
        if (location.node.empty() || !location.may_run_on.empty()) continue;
        if (auto complaint = obstacle(command, vm, *found))
            complaints.push_back(std::move(*complaint));
    }
    return complaints;
}

}  // namespace inquest::cli
