// What the judges Runs, No harm and Truth have found in one run.
#pragma once

#include "tests/sim/judges/outcome.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace inquest::sim {

/// It keeps the first break of each rule.
struct Findings {
    std::vector<Violation> violations;
    Availability availability;

    void note(Violation violation) {
        if (std::ranges::count(violations, violation.rule, &Violation::rule) == 0)
            violations.push_back(std::move(violation));
    }
};

}  // namespace inquest::sim
