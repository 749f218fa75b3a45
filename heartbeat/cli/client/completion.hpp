// Completes a command line for bash and zsh (packaging/completion), from the grammar and from the
// names that this node knows.
#pragma once

#include <string>
#include <vector>

namespace inquest::cli {

/// `words`: those behind `inquest`; the last one is being typed. No result: complete a file name.
std::vector<std::string> completions(const std::vector<std::string>& words);

}  // namespace inquest::cli
