#include "heartbeat/cli/commands/vm_elsewhere.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/remote/members.hpp"
#include "heartbeat/cli/text/vm_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/vm_options/options.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <algorithm>
#include <cstdlib>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// Set for a command that was passed on, so that it is never passed back.
constexpr const char* forwarded_variable = "INQUEST_FORWARDED";

struct LibvirtCopy {
    std::string uuid{};  ///< empty: the node has none
    bool is_active = false;
};

std::string dominfo_field(const std::string& text, const std::string& name) {
    const std::size_t key = text.find("\n" + name + ":");
    if (key == text.npos) return "";
    const std::size_t value = text.find_first_not_of(' ', key + name.size() + 2);
    return value == text.npos ? "" : text.substr(value, text.find('\n', value) - value);
}

Or<LibvirtCopy> libvirt_copy(const remote::Host& host, const std::string& name) {
    const auto virsh = remote::run(host, {.words = {"env", "LC_ALL=C", "virsh", "-c",
                                                    "qemu:///system", "dominfo", "--domain", name},
                                          .timeout = std::chrono::minutes(1)});
    if (!virsh) return tl::unexpected(virsh.error().refusal);
    if (virsh->exit != 0 && virsh->errors.find("failed to get domain") == std::string::npos)
        return tl::unexpected(
            wire::ErrorReply{{"virsh fails on " + host.name, virsh->last_line(), ""}});
    // virsh also takes a number for the id of a running guest.
    if (dominfo_field(virsh->output, "Name") != name) return LibvirtCopy{};
    return LibvirtCopy{dominfo_field(virsh->output, "UUID"),
                       dominfo_field(virsh->output, "State") != "shut off"};
}

struct OtherCopies {
    remote::Words active{};
    remote::Words stopped{};
    bool is_complete = true;
};

/// Beside a copy `here`, only one that runs and has its uuid matters.
OtherCopies other_copies(const Command& command, const api::Vms& vms, const LibvirtCopy& here) {
    OtherCopies found;
    for (const api::Room& room : vms.rooms) {
        if (room.node == vms.node || room.role == Role::witness || !room.ready) continue;
        if (!here.uuid.empty() && room.unguarded_vms.value_or(0) == 0) continue;
        const Or<LibvirtCopy> copy =
            remote::reach_member(command, room.node).and_then([&](const remote::Host& host) {
                return libvirt_copy(host, command.vm.name);
            });
        if (!copy) {
            const wire::ErrorMessage& error = copy.error().error;
            say("warning: " + command.vm.name + " may be on " + room.node + ", but " + error.what +
                ": " + error.why + "\n");
            found.is_complete = false;
        } else if (here.uuid.empty() ? !copy->uuid.empty() : copy->uuid == here.uuid) {
            (copy->is_active ? found.active : found.stopped).push_back(room.node);
        }
    }
    return found;
}

/// A migration often leaves a stopped copy behind, so the one that runs counts.
remote::Words libvirt_holders(const Command& command, const api::Vms& vms) {
    const bool is_witness = std::ranges::any_of(vms.rooms, [&](const api::Room& room) {
        return room.node == vms.node && room.role == Role::witness;
    });
    const Or<LibvirtCopy> here =
        is_witness ? LibvirtCopy{} : libvirt_copy(remote::this_host(vms.node), command.vm.name);
    if (!here || here->is_active) return {};
    if (const api::Vm* known = find_vm(vms, command.vm.name)) {
        if (here->uuid.empty() && known->owner && known->owner != vms.node) return {*known->owner};
        return {};
    }
    const OtherCopies others = other_copies(command, vms, *here);
    const bool may_be_stopped = others.active.empty() && here->uuid.empty() && others.is_complete;
    return may_be_stopped ? others.stopped : others.active;
}

remote::Words proxmox_holders(const std::string& id, const api::Vms& vms) {
    const proxmox::Surveyed cluster = proxmox::survey_in_time();
    if (!cluster) return {};
    const std::string& node = cluster->guest(id).node;
    if (node.empty() || node == cluster->self) return {};
    for (const api::Room& room : vms.rooms) {
        if (cluster->node_named(room.node) == node) return {room.node};
    }
    return {};
}

remote::Words forwarded_guard(const Command& command) {
    remote::Words words{"env", std::string(forwarded_variable) + "=1", "inquest", "vm", "guard"};
    if (command.json) words.emplace_back("--json");
    if (command.vm.has_timeout) words.push_back("--timeout=" + command.vm.timeout);
    for (const auto& [name, value] : command.vm.patch)
        words.insert(words.end(), {vm_options::option_named(name).flag(), value});
    words.insert(words.end(), {"--", command.vm.name});
    return words;
}

}  // namespace

std::optional<wire::Exit> guard_elsewhere(const Command& command, const api::Vms& vms,
                                          const std::string& what) {
    if (std::getenv(forwarded_variable) != nullptr) return std::nullopt;
    const remote::Words holders = proxmox::is_installed() ? proxmox_holders(command.vm.name, vms)
                                                          : libvirt_holders(command, vms);
    if (holders.empty()) return std::nullopt;
    if (holders.size() > 1)
        return refused(what, listing(holders) + " each have a VM of that name",
                       "run the command on the node with the right one");
    const Or<remote::Host> host = remote::reach_member(command, holders.front());
    if (!host) {
        const wire::ErrorMessage& error = host.error().error;
        return refused(
            what, "it is on " + holders.front() + ", and " + error.what + ": " + error.why,
            "run the command there" + (error.remedy.empty() ? "" : ", or " + error.remedy));
    }
    say(command.vm.name + " is on " + host->name + ", so the command runs there\n");
    const auto exit = remote::run_attached(*host, forwarded_guard(command), STDOUT_FILENO);
    return exit ? *exit : refused(exit.error().refusal);
}

}  // namespace inquest::cli
