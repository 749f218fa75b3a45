// Runs the parts of a plan on the nodes. Answers travel on standard input.
#pragma once

#include "heartbeat/cli/remote/remote.hpp"
#include "heartbeat/cli/setup/plan/plan.hpp"

namespace inquest::cli::setup {

/// Its words are the arguments of `inquest`.
remote::Call part_call(const Command& command, const std::string& part, const Keys& answers = {});

/// Shows the end of what a node has printed.
void show_failure(const std::string& node, const remote::Outcome& outcome);

/// Shows the node's warnings, or its failure, which stops the setup.
void judge_outcome(const std::string& node, const remote::Outcome& outcome);

struct Nodes {
    Command command;
    std::map<std::string, remote::Host> hosts{};
    std::set<std::string> unreached{};

    /// Stops the setup if the node is not reached.
    remote::Outcome attempt(const std::string& node, remote::Call call) const;
    /// Stops it also if the command fails. The output is never shown, so it may be a secret.
    std::string fetch(const std::string& node, const remote::Call& call) const;
    /// Likewise, but shows the node's warnings, and after a failure its last lines.
    void take(const std::string& node, const std::string& part, const Keys& answers = {}) const;
};

}  // namespace inquest::cli::setup
