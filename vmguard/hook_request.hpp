// Parses the hook's question (rules/hook_question.hpp). Pure.
#pragma once

#include "vmguard/rules/hypervisor.hpp"

#include <optional>
#include <string_view>

namespace inquest::vmguard {

/// Nothing where the text is no question.
std::optional<HookRequest> parse_question(std::string_view text);

}  // namespace inquest::vmguard
