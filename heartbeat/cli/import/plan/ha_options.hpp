// Turns a resource's settings and rules into options of `inquest vm guard`.
#pragma once

#include "heartbeat/cli/import/plan/ha_cluster.hpp"
#include "heartbeat/cli/import/plan/ha_rules.hpp"
#include "heartbeat/cli/import/plan/plan.hpp"

#include <map>
#include <string>
#include <vector>

namespace inquest::cli::importing {

/// The result does not depend on which VMs are imported already, so an import in parts ends with
/// the same options as one of all VMs.
class OptionMapper {
 public:
    OptionMapper(const HaCluster& ha, const InquestView& inquest, Words& warnings);

    /// Fills the item's options and notes. Returns why its rules keep it from being
    /// guarded on its node; empty: they do not.
    std::string map(const Section& resource, Item& item) const;

 private:
    std::string map_nodes(const Rule& rule, const Section& resource, Item& item) const;
    void map_affinity(std::size_t index, Item& item) const;

    const HaCluster& ha_;
    const InquestView& inquest_;
    std::vector<Rule> rules_;
    std::vector<Rule> unknown_;
    std::size_t
        first_inferred_;  ///< in `rules_`, so that the configured ones get their options first
    Words flags_;         ///< for each rule between resources: its option; empty: it has none
};

}  // namespace inquest::cli::importing
