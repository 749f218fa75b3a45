// What the cluster's history keeps beside the states of the VMs: the faults of nodes and of the
// network, and the times in which nobody could measure. account.hpp reads them.
#pragma once

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/wall/wall.hpp"

#include <cstdint>
#include <string>

namespace inquest::incidents {

/// It holds until the next one of its kind and subject. The coordinator writes the first five
/// kinds, and each node the last two about itself.
struct HistoryNote {
    /// The letters are stored.
    enum class Kind : char {
        verdict = 'v',    ///< on a node, with the reason; no state: it is removed
        fence = 'f',      ///< of a node; the detail has the facts of the entry
        part = 'p',       ///< that health names, with its node; no state: it works again
        place = 'r',      ///< a VM runs on the node in `state`; the detail is its epoch
        gap = 'g',        ///< nobody has measured from the time in `state` until `since`
        presence = 'n',   ///< of a node: `present`, `isolated`, `left` or `off`
        last_seen = 's',  ///< a VM has stopped on a node that had no quorum
    };
    Kind kind = Kind::verdict;
    std::string subject{};  ///< a VM by the number of its marks
    std::string state{};
    std::string detail{};
    Wall since{};
};

/// Of a `place` or `last_seen`.
inline std::uint64_t vm_of(const HistoryNote& note) {
    return leading_number<std::uint64_t>(note.subject).value_or(0);
}

}  // namespace inquest::incidents
