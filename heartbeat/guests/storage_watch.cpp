#include "heartbeat/guests/storage_watch.hpp"

#include "heartbeat/guests/service_watch.hpp"

#include <fmt/format.h>

namespace inquest::guests {
namespace {

enum class DiskTrouble { silent, full };

/// "disk vda of web does not answer", and how many more; empty if the member reports no such disk.
std::string complaint(const ClusterState& state, const VmView& view, MemberId member,
                      DiskTrouble trouble, Instant now) {
    if (!view.names_silent_disk(member, now)) return "";
    std::string first;
    std::size_t others = 0;
    for (const GuardedVm& vm : state.vms.list) {
        const wire::VmStatus* seen = view.vm(member, vm.uuid, now);
        if (seen == nullptr || seen->storage.empty()) continue;
        if (seen->is_storage_full != (trouble == DiskTrouble::full)) continue;
        // The member's last report outlasts the VM's recovery by some seconds.
        if (seen->state == wire::VmState::gone || (seen->epoch != 0 && seen->epoch < vm.epoch))
            continue;
        if (first.empty())
            first = fmt::format("disk {} of {}", seen->storage, vm.name);
        else
            ++others;
    }
    if (first.empty()) return "";
    if (trouble == DiskTrouble::full)
        return fmt::format("{} is on a full storage{}", first,
                           others == 0 ? "" : ", as are disks of other VMs");
    return others == 0 ? first + " does not answer"
                       : fmt::format("{} and disks of {} other VMs do not answer", first, others);
}

/// Another member with the same storage fault, or nullptr.
const AgreedMember* fellow_sufferer(const ClusterState& state, const VmView& view, MemberId member,
                                    Instant now) {
    for (const AgreedMember& other : state.members) {
        if (other.id != member &&
            !complaint(state, view, other.id, DiskTrouble::silent, now).empty())
            return &other;
    }
    return nullptr;
}

}  // namespace

std::string storage_error(const ClusterState& state, const VmView& view, MemberId id, Instant now) {
    const AgreedMember* member = state.member(id);
    const std::string silent = complaint(state, view, id, DiskTrouble::silent, now);
    if (member == nullptr) return "";
    if (silent.empty()) {
        const std::string full = complaint(state, view, id, DiskTrouble::full, now);
        return full.empty() ? "" : fmt::format("storage: {}: {}", full, full_storage_remedy);
    }
    if (const AgreedMember* other = fellow_sufferer(state, view, id, now))
        return fmt::format("storage: {}, as on {}: see to the storage itself", silent, other->name);
    return fmt::format(
        "storage: {0}: `inquest maintenance on {1}` has its VMs run elsewhere; if reads hang, only "
        "`inquest fence off {1}` does",
        silent, member->name);
}

std::vector<StorageWatch::Change> StorageWatch::update_from(const ClusterState& state,
                                                            const VmView& view, Instant now,
                                                            const placement::Hosts& hosts) {
    std::vector<Change> changes;
    std::erase_if(degraded_, [&](MemberId id) { return state.member(id) == nullptr; });
    for (const AgreedMember& member : state.members) {
        std::string error = storage_error(state, view, member.id, now);
        if (error.empty() == !degraded_.contains(member.id)) continue;
        if (!error.empty() && has_lost_storage(hosts, member.id)) continue;
        if (error.empty())
            degraded_.erase(member.id);
        else
            degraded_.insert(member.id);
        changes.push_back({member.name, std::move(error)});
    }
    return changes;
}

}  // namespace inquest::guests
