// inquest-sim soak: the same day again and again in one world, whose sizes must level off.
//
// The heap is that of the whole process. So only judges that keep next to no history look on.
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/sim/judges/expectations.hpp"
#include "tests/sim/judges/owner_oracle.hpp"
#include "tests/sim/judges/vm_oracle.hpp"
#include "tests/sim/orders.hpp"
#include "tests/sim/story/load.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <malloc.h>
#include <string_view>
#include <vector>

namespace inquest::sim {
namespace {

std::size_t heap_bytes(const Scribe&) {
    const auto heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
}

std::size_t log_bytes(const Scribe& node) { return node.ledger().log().bytes(); }
std::size_t stored_entries(const Scribe& node) { return node.disk().content().kept.entries.size(); }
std::size_t state_bytes(const Scribe& node) {
    return wire::encode(node.agreement().state()).size();
}

struct Gauge {
    std::string_view name;
    std::size_t (*read)(const Scribe&);
    /// How far a later day may lie above the peak of the first half, in which the rings fill.
    std::size_t allowance;
    std::size_t today = 0;
    std::size_t baseline = 0;
};

class GrowthJudge {
 public:
    void sample(const World& world) {
        for (std::size_t place = 0; place < world.size(); ++place) {
            const Scribe& node = world.host(place).scribe();
            if (!node.runs()) continue;
            for (Gauge& gauge : gauges_) gauge.today = std::max(gauge.today, gauge.read(node));
        }
    }

    /// Prints the day's peaks.
    void end_day(const World& world, bool is_first_half) {
        for (Gauge& gauge : gauges_) {
            fmt::print(", {} {}", gauge.today, gauge.name);
            if (is_first_half) gauge.baseline = std::max(gauge.baseline, gauge.today);
            if (gauge.today > gauge.baseline + gauge.allowance) {
                violations_.push_back(
                    {world.now(), "growth",
                     fmt::format("{} {}, more than {} above the first half's {}", gauge.today,
                                 gauge.name, gauge.allowance, gauge.baseline)});
            }
            gauge.today = 0;
        }
        fmt::print("\n");
        std::fflush(stdout);
    }

    const std::vector<Violation>& violations() const { return violations_; }

 private:
    std::array<Gauge, 4> gauges_{{{"bytes of heap", heap_bytes, 64 << 10},
                                  {"bytes of log", log_bytes, 4 << 10},
                                  {"stored entries", stored_entries, 32},
                                  {"bytes of state", state_bytes, 512}}};
    std::vector<Violation> violations_;
};

int soak(const Scenario& scenario, const SoakOrder& order, Authentication authentication) {
    Expectations expectations;
    OwnerOracle owners;
    VmOracle vms;
    GrowthJudge growth;
    World world({.cluster = scenario.cluster,
                 .outside = scenario.outside,
                 .guests = scenario.furniture.vms,
                 .seed = scenario.seed,
                 .authentication = authentication,
                 .level = scenario.level,
                 .with_clients = false,
                 .bond = scenario.bond,
                 .ceph = scenario.ceph},
                {&expectations, &owners, &vms});
    world.power_on_all();
    for (unsigned day = 1; day <= order.days; ++day) {
        const Moment morning = world.now();
        for (const Event& event : scenario.events) {
            world.run(morning + event.when);
            world.apply(event);
            growth.sample(world);
        }
        if (!order.skips_idle) world.run(morning + std::chrono::days(1));
        growth.sample(world);
        const auto leader = world.coordinator();
        fmt::print("day {}: entry {}", day,
                   leader ? world.host(*leader).scribe().agreement().state().index : 0);
        growth.end_day(world, day <= order.days / 2);
        for (const auto* found : {&owners.violations(), &vms.violations(),
                                  &expectations.violations(), &growth.violations()}) {
            for (const Violation& one : *found) fmt::print("FAILED {}: {}\n", one.rule, one.what);
            if (!found->empty()) return exit_broke;
        }
    }
    fmt::print("heap, log and state stayed bounded for {} days\n", order.days);
    return exit_held;
}

}  // namespace

int run_soak(const SoakOrder& order, Authentication authentication) {
    const auto loaded = load(order.day);
    if (!loaded) {
        for (const auto& complaint : loaded.error())
            fmt::print(stderr, "inquest-sim: {}\n", to_string(complaint));
        return exit_usage;
    }
    if (::mallinfo2().uordblks == 0) {
        fmt::print(stderr,
                   "inquest-sim: the heap cannot be measured: use a build without sanitizers\n");
        return exit_usage;
    }
    return soak(loaded->scenario, order, authentication);
}

}  // namespace inquest::sim
