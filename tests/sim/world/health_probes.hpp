// The health checks that a simulated guard has under way, with the steps and the times of
// vmguard/guard_health.cpp. Each check but `agent` is a connection to the guest's service.
#pragma once

#include "tests/sim/world/hypervisor.hpp"

#include <utility>
#include <vector>

namespace inquest::sim {

class HealthProbes {
 public:
    using Results = std::vector<std::pair<VmUuid, vmguard::HealthResult>>;

    void begin(const vmguard::Tasks::HealthProbe& probe, Moment now);
    /// Does the steps that are due, and returns the checks that have ended.
    Results work(Hypervisor& hypervisor, Moment now);
    Moment due() const;

 private:
    enum class Step : std::uint8_t { connect, inspect, report };
    struct Probe {
        VmUuid uuid{};
        HealthCheck::Kind kind = HealthCheck::Kind::agent;
        Step next = Step::connect;
        Moment due{};
        vmguard::HealthResult result{};
    };

    static void connect(Probe& probe, Hypervisor& hypervisor, Moment now);
    static void inspect(Probe& probe, Hypervisor& hypervisor, Moment now);

    std::vector<Probe> probes_;
};

}  // namespace inquest::sim
