// Completes a command line for bash and zsh (packaging/completion), from the grammar and from the
// names that this node knows.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"

#include <functional>
#include <string>
#include <vector>

namespace inquest::cli {

/// Returns the names of the guarded VMs on the node that the command addresses.
using VmNames = std::function<std::vector<std::string>(const Command&)>;

/// `words`: those behind `inquest`; the last one is being typed. No result: complete a file name.
std::vector<std::string> completions(const std::vector<std::string>& words,
                                     const VmNames& vm_names);

}  // namespace inquest::cli
