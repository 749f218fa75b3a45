// Changes the active leg of a bond, as `ip link set BOND type bond active_slave LEG` does.
#pragma once

#include "heartbeat/base/result.hpp"
#include "netmon/link.hpp"

namespace inquest::netmon {

/// Changes no setting of the bond. The call waits for the RTNL lock, and needs CAP_NET_ADMIN.
/// Errors: libnl's. The kernel refuses a leg that is down.
[[nodiscard]] Result<void> set_active_leg(LinkIndex bond, LinkIndex leg);

}  // namespace inquest::netmon
