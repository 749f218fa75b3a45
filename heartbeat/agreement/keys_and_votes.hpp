// Key rotation and the assignment of votes. The two belong together: a member that signs with a
// dropped key is never heard again, so no change may leave a quorum that depends on such a member.
//
// The caller reports each change of the keys. The class then delays keys, removals and votes until
// enough members have applied that change.
#pragma once

#include "heartbeat/agreement/followers.hpp"

#include <cstdint>
#include <vector>

namespace inquest::agreement {

/// The keys to run with, the signing key first. They are those of the state, with two exceptions:
/// - After a restart the state may be older than this node's last report, on which others rely.
///   Until it has caught up, the keys are those of the whole log. That is safe: only the last key
///   change can be uncommitted, and the key that signs before it is still accepted after it.
/// - No key change waits for an invited node, whose ledger may miss two of them. It uses its
///   token's keys until its ledger has them.
std::vector<AgreedKey> current_keys(const Replica& replica);

/// False while an uncommitted entry of the restored log has displaced a key of the state.
bool has_keys_of_state(const Replica& replica);

class KeysAndVotes {
 public:
    explicit KeysAndVotes(std::uint64_t index) : changed_at_(index) {}

    void keys_changed(const Replica& replica);

    /// The entries that the coordinator should propose, the most urgent first.
    std::vector<ClusterEntry::Body> due(const Replica& replica, const Followers& followers) const;
    /// What the request must wait for, so that it locks no member out.
    Blocker blocker(const Replica& replica, const Followers& followers,
                    const ClusterEntry& entry) const;

 private:
    std::vector<ClusterEntry::Body> vote_changes(const Replica& replica,
                                                 const Followers& followers) const;
    bool shall_replace_token_key(const Replica& replica, const Followers& followers) const;
    bool outruns_keys(const Replica& replica, const Followers& followers,
                      const ClusterEntry& entry) const;
    bool keeps_quorum(const Replica& replica, const Followers& followers,
                      const ClusterEntry& entry) const;

    std::uint64_t changed_at_;  ///< the index of the last key change, or a later one
    Instant changed_when_{};
};

}  // namespace inquest::agreement
