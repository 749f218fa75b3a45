// A change of options is a patch: it names some options, and the others stay as they are.
#pragma once

#include "heartbeat/vm_options/options.hpp"

#include <string>

namespace inquest::vm_options {

/// Returns the settings of `known` after the patch. For nullptr it begins with the defaults.
tl::expected<VmSettings, Objection> patched(const ClusterState& state, const GuardedVm* known,
                                            const Texts& patch);

/// Returns the smallest patch that turns `before` into `after`.
Texts patch_between(const Chosen& before, const Chosen& after);
/// Returns a patch that names every option.
Texts full_patch(const Chosen& wanted);

/// Returns the objection as a sentence about a flag.
std::string flag_sentence(const Objection& objection);

}  // namespace inquest::vm_options
