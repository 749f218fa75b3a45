// Converts between the codes of a guard's report and the sentences that stand for them below level
// 3 of the line. It is frozen, as bus/released_sentences.hpp is, and private to this module.
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"

namespace inquest::wire {

GuardReport with_codes(GuardReport report);
GuardReport with_released_sentences(GuardReport report);

}  // namespace inquest::wire
