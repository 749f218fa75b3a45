// Answers invited machines that ask for the cluster's keys (wire/bus/key_exchange.hpp).
//
// Only the coordinator decides, by its own clock. Other members say "pending" to a valid token, so
// that the machine can tell a missing quorum from a broken network. A machine repeats its request
// until it has a decision. The caller must call submit_next() after it has passed on the requests.
#pragma once

#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/wire/bus/key_exchange.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>

namespace inquest::daemon {

/// The coordinator's decision on a request that is signed with the invitation of `member`.
wire::KeyReply::Outcome judge_token(const AgreedMember& member, const SecretDigest& user,
                                    std::int64_t wall_seconds);

class KeyRequests {
 public:
    explicit KeyRequests(LedgerPort& port) : port_(port) {}

    /// The reply to that datagram; empty: none. It does not step the ledger.
    wire::Bytes answer(std::span<const std::byte> datagram, PathId path, Instant now);
    void submit_next();
    void take(const agreement::Answered& answered);

 private:
    bool may_answer(MemberId member, PathId path, Instant now);

    LedgerPort& port_;
    std::optional<TokenUsed> due_;
    std::optional<RequestId> open_;
    std::set<std::pair<MemberId, PathId>> answered_;  ///< in the round that ends at `round_ends_`
    Instant round_ends_{};
};

}  // namespace inquest::daemon
