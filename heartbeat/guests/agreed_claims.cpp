#include "heartbeat/guests/agreed_claims.hpp"

#include "heartbeat/wire/bytes/binary_text.hpp"
#include "vmguard/domain/back_end.hpp"

namespace inquest::guests {

domain::Claims agreed_claims(const GuardedVms& vms) {
    domain::Claims claims;
    for (const GuardedVm& vm : vms.list) {
        const domain::Claimant claimant{claims, wire::uuid_text(vm.uuid), vm.name};
        const std::string_view definition = vm.settings.definition.text();
        claimant.claim_agreed(vm.settings.disks,
                              domain::back_end_of(definition).disks_of(definition));
    }
    return claims;
}

}  // namespace inquest::guests
