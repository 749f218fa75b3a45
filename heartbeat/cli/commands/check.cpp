#include "heartbeat/cli/commands/check.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/check_text.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/health/host/asking.hpp"

#include <cstdlib>
#include <exception>
#include <future>

namespace inquest::cli {
namespace {

/// By the guidelines, a service that is down is CRITICAL. UNKNOWN means that the check is at fault.
CheckResult check_node(const Command& command) {
    const Or<health::Survey> seen = health::survey(command.run, Client::Wait::for_ever);
    if (seen) return check_result(seen->status, *seen);
    const wire::ErrorMessage& error = seen.error().error;
    if (seen.error().exit != wire::Exit::failed)
        return {CheckState::unknown, error.what + " (" + error.why + ")"};
    if (const auto bare = no_node_here(command)) return {CheckState::unknown, bare->error.what};
    return {CheckState::critical, error.what};
}

wire::Exit print_check(const Command& command, const CheckResult& result) {
    print(command.json ? line(check_json(result)) + "\n" : check_line(result));
    return static_cast<wire::Exit>(result.state);
}

}  // namespace

wire::Exit run_check(const Command& command) {
    try {
        const Duration timeout = config::parse_duration(command.life.timeout).value();
        auto result = std::async(std::launch::async, check_node, command);
        if (result.wait_for(timeout) == std::future_status::ready)
            return print_check(command, result.get());
        // A return would wait for the thread.
        std::_Exit(static_cast<int>(print_check(
            command,
            {CheckState::critical, "inquestd does not answer within " + command.life.timeout})));
    } catch (const std::exception& failure) {
        return print_check(command, {CheckState::unknown, failure.what()});
    }
}

wire::Exit refuse_check_usage(const std::string& why) {
    return print_check(
        {}, {CheckState::unknown, "wrong usage (" + why + "), see inquest check --help"});
}

}  // namespace inquest::cli
