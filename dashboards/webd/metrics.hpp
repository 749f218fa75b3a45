// What Prometheus reads: a picture of the cluster as metric families (docs/reference/metrics.md).
#pragma once

#include "heartbeat/api/findings.hpp"

#include <prometheus/metric_family.h>
#include <vector>

namespace inquest::web {

struct Picture;

/// `inquest_finding`: one series for each item of the list. Effects have none.
prometheus::MetricFamily finding_metric(const api::Health& list);

/// Throws nlohmann::json::exception if the daemon's counters are not those of this version.
std::vector<prometheus::MetricFamily> metrics_of(const Picture& picture);

}  // namespace inquest::web
