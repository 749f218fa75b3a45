// Asks the guard about one VM of this node's hypervisor, and assembles the pieces of its answer.
// The caller polls about() until the answer is complete.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <optional>
#include <string>

namespace inquest::guests {

class VmLookup {
 public:
    /// The answer if it is whole and fresh; else nothing, and the guard is being asked.
    const wire::VmLookupResult* about(const std::string& name, Instant now);
    /// The last whole answer about it, however old.
    const wire::VmLookupResult* known(const std::string& name) const;

    /// What the guard is to be asked now; nothing where it was asked a moment ago, or has answered.
    std::optional<wire::VmLookupRequest> due(Instant now);
    void take(const wire::VmLookupResult& piece, Instant now);

 private:
    std::string name_;
    wire::VmLookupResult so_far_;  ///< its definition as far as it has come
    bool whole_ = false;
    Instant asked_{};
    Instant answered_{};
};

}  // namespace inquest::guests
