// The token that `inquest invite` prints and `inquest join` reads: what a new member needs to reach
// the cluster, and the one-time secret that admits it.
//
// One line of text: "inquest-join-2." and the base64 (RFC 4648, URL alphabet, without padding) of
// the packed fields and their BLAKE2b-128, so that a token that was cut off or changed on the way
// is refused before anything is written. It holds no key: the first machine that proves the
// secret gets the keys from a member (key_exchange.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <tl/expected.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::wire {

struct JoinToken {
    MemberId member;                   ///< the invited member
    Secret secret{};                   ///< its digest is in the invitation
    std::int64_t expires_seconds = 0;  ///< since 1970
    /// The inviting node's view: name, uuid, timings, paths and members, but no secret and no VMs.
    /// The new member follows the ledger as soon as it reaches the cluster.
    ClusterState cluster;

    friend bool operator==(const JoinToken&, const JoinToken&) = default;
};

/// The longest token that is read; one of the largest cluster there can be has 105 kB.
inline constexpr std::size_t token_text_max = 192 * 1024;

enum class TokenRefusal : std::uint8_t {
    no_token,   ///< it does not begin as one
    version,    ///< of a version that this program does not read
    truncated,  ///< its end is missing, or it was changed on the way
    malformed,  ///< intact, but not usable for a join
    outdated,   ///< intact, but of release 0.5 or before, whose tokens hold the keys
};
std::string_view word(TokenRefusal refusal);

/// Pre: the cluster is founded, and has that member.
std::string encode(const JoinToken& token);
/// White space around it does not count.
tl::expected<JoinToken, TokenRefusal> decode_token(std::string_view text);

/// BLAKE2b-128 of the secret.
SecretDigest digest(const Secret& secret);

}  // namespace inquest::wire
