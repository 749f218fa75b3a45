#include "heartbeat/base/files/failed_step.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/whole_file.hpp"

#include <algorithm>
#include <functional>
#include <system_error>
#include <tuple>
#include <utility>

namespace inquest::files {
namespace {

constexpr std::size_t failure_bytes_max = 1024;
constexpr std::size_t failed_steps_max = 8;

std::string failure_prefix(std::string_view program) { return std::string(program) + ".failed-"; }

}  // namespace

FailedStep::FailedStep(const std::filesystem::path& run, std::string_view program, std::string what)
    : file_(run / (failure_prefix(program) + std::to_string(std::hash<std::string>()(what)))),
      what_(std::move(what)) {
    std::error_code ignored;
    std::filesystem::remove(file_, ignored);
}

bool FailedStep::fail(const std::string& cause) {
    // A full run folder is an item of its own.
    std::ignore =
        write_whole(file_, (what_ + "\n" + cause).substr(0, failure_bytes_max), Readers::everybody);
    return std::exchange(cause_, cause) != cause;
}

void FailedStep::succeed() {
    std::error_code ignored;
    if (std::exchange(cause_, std::nullopt)) std::filesystem::remove(file_, ignored);
}

std::vector<StepFailure> failed_steps_of(const std::filesystem::path& run,
                                         std::string_view program) {
    std::vector<StepFailure> all;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(run, error), end;
         !error && entry != end && all.size() < failed_steps_max; entry.increment(error)) {
        const std::string name = entry->path().filename();
        if (!name.starts_with(failure_prefix(program)) || name.ends_with(".new")) continue;
        const auto text = read_whole(entry->path(), failure_bytes_max);
        if (!text) continue;
        if (const std::size_t line = text->find('\n'); line != std::string::npos)
            all.push_back({text->substr(0, line), text->substr(line + 1)});
    }
    std::ranges::sort(all, {}, &StepFailure::what);
    return all;
}

}  // namespace inquest::files
