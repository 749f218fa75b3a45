// Finds the storage and the paths that arguments on QEMU's command line name (qemu(1)). Pure.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/host_path.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::domain {

/// Extra disks, each with its option as the target. An argument that may name storage and is not
/// understood gives an unknown one. Of the values only paths are kept: the rest may have passwords.
std::vector<Disk> disks_in_arguments(const std::vector<std::string>& arguments);

/// Every absolute path, with its option as the key.
std::vector<HostPath> paths_in_arguments(const std::vector<std::string>& arguments);

/// Splits at spaces, with the quotes and backslashes of a shell.
std::vector<std::string> split_arguments(std::string_view line);

}  // namespace inquest::domain
