// The twin of a world meets the same faults with recovery, health checks and wishes off. A guest
// that serves in the twin, hiccups aside, must not end in the world. Nor may a remedy keep a VM
// down for minutes longer.
#pragma once

#include "tests/sim/judges/run.hpp"
#include "tests/sim/judges/service_record.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace inquest::sim {

/// Nothing: the scenario has no remedy to switch off.
std::optional<Scenario> without_remedies(Scenario scenario);

enum class TwinVerdict : std::uint8_t { no_worse, unlucky, harmed, delayed };

struct Twins {
    std::size_t vm = 1;
    ServiceHistory with_remedies;
    ServiceHistory without;
    Moment first_remedy{};  ///< in the world; its beginning if none is on record
};

TwinVerdict judge_twins(const Twins& twins, const Events& events, Moment end);

/// As run(), and the outcome has the twin's table and its objection. `more` do not see the twin.
Outcome run_with_twin(const Scenario& scenario, Authentication authentication,
                      std::vector<Watcher*> more = {});

}  // namespace inquest::sim
