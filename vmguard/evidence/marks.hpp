// Proves that two nodes see one folder, where its file system does not say so.
//
// A node leaves a mark in the folder, named after its own name for that folder. The mark's stamp
// covers its random content and the time of its last change, which no copy of a file keeps. Nodes
// that use the same name compare that stamp. A node that uses another name needs a receipt for its
// own mark, which only a node that has the agreed folder writes.
#pragma once

#include <tl/expected.hpp>

#include <cstdint>
#include <filesystem>
#include <string>

namespace inquest::evidence {

inline constexpr const char* marks_folder = ".inquest-marks";

/// Makes the mark if it is missing. Returns its stamp, or why there is none.
tl::expected<std::uint64_t, std::string> stamp_of_mark(const std::filesystem::path& folder,
                                                       const std::string& name);

/// Confirms to the nodes that have left marks that this is the folder with the `agreed` answer.
void write_receipts(const std::filesystem::path& folder, std::uint64_t agreed);
bool has_receipt(const std::filesystem::path& folder, std::uint64_t stamp, std::uint64_t agreed);

}  // namespace inquest::evidence
