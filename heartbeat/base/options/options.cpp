#include "heartbeat/base/options/options.hpp"

#include <CLI/CLI.hpp>

namespace inquest::options {

struct Parser::App : CLI::App {
    explicit App(const char* text) : CLI::App(text) {}
};

Parser::Parser(const char* description) : app_(std::make_unique<App>(description)) {}

Parser::~Parser() = default;

void Parser::add_option(const char* name, std::filesystem::path& value, const char* help) {
    app_->add_option(name, value, help)->capture_default_str();
}

void Parser::add_option(const char* name, std::string& value, const char* help) {
    app_->add_option(name, value, help)->capture_default_str();
}

void Parser::add_option(const char* name, unsigned& value, const char* help) {
    app_->add_option(name, value, help)->capture_default_str();
}

void Parser::add_flag(const char* name, bool& given, const char* help) {
    app_->add_flag(name, given, help);
}

void Parser::add_subcommand(const char* name, bool& given, const char* help) {
    app_->add_subcommand(name, help)->callback([&given] { given = true; });
}

std::optional<int> Parser::parse(int argc, char** argv) {
    // Added here, so that `--help` lists it last.
    app_->set_version_flag("--version", INQUEST_VERSION);
    try {
        app_->parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app_->exit(error) == 0 ? 0 : 2;
    }
    return std::nullopt;
}

}  // namespace inquest::options
