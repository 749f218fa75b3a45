#include "heartbeat/guests/agreed_claims.hpp"

#include "heartbeat/wire/binary_text.hpp"

namespace inquest::guests {

domain::Claims agreed_claims(const GuardedVms& vms) {
    domain::Claims claims;
    for (const GuardedVm& vm : vms.list) {
        const domain::Claimant claimant{claims, wire::uuid_text(vm.uuid), vm.name};
        claimant.claim_agreed(vm.settings.disks, domain::disks_of(vm.settings.definition.text()));
    }
    return claims;
}

}  // namespace inquest::guests
