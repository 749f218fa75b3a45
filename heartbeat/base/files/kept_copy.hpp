// Keeps a file that is about to be replaced, since it may hold an administrator's edit.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/files/whole_file.hpp"

#include <tl/expected.hpp>

#include <filesystem>
#include <string>
#include <string_view>

namespace inquest::files {

inline constexpr std::string_view kept_copy_suffix = ".replaced-";

/// Keeps `file` with its mode as FILE.replaced-N, and never overwrites an earlier copy. Returns the
/// copy's path, or an empty one if the file is missing or empty. Replace the file only by a rename.
tl::expected<std::filesystem::path, Error> keep_copy(const std::filesystem::path& file);

/// Writes `text` only once the old file is kept. Returns a line for the log.
tl::expected<std::string, Error> restore_from_ledger(const std::filesystem::path& file,
                                                     std::string_view text, Readers readers);

}  // namespace inquest::files
