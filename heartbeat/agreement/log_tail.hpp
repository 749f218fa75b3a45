// The entries that are appended and not applied yet, as far as they already bind this node: a
// condemnation stops its grants, and a shorter lease limits them (docs/internals/safety.md).
//
// The caller scans after every step, and hands view() to the core before any acknowledgement
// leaves.
#pragma once

#include "heartbeat/agreement/replica.hpp"
#include "heartbeat/core/node/ledger_view.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::agreement {

class LogTail {
 public:
    /// Reads each new entry once, and all of them again after a truncation. Returns the version
    /// that the first unreadable one needs.
    std::optional<std::string> scan(const Replica& replica);

    bool condemns(MemberId member) const;
    LedgerView view(const Replica& replica) const;

 private:
    struct AppendedLease {
        std::uint64_t index = 0;
        Duration length{};
    };

    std::vector<KnownCondemnation> condemnations_;  ///< in the order of the log
    std::vector<AppendedLease> leases_;
    /// An index and its term identify the entry and all before it.
    ledger::Index scanned_;
    ledger::Term scanned_term_;
};

}  // namespace inquest::agreement
