// The files of the status page, read once: nobody who asks reaches the disk.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>

namespace inquest::web {

struct PageFile {
    std::string_view type;  ///< as Content-Type has it
    std::string bytes;
};

/// By name; all files of `folder` whose type a browser is told, and none below it. Empty where the
/// folder is not there.
std::map<std::string, PageFile, std::less<>> read_page(const std::filesystem::path& folder);

}  // namespace inquest::web
