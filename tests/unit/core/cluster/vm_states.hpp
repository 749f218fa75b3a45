// Clusters with guarded VMs, for tests of what is decided about them.
#pragma once

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/unit/core/cluster/fence_states.hpp"

#include <string>
#include <utility>

namespace inquest::test {

inline VmUuid uuid(int number) { return {static_cast<std::byte>(number)}; }

inline VmSettings vm_settings() {
    VmSettings settings;
    settings.memory_mib = 1024;
    settings.vcpus = 1;
    settings.definition = VmDefinition("<domain/>");
    return settings;
}

/// vm<number>, with these settings.
inline VmGuarded guarded(int number, VmSettings settings = vm_settings()) {
    return {uuid(number), "vm" + std::to_string(number), std::move(settings)};
}

inline VmAssigned given(int vm, int member, std::uint64_t epoch = 1, std::uint32_t boot = 4) {
    return {uuid(vm), id(member), Incarnation(boot), epoch};
}

inline VmReleased released(int vm, int member, std::uint64_t epoch = 1, std::uint32_t boot = 4) {
    return {uuid(vm), id(member), Incarnation(boot), epoch};
}

inline VmFailed failed(int vm, int member, std::int64_t wall_seconds,
                       VmFailure::What what = VmFailure::What::start_failed,
                       std::uint64_t epoch = 1) {
    return {uuid(vm), id(member), Incarnation(4), epoch, what, wall_seconds};
}

/// An armed cluster, every member of which enforces, and what it guards.
struct VmsTold {
    Told told;

    explicit VmsTold(int members = 3, Level level = supported_level)
        : told(fenced_cluster(members, level)) {
        for (int number = 1; number <= members; ++number) enforce(number);
    }
    void enforce(int number, std::uint32_t boot = 4) {
        const Watchdog card{WatchdogKind::hardware, Trusted::yes, 10s};
        told.accept(SelfFencingSet{id(number), Incarnation(boot), told.state.timing_index, card});
    }
    std::string_view tell(ClusterEntry::Body said) { return word(told.tell(std::move(said))); }
    /// Its XML before it; a new one is wanted running.
    std::string_view tell(const VmGuarded& said) {
        const bool is_new = vms().vm(said.uuid) == nullptr;
        auto next = next_to_guard(vms(), said);
        while (const auto* part = std::get_if<DefinitionPart>(&next)) {
            if (part->text.empty()) break;
            told.accept(*part);
            next = next_to_guard(vms(), said);
        }
        const std::string_view outcome = tell(ClusterEntry::Body(
            std::holds_alternative<VmGuarded>(next) ? std::get<VmGuarded>(next) : said));
        if (is_new && outcome == "accepted" && !said.running)
            told.accept(VmTargetSet{said.uuid, TargetRole::running});
        return outcome;
    }
    template <typename Said>
    void accept(const Said& said) {
        REQUIRE(tell(said) == "accepted");
    }
    const GuardedVms& vms() const { return told.state.vms; }
    const GuardedVm& vm(int number) const {
        const GuardedVm* found = vms().vm(uuid(number));
        REQUIRE(found != nullptr);
        return *found;
    }
    bool owned(int number = 1) const { return is_owned(told.state, vm(number)); }
};

/// vm1 belongs to n3's boot 4 under epoch 1.
inline VmsTold owned_by_n3(Level level = supported_level) {
    VmsTold guests(3, level);
    guests.accept(guarded(1));
    guests.accept(given(1, 3));
    return guests;
}

}  // namespace inquest::test
