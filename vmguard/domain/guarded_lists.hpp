// The two lists that inquestd writes for the hook, and the test that they are intact.
//
// The checksums have a file of their own, so the lists keep their stored form. It has
// one checksum a line, and a list is intact if its checksum is among them. While the lists are
// being replaced it holds the old and the new ones.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::domain {

/// A missing file is an empty text; nothing stands for one that cannot be read.
struct GuardedLists {
    std::optional<std::string> vms;    ///< one uuid a line
    std::optional<std::string> disks;  ///< as in claims.hpp
    std::optional<std::string> checksums;
};

std::string checksums_of(std::string_view vms, std::string_view disks);

/// Lists without checksums, as earlier releases wrote them, are checked against each other.
bool is_intact(const GuardedLists& lists);

/// These lie in /run/inquest, and so end with the boot (vmguard/hook/boot_hold.hpp). inquestd
/// creates the first when the lists are current, and an administrator may create the second.
inline constexpr const char* caught_up_file = "caught-up";
inline constexpr const char* override_file = "allow-starts";
/// Has a file for each domain that the hook has held back: its uuid names it, and it has the
/// operation.
inline constexpr const char* held_folder = "held";

bool has_boot_hold_ended(const std::filesystem::path& run);

}  // namespace inquest::domain
