#include "netmon/source_filters.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace inquest::netmon {

SourceFilters source_filters(const std::string& link) {
    const std::filesystem::path settings = "/proc/sys/net/ipv4/conf";
    const auto effective = [&](const char* name) {
        int of_all = 0;
        int of_link = 0;
        std::ifstream(settings / "all" / name) >> of_all;
        std::ifstream(settings / link / name) >> of_link;
        return std::max(of_all, of_link);
    };
    return {effective("rp_filter") == 1, effective("arp_filter") != 0};
}

}  // namespace inquest::netmon
