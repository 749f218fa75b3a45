// Decides when a BMC's identity is urgent: the BMC may have been repaired since it was last read.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <algorithm>

namespace inquest {

/// True if the member is condemned without a receipt, and one of its devices was another BMC.
inline bool awaits_identity(const AgreedMember& member) {
    return member.condemnation && member.condemnation->receipt == Receipt::none &&
           std::ranges::count(member.contradictions, Contradiction::Evidence::other_identity,
                              &Contradiction::evidence) > 0;
}

}  // namespace inquest
