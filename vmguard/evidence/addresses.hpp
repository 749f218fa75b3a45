// Asks this node's resolver where the host names of a disk's servers lead.
#pragma once

#include <set>
#include <string>

namespace inquest::evidence {

/// The addresses of `servers`, which may have ports. A name for loopback gives this node's own.
/// Empty if none of them is a name, or if the resolver has not answered: it gets 0.1 s, and a later
/// answer serves the next call.
std::set<std::string> addresses_of(const std::set<std::string>& servers);

}  // namespace inquest::evidence
