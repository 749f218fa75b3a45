// Converts the cluster's keys between the ledger's state, a Keyring and the text of cluster.keys.
// The caller wipes every text that holds a key.
#pragma once

#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/wire/bytes/keys.hpp"

#include <tl/expected.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace inquest::wire {

/// The keyring that beats and bus run with: the first key signs, all are accepted. Pre: no number
/// and no key stands twice, and none is all zeros, as the ledger's rules and cluster.keys keep it.
Keyring keyring_of(const std::vector<AgreedKey>& keys, ClusterTag cluster);

/// cluster.keys as parse_keys() reads it. The caller wipes it.
std::string keys_text(const std::vector<AgreedKey>& keys);

/// The keys of a text that parse_keys() has accepted, for the founding of a cluster; at most
/// agreed_keys_max, the first of them.
std::vector<AgreedKey> agreed_keys(std::string_view text);

/// A new random key with the lowest free number.
AgreedKey draw_key(const std::vector<AgreedKey>& taken);

}  // namespace inquest::wire
