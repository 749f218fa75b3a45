// The guard's record of each VM's definition (rules/definition.hpp), one file a VM.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/rules/definition.hpp"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>

namespace inquest::vmguard {

/// A damaged record counts as missing; the rules then start no VM that has drifted. `log` gets
/// a line for each.
Definitions read_definitions(const std::filesystem::path& state,
                             const std::function<void(const std::string&)>& log);

/// Without a `definition` it removes the record. Returns the error, if any.
std::optional<Error> write_definition(const std::filesystem::path& state, const VmUuid& uuid,
                                      const std::optional<Definition>& definition);

}  // namespace inquest::vmguard
