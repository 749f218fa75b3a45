// The findings about one guarded VM that a person should act on. Every node shows the same ones, in
// `vm list`, `explain`, `doctor`, its events and its alerts.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace inquest::guests {

struct VmFinding {
    std::string_view kind;  ///< a word of docs/reference/vms.md, such as `second-writer`
    std::string node;
    std::string what;
    std::string remedy;
    bool alerts = true;     ///< false: it comes and goes on an ordinary day
    std::string subject{};  ///< the lost storage or link
};

std::vector<VmFinding> findings_of(const ClusterState& state, const VmView& view,
                                   const GuardedVm& vm, Instant now);

/// Reports once when a finding that alerts begins, and once when it ends.
class FindingWatch {
 public:
    struct Change {
        std::string vm;
        std::string node;
        std::string_view kind;
        std::string text;  ///< empty: it has ended
    };
    std::vector<Change> update_from(const ClusterState& state, const VmView& view, Instant now);

 private:
    using Key = std::tuple<std::string, std::string, std::string_view>;
    std::set<Key> standing_;
};

}  // namespace inquest::guests
