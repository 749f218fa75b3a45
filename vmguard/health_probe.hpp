// The health checks that this host runs itself: a TCP connection, an HTTP request, a program.
#pragma once

#include "vmguard/rules/health_watch.hpp"
#include "vmguard/rules/tasks.hpp"

#include <chrono>

namespace inquest::vmguard {

inline constexpr Duration health_probe_timeout = std::chrono::seconds(5);

/// Blocks for at most twice the timeout, unless a name server or the program's file hangs. The
/// hypervisor asks the guest agent, so that kind yields `silent`.
HealthResult probe_health(const Tasks::HealthProbe& probe, Duration timeout = health_probe_timeout);

}  // namespace inquest::vmguard
