#include "vmguard/proxmox/examination.hpp"

#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/storage/identify.hpp"

#include <net/if.h>
#include <set>

namespace inquest::proxmox {
namespace {

bool is_offered(const Survey& cluster, const std::string& name) {
    if (!cluster.storages.contains(name)) return name == "local";
    const Keys& storage = cluster.storages.at(name);
    const bool is_allowed =
        !storage.contains("nodes") ||
        ("," + storage.at("nodes") + ",").find("," + cluster.self + ",") != std::string::npos;
    return is_allowed && !is_on(storage, "disable");
}

void examine_one(const Survey& cluster, const vmguard::Examined& examined, wire::Fitness& fitness) {
    using What = wire::VmFault::What;
    const auto add = [&](What what, const std::string& about) {
        fitness.faults.push_back({what, about, examined.uuid});
    };
    const std::string id = id_of(examined.uuid);
    const Keys& settings = cluster.guest(id).settings;
    if (settings.empty())
        return add(What::unfit, "Proxmox VE has no such VM; run `inquest vm unguard`");
    const Assessment vm = assess(cluster, id);
    for (const auto& findings : {vm.problems, vm.notes}) {
        for (const std::string& finding : findings) add(What::unfit, finding);
    }
    for (const std::string& device : vm.devices) add(What::host_device, device);
    for (const std::string& bridge : vm.bridges) {
        if (::if_nametoindex(bridge.c_str()) == 0) add(What::no_link, bridge);
    }
    for (const std::string& name : vm.storages) {
        if (!is_offered(cluster, name))
            add(What::unfit,
                "the storage " + name + " is not enabled on this node; see `pvesm status`");
    }
    for (const domain::Disk& disk : vm.summary.disks) {
        const domain::Identity identity = storage::identify(disk.source);
        if (identity.is_known())
            fitness.storages.push_back(identity.storage);
        else if (!disk.source.path.empty())
            add(What::no_file, disk.source.path);
    }
    if (!settings.contains("hookscript"))
        add(What::unfit,
            "its file names no hook script; the guard sets one as soon as the file is writable");
    if (is_on(settings, "onboot")) add(What::starts_itself, "");
}

}  // namespace

vmguard::Candidate candidate(Context& context, const std::string& id) {
    const Surveyed cluster = context.read();
    if (!cluster) return {id, cluster.error()};
    const Guest& guest = cluster->guest(id);
    if (guest.node.empty())
        return {id, "Proxmox VE has no VM with this ID, or not exactly one with this name"};
    if (guest.node != cluster->self) return {id, "it is on " + guest.node};
    Assessment vm = assess(*cluster, id);
    if (guest.is_container)
        vm.problems = {"it is a container, and Inquest does not guard containers yet"};
    if (guest.settings.contains("lock"))
        vm.problems.push_back("it is locked (" + guest.settings.at("lock") +
                              "); wait for that task");
    for (const std::string& device : vm.devices)
        vm.notes.push_back("it uses the " + device +
                           " of this host; name the nodes that have one with --nodes");
    const std::string text = to_text(vm.summary);
    const bool runs = Qemu::of(id).has_value();
    return {
        id,          "",      text, runs, vm.summary.memory_mib, vm.summary.vcpus, runs ? text : "",
        vm.problems, vm.notes};
}

vmguard::ExaminedFaults examination(Context& context, const std::vector<vmguard::Examined>& vms) {
    const Surveyed cluster = context.read();
    if (!cluster) return std::nullopt;
    wire::Fitness fitness;
    for (const vmguard::Examined& vm : vms) examine_one(*cluster, vm, fitness);
    const std::set<std::string> storages(fitness.storages.begin(), fitness.storages.end());
    fitness.storages.assign(storages.begin(), storages.end());
    return fitness;
}

}  // namespace inquest::proxmox
