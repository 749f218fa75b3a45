// What the judges Runs, No harm and Truth have found in one run.
#pragma once

#include "tests/sim/judges/outcome.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace inquest::sim {

/// It keeps the first break of each rule, and the first open fault of each kind.
struct Findings {
    std::vector<Violation> violations;
    std::vector<OpenFault> open_faults;
    Availability availability;

    /// `kind` names a fault of tests/seeds/open; empty: this is none of them.
    void note(Violation violation, const std::string& kind = "") {
        if (kind.empty() && std::ranges::count(violations, violation.rule, &Violation::rule) == 0)
            violations.push_back(std::move(violation));
        else if (!kind.empty() && std::ranges::count(open_faults, kind, &OpenFault::kind) == 0)
            open_faults.push_back({kind, std::move(violation)});
    }
};

}  // namespace inquest::sim
