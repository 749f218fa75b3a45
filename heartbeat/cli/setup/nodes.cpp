#include "heartbeat/cli/setup/nodes.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/setup/plan/plan_answers.hpp"
#include "heartbeat/cli/setup/steps/output.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <algorithm>
#include <array>
#include <sstream>

namespace inquest::cli::setup {
namespace {

Names lines_in(const std::string& output) {
    Names lines;
    std::istringstream stream(output);
    for (std::string one; std::getline(stream, one);) {
        if (one.find_first_not_of(' ') != std::string::npos) lines.push_back(one);
    }
    return lines;
}

void show_from(const std::string& node, const std::string& said) {
    constexpr std::size_t width = 79;
    print(paragraph("  " + node + ": ", clean(said), width));
}

bool is_warning(const std::string& said) {
    constexpr std::array leads{"Warning",    "warning:",   "SKIPPED",
                               "Not set up", "Left to do", "Done. To undo"};
    return std::ranges::any_of(leads, [&](const char* lead) { return said.starts_with(lead); });
}

/// A warning is wrapped. On standard output it ends with a full stop; on standard error its further
/// lines are indented.
void show_warnings(const std::string& node, const remote::Outcome& outcome) {
    std::string warning;
    for (const std::string& said : lines_in(outcome.output)) {
        if (warning.empty() && !is_warning(said)) continue;
        warning += said + " ";
        if (said.ends_with('.')) show_from(node, std::exchange(warning, ""));
    }
    if (!warning.empty()) show_from(node, warning);
    Names paragraphs;
    for (const std::string& said : lines_in(outcome.errors)) {
        if (said.starts_with(' ') && !paragraphs.empty())
            paragraphs.back() += said.substr(said.find_first_not_of(' ') - 1);
        else
            paragraphs.push_back(said);
    }
    for (const std::string& said : paragraphs) {
        if (is_warning(said)) show_from(node, said);
    }
}

}  // namespace

remote::Call part_call(const Command& command, const std::string& part, const Keys& answers) {
    // Each wait of a part has the timeout of the command.
    return {.words = {"setup", "--part", part, "--timeout", command.life.timeout, "--answers", "-"},
            .input = answers_text(answers),
            .timeout = std::chrono::hours(1)};
}

void show_failure(const std::string& node, const remote::Outcome& outcome) {
    constexpr std::size_t lines_max = 6;
    for (const Names& lines : {lines_in(outcome.output), lines_in(outcome.errors)}) {
        for (std::size_t i = lines.size() - std::min(lines.size(), lines_max); i < lines.size();
             ++i)
            show_from(node, lines[i]);
    }
}

void judge_outcome(const std::string& node, const remote::Outcome& outcome) {
    if (outcome.exit == 0) return show_warnings(node, outcome);
    show_failure(node, outcome);
    stop("a step has failed on " + node, "correct that, and run `inquest setup` again to continue");
}

remote::Outcome Nodes::attempt(const std::string& node, remote::Call call) const {
    const remote::Host& host = hosts.at(node);
    call.words = remote::inquest_words(host, command, call.words);
    auto outcome = remote::run(host, call);
    if (!outcome) throw Stop{refused(outcome.error().refusal)};
    return std::move(*outcome);
}

std::string Nodes::fetch(const std::string& node, const remote::Call& call) const {
    remote::Outcome outcome = attempt(node, call);
    std::string output = std::exchange(outcome.output, "");
    judge_outcome(node, outcome);
    return output;
}

void Nodes::take(const std::string& node, const std::string& part, const Keys& answers) const {
    judge_outcome(node, attempt(node, part_call(command, part, answers)));
}

}  // namespace inquest::cli::setup
