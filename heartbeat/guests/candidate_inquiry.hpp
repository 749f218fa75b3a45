// Asks the guard about one VM of this node's hypervisor, and assembles the pieces of its answer.
// The caller polls about() until the answer is complete.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <optional>
#include <string>

namespace inquest::guests {

class CandidateInquiry {
 public:
    /// The answer if it is whole and fresh; else nothing, and the guard is being asked.
    const wire::CandidateFound* about(const std::string& name, Instant now);
    /// The last whole answer about it, however old.
    const wire::CandidateFound* known(const std::string& name) const;

    /// What the guard is to be asked now; nothing where it was asked a moment ago, or has answered.
    std::optional<wire::CandidateRequest> due(Instant now);
    void take(const wire::CandidateFound& piece, Instant now);

 private:
    std::string name_;
    wire::CandidateFound so_far_;  ///< its definition as far as it has come
    bool whole_ = false;
    Instant asked_{};
    Instant answered_{};
};

}  // namespace inquest::guests
