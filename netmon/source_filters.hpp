// The kernel's IPv4 filters that expect a sender on the link by which the route to it leaves. A
// detour changes that route, so they would drop the heartbeats of the repaired path for ever.
//
// Source: the kernel's Documentation/networking/ip-sysctl.rst.
#pragma once

#include <string>

namespace inquest::netmon {

struct SourceFilters {
    bool has_strict_rp_filter = false;
    bool has_arp_filter = false;  ///< it ignores the ARP requests of such a sender
};

/// The effective values, which also depend on `all`.
SourceFilters source_filters(const std::string& link);

}  // namespace inquest::netmon
