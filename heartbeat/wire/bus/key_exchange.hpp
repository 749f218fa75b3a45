// How an invited machine gets the cluster's keys: two datagrams at the UDP port of the heartbeats.
//
// The machine draws a key pair, and sends the public key. The coordinator commits that this key has
// used the token, and then returns the cluster's keys in a sealed box (crypto_box_seal). So a token
// opens no recorded reply. Both datagrams end with a keyed BLAKE2b-128, whose key is the digest of
// the token's secret: only the token and the members have it.
//
//   request  "INK", version 1, cluster tag, member, public key, MAC
//   reply    "INL", version 1, cluster tag, member, public key, outcome, box, MAC
#pragma once

#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/wire/bytes/digest.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace inquest::wire {

/// The secret from which a machine's key pair derives.
using JoinSeed = std::array<std::byte, 32>;
using JoinPublicKey = std::array<std::byte, 32>;

JoinSeed draw_join_seed();
JoinPublicKey public_key_of(const JoinSeed& seed);

struct KeyRequest {
    ClusterTag cluster;
    MemberId member;
    JoinPublicKey public_key{};

    friend bool operator==(const KeyRequest&, const KeyRequest&) = default;
};

struct KeyReply {
    enum class Outcome : std::uint8_t {
        granted,
        pending,  ///< the use of the token is not committed yet
        used,     ///< by another machine
        expired,
        unknown,  ///< no invitation has that secret, so this reply is not authentic
    };
    Outcome outcome = Outcome::pending;
    std::vector<AgreedKey> keys{};  ///< if granted

    friend bool operator==(const KeyReply&, const KeyReply&) = default;
};

Bytes encode(const KeyRequest& request, const SecretDigest& invitation);
/// Does not check the MAC, because the request names the member whose invitation is its key.
std::optional<KeyRequest> decode_key_request(std::span<const std::byte> datagram);
bool is_signed_with(std::span<const std::byte> datagram, const SecretDigest& invitation);

/// Empty if no box can be sealed for the request's public key.
Bytes encode(const KeyReply& reply, const KeyRequest& request, const SecretDigest& invitation);
/// Nothing unless it answers that request, and is authentic or says `unknown`.
std::optional<KeyReply> decode_key_reply(std::span<const std::byte> datagram,
                                         const KeyRequest& request, const SecretDigest& invitation,
                                         const JoinSeed& seed);

}  // namespace inquest::wire
