#include "vmguard/screenshots.hpp"

#include <fmt/chrono.h>

#include <algorithm>
#include <cctype>
#include <vector>

namespace inquest::vmguard {

std::filesystem::path prepare_screenshot(const std::filesystem::path& folder, const std::string& vm,
                                         std::time_t now) {
    namespace fs = std::filesystem;
    std::error_code error;
    fs::create_directories(folder, error);
    fs::permissions(folder, fs::perms::owner_all, error);
    std::vector<fs::path> files;
    for (fs::directory_iterator file(folder, error), end; !error && file != end;
         file.increment(error))
        files.push_back(file->path());
    // The names begin with the time.
    std::ranges::sort(files);
    for (std::size_t i = 0; i + screenshots_max <= files.size(); ++i) fs::remove(files[i], error);

    constexpr std::size_t name_bytes_kept = 32;
    std::string name = vm.substr(0, name_bytes_kept);
    std::ranges::replace_if(
        name, [](unsigned char letter) { return std::isalnum(letter) == 0 && letter != '-'; }, '_');
    return folder / fmt::format("{:%Y%m%dT%H%M%SZ}-{}", fmt::gmtime(now), name);
}

}  // namespace inquest::vmguard
