// The command line of a daemon.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>

namespace inquest::options {

/// Stores each option in the variable that was added for it, which must outlive the parser.
/// `--help` shows the variable's initial value as the default.
class Parser {
 public:
    explicit Parser(const char* description);
    ~Parser();

    void add_option(const char* name, std::filesystem::path& value, const char* help);
    void add_option(const char* name, std::string& value, const char* help);
    void add_option(const char* name, unsigned& value, const char* help);
    void add_flag(const char* name, bool& given, const char* help);
    void add_subcommand(const char* name, bool& given, const char* help);

    /// Returns an exit code if the program must end: 0 after it has printed `--help` or
    /// `--version`, 2 after it has printed a usage error.
    [[nodiscard]] std::optional<int> parse(int argc, char** argv);

 private:
    struct App;
    std::unique_ptr<App> app_;
};

}  // namespace inquest::options
