// How many VMs one node starts at once, unless its platform says otherwise.
#pragma once

namespace inquest {

inline constexpr unsigned default_starts_at_once = 4;

}  // namespace inquest
