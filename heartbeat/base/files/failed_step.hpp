// Lets a daemon tell `inquest health` of a background step that fails, by a file in the run folder.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::files {

class FailedStep {
 public:
    /// `what` follows the program's name, and tells its steps apart: "cannot write its files". A
    /// failure that an earlier run has left is withdrawn.
    FailedStep(const std::filesystem::path& run, std::string_view program, std::string what);

    /// True if the cause is new. Repeating a cause also repeats a write that has failed.
    bool fail(const std::string& cause);
    void succeed();

 private:
    std::filesystem::path file_;
    std::string what_;
    std::optional<std::string> cause_;
};

struct StepFailure {
    std::string what;
    std::string cause;
};

/// Ordered by `what`. It follows no link, because the program may not be trusted.
std::vector<StepFailure> failed_steps_of(const std::filesystem::path& run,
                                         std::string_view program);

}  // namespace inquest::files
