#include "heartbeat/watchdog/listing.hpp"

#include <algorithm>
#include <fstream>

namespace inquest::watchdog {

std::vector<Listed> listed(const std::filesystem::path& folder) {
    std::vector<Listed> all;
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(folder, ignored)) {
        Listed one{.device = "/dev/" + entry.path().filename().string()};
        if (std::getline(std::ifstream(entry.path() / "identity"), one.identity))
            all.push_back(one);
    }
    std::sort(all.begin(), all.end(),
              [](const Listed& a, const Listed& b) { return a.device < b.device; });
    return all;
}

}  // namespace inquest::watchdog
