// Lets a daemon tell `inquest health` of a background step that fails, by a file in the run folder.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::files {

class FailedStep {
 public:
    /// `what` follows the program's name: "cannot write its files". A failure that an earlier run
    /// has left is withdrawn.
    FailedStep(const std::filesystem::path& run, std::string_view program, std::string what);

    /// True if the cause is new. Repeating a cause also repeats a write that has failed.
    bool fail(const std::string& cause);
    void succeed();

 private:
    std::filesystem::path file_;
    std::string what_;
    std::string cause_;
};

struct StepFailure {
    std::string what;
    std::string cause;
};

/// Nothing while the program's step works.
std::optional<StepFailure> failed_step_of(const std::filesystem::path& run,
                                          std::string_view program);

}  // namespace inquest::files
