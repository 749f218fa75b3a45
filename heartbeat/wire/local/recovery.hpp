// What `inquest recover-quorum` sends to `inquestd` after an administrator has confirmed it:
//
//   {"cluster":"prod","generation":1,"entry":42,"person":"root"}
//
// It names the state that was shown, so that inquestd gives up that state and no later one.
#pragma once

#include <cstdint>
#include <string>

namespace inquest::wire {

struct RecoveryOrder {
    std::string cluster;           ///< as typed
    std::uint32_t generation = 0;  ///< that is given up
    std::uint64_t entry = 0;       ///< the last one of the ledger, as shown
    std::string user;              ///< the login name of the administrator

    friend bool operator==(const RecoveryOrder&, const RecoveryOrder&) = default;
};

}  // namespace inquest::wire
