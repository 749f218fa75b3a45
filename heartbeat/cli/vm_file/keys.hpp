// The keys of a table [vm.NAME]: the long options of `inquest vm guard`, and `state`.
#pragma once

#include "heartbeat/vm_options/options.hpp"

#include <span>

namespace inquest::cli::vm_file {

using Key = vm_options::Option;

/// In the order in which they are written.
std::span<const Key> all_keys();

}  // namespace inquest::cli::vm_file
