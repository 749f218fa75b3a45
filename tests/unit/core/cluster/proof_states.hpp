// A cluster in which member 3 owns one VM, for tests of what proves that member off.
#pragma once

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

namespace inquest::test {

/// `san` covers vm1, and does not cover vm2, which has no owner.
struct ProofCluster : VmsTold {
    explicit ProofCluster(const FenceTopology& levels, Level level = supported_level)
        : VmsTold(3, level) {
        FenceDevice san = *told.state.device("san");
        san.covers = {"nfs:san"};
        told.accept(FenceDeviceSet{san});
        told.accept(FencePlanSet{id(3), levels});
        VmSettings settings = vm_settings();
        settings.disks = {{1, digest_of("nfs:san")}};
        accept(guarded(1, settings));
        settings.disks = {{2, digest_of("nfs:nas")}};
        accept(guarded(2, settings));
        accept(given(1, 3));
    }

    const AgreedMember& target() const { return *told.state.member(id(3)); }

    /// The level's only device succeeds, and vm1 goes to member 1.
    void fail_over(int fence_level) {
        condemn(told);
        told.accept(begin(told, fence_level, {id(1)}));
        told.accept(answer(told, 0, id(1)));
        if (condemnation(told).power_index != 0) check_silence(told);
        accept(given(1, 1, 2));
    }

    void identify(int member, std::uint64_t mark) {
        accept(HardwareReported{id(member), Incarnation(4), HardwareId(mark), BmcIdentity(mark)});
    }

    DevicesContradicted contradicted(Contradiction::Evidence evidence = {},
                                     std::uint64_t reported = 0) const {
        return {id(3),      Incarnation(4), configuration(told.state).hash,
                {"bmc-n3"}, evidence,       BmcIdentity(reported)};
    }
};

}  // namespace inquest::test
