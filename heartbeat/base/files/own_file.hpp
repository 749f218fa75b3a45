// Reads and writes the files that the daemons own. Errors are one line for a person.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/files/whole_file.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::files {

/// Durable on return. Error: one line for a person.
[[nodiscard]] std::optional<Error> write_own_file(const std::filesystem::path& file,
                                                  std::string_view text, Readers readers);

/// The text, nothing where there is no such file; or why it cannot be read, or is longer than
/// `most`.
tl::expected<std::optional<std::string>, std::string> read_own_file(
    const std::filesystem::path& file, std::size_t most);

/// Durable on return. A missing file is no error; any other is written to the log.
void remove_own_file(const std::filesystem::path& file);

using FileText = tl::expected<std::string, std::string>;

/// For the guard's records and firmware state: a missing file reads as an empty one.
FileText read_private(const std::filesystem::path& file);

/// Makes the folders too; only the owner may read the file. Returns the error, if any.
std::optional<Error> write_private(const std::filesystem::path& file, std::string_view text);

}  // namespace inquest::files
