// The simulator's timelines.
#include "tests/fuzz/formats.hpp"
#include "tests/sim/story/scenario_reader.hpp"
#include "tests/sim/story/timeline_text.hpp"

namespace inquest::fuzz {
namespace {

void check_bare(Input input) {
    const auto scenario = sim::read_bare_timeline(input, "timeline");
    if (!scenario) return check_complaints(scenario.error(), input);
    const std::string written = text(*scenario);
    const auto again = sim::read_bare_timeline(with_crlf(written), "timeline");
    INQUEST_ASSERT(again && text(*again) == written);
}

/// A timeline, a form feed, its cluster.toml.
void check_scenario(Input input) {
    const auto [timeline, cluster] = split(input, '\f');
    const auto scenario = sim::read_scenario(cluster, timeline);
    if (!scenario) return check_complaints(scenario.error(), input);
    for (const sim::Event& event : scenario->events)
        INQUEST_ASSERT(!text(event, scenario->cluster).empty());
}

constexpr Format formats[]{
    {"bare", check_bare},
    {"scenario", check_scenario},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
