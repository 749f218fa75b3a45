#include "vmguard/rules/lock_reason.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/local/preflight.hpp"

#include <fmt/format.h>

namespace inquest::vmguard {

std::string lock_reason(Duration wait, Duration owned_for) {
    if (wait == wire::LockWait::until_boot)
        return "its disk is locked; NFS 3 keeps a dead node's lock, so boot that node or clear its "
               "locks on the server";
    // A server may look for expired clients only once in each lease.
    if (owned_for > 2 * wait)
        return fmt::format(
            "its disk is locked long after the NFS lease of {}; find the living host that has the "
            "image open",
            format_duration(wait));
    return fmt::format(
        "its disk is locked; the NFS server frees a dead node's lock about {} after the node died",
        format_duration(wait));
}

}  // namespace inquest::vmguard
