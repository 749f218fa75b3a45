#include "heartbeat/cli/remote/remote.hpp"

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
    const auto words = words_for(host, {}, call.words);
    if (!words) return tl::unexpected(words.error());
    Call wrapped = call;
    wrapped.words = *words;
    Result<Outcome> outcome = run_process(wrapped);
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
    const auto wrapped = words_for(host, {may_ask ? "-oRequestTTY=yes" : "-n"}, words);
    if (!wrapped) return tl::unexpected(wrapped.error());
    const Result<int> exit = run_process_on(*wrapped, {.output = output});
    if (const auto failure = failure_of(host, words, exit)) return tl::unexpected(*failure);
    const bool is_known = *exit <= static_cast<int>(wire::Exit::not_permitted);
    return is_known ? static_cast<wire::Exit>(*exit) : wire::Exit::failed;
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
