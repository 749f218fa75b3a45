// What Prometheus wants counted and inquestd only tells when it happens.
#pragma once

#include "heartbeat/incidents/event.hpp"

#include <map>
#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/histogram.h>
#include <prometheus/metric_family.h>
#include <prometheus/registry.h>
#include <string>
#include <vector>

namespace inquest::web {

class Tallies {
 public:
    Tallies();

    void happened(const incidents::Event& event);
    /// Starts the VM's counters at zero, so that increase() sees its first outage.
    void expect_vm(const std::string& name, Wall now);
    /// Drops the counters of each VM that no scrape and no outage has named for a week.
    void forget_old_vms(Wall now);
    std::vector<prometheus::MetricFamily> metrics() const { return registry_.Collect(); }

 private:
    void fencing(const incidents::Event& event);

    prometheus::Registry registry_;
    prometheus::Family<prometheus::Counter>& failovers_;
    prometheus::Family<prometheus::Counter>& attempts_;
    prometheus::Family<prometheus::Counter>& outages_;
    prometheus::Family<prometheus::Counter>& downtime_;
    prometheus::Family<prometheus::Histogram>& fencings_;
    std::map<std::string, Wall> begun_;  ///< by node that is being switched off
    std::map<std::string, Wall> vms_;    ///< when each was named last
};

}  // namespace inquest::web
