// Formats placement obstacles for users.
#include "heartbeat/placement/scheduler.hpp"

#include <fmt/format.h>

namespace inquest::placement {
namespace {

std::string refusal_text(EntryRefusal refusal, const AgreedMember& member) {
    struct Row {
        EntryRefusal refusal;
        const char* text;
    };
    constexpr Row rows[] = {
        {EntryRefusal::no_member, "has not joined"},
        {EntryRefusal::old_incarnation, "has not booted since it joined"},
        {EntryRefusal::condemned, "is condemned"},
        {EntryRefusal::being_fenced, "waits until a fence order against its last boot has expired"},
        {EntryRefusal::predecessor,
         "waits until the removed machine in its place is proven off: see `inquest fence status`"},
        {EntryRefusal::in_maintenance, "is in maintenance"},
        {EntryRefusal::memory_elsewhere, "does not have its saved memory"},
        {EntryRefusal::drifted, "would start it from outdated disks"},
        {EntryRefusal::no_self_fencing, "has no watchdog open, so it may run no guarded VM"},
        {EntryRefusal::unconfirmed,
         "could be proven off by less than a fence device, and this VM would keep running there"},
    };
    for (const Row& row : rows) {
        if (row.refusal == refusal) return row.text;
    }
    return member.role == Role::witness ? "is a witness"
                                        : "is not among the nodes that it may run on";
}

}  // namespace

std::string describe(const Obstacle& obstacle, const GuardedVm& vm, const AgreedMember& member) {
    using Kind = Obstacle::Kind;
    const std::uint32_t needed = vm.settings.memory_mib;
    switch (obstacle.kind) {
        case Kind::rules: return refusal_text(obstacle.refusal, member);
        case Kind::going_down:
            return fmt::format("could not keep it running once {} has shut down", obstacle.text);
        case Kind::silent: return "does not report its VMs";
        case Kind::not_ready: return "has no lease, or its guard or hypervisor is not ready";
        case Kind::wrong_disk:
        case Kind::no_answer:
        case Kind::missing:
        case Kind::backing_off: return fmt::format("cannot run it ({})", obstacle.text);
        case Kind::group:
            return fmt::format("runs {}, which is in group {} too", obstacle.text,
                               vm.settings.group);
        case Kind::memory:
            return fmt::format("has {} MiB free{}, and {} are needed", obstacle.free_mib,
                               obstacle.page_kib == 0
                                   ? ""
                                   : fmt::format(" in huge pages of {} KiB", obstacle.page_kib),
                               needed);
        case Kind::overcommit:
            return fmt::format("has {} MiB that its guests cannot claim, and {} are needed",
                               obstacle.free_mib, needed);
        case Kind::busy: return "is starting other VMs";
    }
    return "cannot run it";
}

}  // namespace inquest::placement
