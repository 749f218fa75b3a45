#include "heartbeat/base/files/failed_step.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/files/whole_file.hpp"

#include <system_error>
#include <tuple>
#include <utility>

namespace inquest::files {
namespace {

std::filesystem::path failure_file(const std::filesystem::path& run, std::string_view program) {
    return run / (std::string(program) + ".failed");
}

}  // namespace

FailedStep::FailedStep(const std::filesystem::path& run, std::string_view program, std::string what)
    : file_(failure_file(run, program)), what_(std::move(what)) {
    succeed();
}

bool FailedStep::fail(const std::string& cause) {
    // A full run folder is an item of its own.
    std::ignore = write_whole(file_, what_ + "\n" + cause, Readers::everybody);
    return std::exchange(cause_, cause) != cause;
}

void FailedStep::succeed() {
    std::error_code ignored;
    std::filesystem::remove(file_, ignored);
    cause_.clear();
}

std::optional<StepFailure> failed_step_of(const std::filesystem::path& run,
                                          std::string_view program) {
    const std::string text = read_start(failure_file(run, program)).value_or("");
    const std::size_t end = text.find('\n');
    if (end == std::string::npos) return std::nullopt;
    return StepFailure{text.substr(0, end), text.substr(end + 1)};
}

}  // namespace inquest::files
