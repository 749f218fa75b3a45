// Whether a join token is still valid, and which keys the tokens of release 0.5 and before hold.
//
// A key stays accepted while its successor signs, so it takes two key changes to make such a token
// worthless. The coordinator makes them (agreement/keys_and_votes.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>

namespace inquest {

/// From this level on a token holds no key.
inline constexpr Level keyless_token_level = 5;

/// A join that begins just before its token expires has this long to reach the cluster.
inline constexpr std::int64_t token_grace_seconds = 20;

/// Notes that a token holds all present keys. Below level 4 the state cannot store that.
void note_token(ClusterState& state);
/// For the step to level 4. Earlier levels kept no record, so any invitation counts.
void note_earlier_tokens(ClusterState& state);
/// For a key change. A holder of the old key can read the invitations in the ledger, and must not
/// get the new key with one of them.
void expire_invitations(ClusterState& state);

bool is_token_used(const AgreedMember& member);
/// True if a token may hold a key that the members accept.
bool token_holds_key(const ClusterState& state);
bool has_expired_invitation(const AgreedMember& member, std::int64_t wall_seconds);
/// An invitation without an expiry is open until it is used or withdrawn.
bool has_open_invitation(const ClusterState& state, std::int64_t wall_seconds);

}  // namespace inquest
