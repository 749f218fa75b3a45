#include "heartbeat/cli/commands/host_checks.hpp"

#include "heartbeat/base/numbers.hpp"

#include <fmt/format.h>

#include <fstream>
#include <iterator>
#include <optional>
#include <string_view>
#include <sys/timex.h>

namespace inquest::cli {
namespace {

/// So many percent of the last minute may programs wait; a host full of guests always has some.
constexpr double processor_tolerated = 50;
constexpr double interrupt_tolerated = 10;

std::string kernel_file(const char* path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

/// The percentage of the last minute out of "some avg10=1.53 avg60=1.87 avg300=1.73 total=1088168".
std::optional<double> last_minute(std::string_view text) {
    constexpr std::string_view key = "avg60=";
    const std::size_t place = text.find(key);
    if (place == std::string_view::npos) return std::nullopt;
    return leading_number<double>(text.substr(place + key.size()));
}

api::Check check(const char* name, const std::string& what, const std::string& remedy = "") {
    return api::Check{name, remedy.empty() ? api::Check::ok : api::Check::warning, what, remedy};
}

}  // namespace

HostSigns host_signs() {
    timex asked{};
    return {.clock_is_kept = ::adjtimex(&asked) != -1 && (asked.status & STA_UNSYNC) == 0,
            .processor_pressure = kernel_file("/proc/pressure/cpu"),
            .interrupt_pressure = kernel_file("/proc/pressure/irq")};
}

api::Checks host_checks(const HostSigns& signs) {
    api::Checks checks;
    checks.push_back(signs.clock_is_kept
                         ? check("clock", "synchronized by a time service")
                         : check("clock", "not synchronized by a time service",
                                 "install chrony, so that the events of several nodes sort "
                                 "correctly; leases and verdicts do not use this clock")
                               .coded("clock-unsynchronized"));
    if (const auto waited = last_minute(signs.processor_pressure)) {
        const std::string what =
            fmt::format("CPU pressure was {:.0f} % in the last minute", *waited);
        checks.push_back(
            *waited < processor_tolerated
                ? check("processors", what)
                : check("processors", what, "move VMs away, or reserve CPUs for the host")
                      .coded("host-load"));
    }
    if (const auto taken = last_minute(signs.interrupt_pressure);
        taken && *taken >= interrupt_tolerated)
        checks.push_back(check("interrupts",
                               fmt::format("IRQ pressure was {:.0f} % in the last minute", *taken),
                               "spread the interrupts over the CPUs (irqbalance), and find their "
                               "source in /proc/interrupts")
                             .coded("host-load"));
    return checks;
}

}  // namespace inquest::cli
