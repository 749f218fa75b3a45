// What Prometheus reads: a picture of the cluster as metric families (docs/reference/metrics.md).
#pragma once

#include "heartbeat/web/picture.hpp"

#include <prometheus/metric_family.h>
#include <vector>

namespace inquest::web {

/// Throws nlohmann::json::exception where `picture` is not as this version of inquestd draws it.
std::vector<prometheus::MetricFamily> metrics_of(const Picture& picture);

}  // namespace inquest::web
