// What the guard may rely on while the nodes are being upgraded.
#pragma once

#include "heartbeat/wire/local/desired_state.hpp"

namespace inquest::vmguard {

/// True from cluster level 3 on. A DesiredState has the limits of its level, and not the number.
inline bool is_cluster_upgraded(const wire::DesiredState& desired) {
    return desired.definition_bytes_max >= limits_at(3).definition_bytes_of_vm;
}

}  // namespace inquest::vmguard
