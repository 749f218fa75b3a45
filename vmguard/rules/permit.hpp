// The guard's consent to one start of a VM. The hook admits a start only by using one up.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstdint>

namespace inquest::vmguard {

class Permit {
 public:
    enum class Operation : std::uint8_t { none, own_start, incoming_migration };

    Permit() = default;
    /// `ownership_index`: as in DesiredVm. `nonce`: as in HookRequest.
    Permit(Operation operation, std::uint64_t ownership_index, Instant now,
           std::uint64_t nonce = 0);

    /// True at most once: for its own operation, ownership and nonce, and before it expires.
    bool use(Operation operation, std::uint64_t ownership_index, Instant now,
             std::uint64_t nonce = 0);
    bool is_unused() const { return operation_ != Operation::none; }

 private:
    Operation operation_ = Operation::none;
    std::uint64_t ownership_index_ = 0;
    std::uint64_t nonce_ = 0;
    Instant expires_;
};

}  // namespace inquest::vmguard
