// inquest: asks this node's inquestd, and shows the answer.
#include "heartbeat/base/printable.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/arguments/completion.hpp"
#include "heartbeat/cli/commands/check.hpp"
#include "heartbeat/cli/run.hpp"

#include <cstdio>
#include <exception>
#include <string>
#include <vector>

int main(int argc, char** argv) {
    using namespace inquest;
    try {
        if (argc > 1 && argv[1] == std::string_view("__complete")) {
            for (const std::string& word : cli::completions({argv + 2, argv + argc}, cli::vm_names))
                std::puts(escape_controls(word).c_str());
            return 0;
        }
        const auto command = cli::parse_command(std::vector<std::string>(argv + 1, argv + argc));
        if (command) return static_cast<int>(cli::run(*command));
        if (command.error().kind == cli::Aside::Kind::wrong_check)
            return static_cast<int>(cli::refuse_check_usage(command.error().text));
        const bool wrong = command.error().kind == cli::Aside::Kind::wrong_usage;
        std::fputs(escape_controls(command.error().text, "\n\t").c_str(), wrong ? stderr : stdout);
        return static_cast<int>(wrong ? wire::Exit::usage : wire::Exit::healthy);
    } catch (const std::exception& failure) {
        std::fprintf(stderr, "inquest: failed: %s: report this\n",
                     escape_controls(failure.what()).c_str());
        return static_cast<int>(wire::Exit::failed);
    }
}
