#include "heartbeat/cli/remote/remote.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/remote/login.hpp"
#include "heartbeat/cli/remote/process.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <algorithm>
#include <filesystem>
#include <unistd.h>

namespace inquest::cli::remote {
namespace {

constexpr int exit_not_found = 127;
constexpr int exit_of_ssh = 255;
/// Root's shell may print a greeting. This word ends it, on both streams.
constexpr const char* start_mark = "inquest-command-starts";

LineReader after_mark(const LineReader& reader) {
    return [reader, has_started = false](std::string_view line) mutable {
        if (has_started && reader) reader(line);
        has_started = has_started || line.ends_with(start_mark);
    };
}

Result<Outcome> run_over_ssh(const Words& login, Call call) {
    const char* script = R"(echo "$0"; echo "$0" >&2; exec "$@")";
    call.words.insert(call.words.begin(), {"sh", "-c", script, start_mark});
    call.words = ssh_words({}, login, call.words);
    call.on_output = after_mark(call.on_output);
    call.on_errors = after_mark(call.on_errors);
    return run_process(call).map([](Outcome outcome) {
        for (std::string* text : {&outcome.output, &outcome.errors}) {
            if (const std::size_t mark = text->find(start_mark); mark != std::string::npos)
                text->erase(0, text->find('\n', mark) + 1);
        }
        return outcome;
    });
}

tl::expected<Words, Failure> words_for(const Host& host, const Words& options, const Words& words) {
    if (host.is_local) return words;
    return find_login(host).map(
        [&](const Words& login) { return ssh_words(options, login, words); });
}

std::string program_in(const Words& words) {
    const auto program = std::ranges::find_if(words, [](const std::string& word) {
        return word != "env" && word.find('=') == std::string::npos;
    });
    return std::filesystem::path(program == words.end() ? words.front() : *program).filename();
}

std::optional<Failure> failure_of(const Host& host, const Words& words, const Result<int>& exit) {
    const std::string program = program_in(words);
    if (exit ? *exit == exit_not_found : exit.error() == std::errc::no_such_file_or_directory)
        return Failure{Failure::Kind::no_program,
                       {{host.name + " cannot run " + program, "a program is not installed there",
                         "install its package"}}};
    if (exit && (host.is_local || *exit != exit_of_ssh)) return std::nullopt;
    std::string why = "ssh has lost the connection";
    if (!exit)
        why = exit.error() == std::errc::timed_out ? "it takes too long" : exit.error().message();
    return Failure{Failure::Kind::interrupted,
                   {{program + " on " + host.name + " gave no result", why,
                     "see whether it still runs there, then run the command again"}}};
}

wire::Exit known_exit(int exit) {
    const bool is_known = exit <= static_cast<int>(wire::Exit::not_permitted);
    return is_known ? static_cast<wire::Exit>(exit) : wire::Exit::failed;
}

}  // namespace

std::string Outcome::last_line() const {
    for (std::string_view text : {std::string_view(errors), std::string_view(output)}) {
        text = text.substr(0, text.find_last_not_of(" \r\n") + 1);
        if (!text.empty()) return clean(text.substr(text.rfind('\n') + 1));
    }
    return "exit code " + std::to_string(exit);
}

std::optional<Failure> connect(const Host& host) {
    const auto words = words_for(host, {}, {});
    return words ? std::nullopt : std::optional(words.error());
}

tl::expected<Outcome, Failure> run(const Host& host, const Call& call) {
    const auto login = host.is_local ? Words{} : find_login(host);
    if (!login) return tl::unexpected(login.error());
    Result<Outcome> outcome = host.is_local ? run_process(call) : run_over_ssh(*login, call);
    const Result<int> exit = outcome.map([](const Outcome& ended) { return ended.exit; });
    if (const auto failure = failure_of(host, call.words, exit)) return tl::unexpected(*failure);
    return std::move(*outcome);
}

tl::expected<std::string, wire::ErrorReply> output_on(const Host& host, const Call& call,
                                                      const std::string& what) {
    auto outcome = run(host, call);
    if (!outcome) return tl::unexpected(outcome.error().refusal);
    if (outcome->exit == 0) return std::move(outcome->output);
    return tl::unexpected(wire::ErrorReply{{what, outcome->last_line(), ""}});
}

tl::expected<wire::Exit, Failure> run_attached(const Host& host, const Words& words, int output) {
    // Without -n, ssh would use up the input of the script that runs this command.
    const bool may_ask = is_at_terminal() && ::isatty(output) == 1;
    // A script may read the result.
    if (!may_ask && output == STDOUT_FILENO) {
        const Call call{.words = words,
                        .timeout = std::chrono::hours(24),
                        .on_output = [](std::string_view line) { print(std::string(line) + "\n"); },
                        .on_errors = [](std::string_view line) { say(std::string(line) + "\n"); }};
        return run(host, call).map([](const Outcome& ended) { return known_exit(ended.exit); });
    }
    const auto wrapped = words_for(host, {may_ask ? "-oRequestTTY=yes" : "-n"}, words);
    if (!wrapped) return tl::unexpected(wrapped.error());
    const Result<int> exit = run_process_on(*wrapped, {.output = output});
    if (const auto failure = failure_of(host, words, exit)) return tl::unexpected(*failure);
    return known_exit(*exit);
}

Words inquest_words(const Host& host, const Command& command, const Words& arguments) {
    // Read once: after an upgrade the link names a deleted file.
    static const std::string own_path = [] {
        std::error_code error;
        const std::filesystem::path found = std::filesystem::read_symlink("/proc/self/exe", error);
        return error ? std::string("inquest") : found.string();
    }();
    Words words{"inquest"};
    if (host.is_local)
        words = {own_path, "--etc", command.etc, "--state", command.state, "--run", command.run};
    words.insert(words.end(), arguments.begin(), arguments.end());
    return words;
}

}  // namespace inquest::cli::remote
