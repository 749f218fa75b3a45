#include "vmguard/storage/host_memory.hpp"

#include "heartbeat/base/shortage.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <limits>
#include <map>
#include <sstream>
#include <string>
#include <unistd.h>

namespace inquest::storage {
namespace {

using Figures = std::map<std::string, std::uint64_t>;

constexpr std::uint64_t kibi = 1024;
constexpr std::uint32_t usual_huge_page_kib = 2048;

std::uint64_t excess(std::uint64_t a, std::uint64_t b) { return a > b ? a - b : 0; }

std::uint32_t as_mib(std::uint64_t kib) {
    return static_cast<std::uint32_t>(
        std::min<std::uint64_t>(kib / kibi, std::numeric_limits<std::uint32_t>::max()));
}

/// The first word of each line, with the number that follows it after `skipped` words.
Figures figures_in(const std::filesystem::path& file, int skipped = 0) {
    Figures figures;
    std::ifstream lines(file);
    if (!lines.is_open()) note_shortage(errno);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        std::string name, word;
        words >> name;
        for (int i = 0; i < skipped; ++i) words >> word;
        if (std::uint64_t number = 0; words >> number) figures[name] = number;
    }
    return figures;
}

std::uint64_t number_in(const std::filesystem::path& file) {
    std::uint64_t number = 0;
    std::ifstream(file) >> number;
    return number;
}

/// MemAvailable leaves the ARC out, though ZFS shrinks it down to c_min under pressure.
std::uint64_t shrinkable_arc_kib(const std::filesystem::path& root) {
    Figures arc = figures_in(root / "proc/spl/kstat/zfs/arcstats", 1);
    return arc.contains("c_min") ? excess(arc["size"], arc["c_min"]) / kibi : 0;
}

/// The kernel answers statm without a lock of the process, which a hung QEMU could hold.
std::uint64_t resident_kib(const std::filesystem::path& root, int pid) {
    std::uint64_t size = 0, pages = 0;
    std::ifstream(root / "proc" / std::to_string(pid) / "statm") >> size >> pages;
    return pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)) / kibi;
}

/// A reserved page counts as free until its process touches it.
std::vector<HugePagePool> huge_page_pools(const std::filesystem::path& root, Figures& meminfo) {
    constexpr std::string_view prefix = "hugepages-";
    std::map<std::uint64_t, std::uint64_t> free_pages;
    std::error_code ignored;
    for (const auto& entry :
         std::filesystem::directory_iterator(root / "sys/kernel/mm/hugepages", ignored)) {
        const std::string name = entry.path().filename();
        if (!name.starts_with(prefix)) continue;
        free_pages[std::strtoull(name.c_str() + prefix.size(), nullptr, 10)] = excess(
            number_in(entry.path() / "free_hugepages"), number_in(entry.path() / "resv_hugepages"));
    }
    free_pages[meminfo["Hugepagesize:"]] =
        excess(meminfo["HugePages_Free:"], meminfo["HugePages_Rsvd:"]);
    std::vector<HugePagePool> pools;
    for (const auto& [kib, pages] : free_pages) {
        if (kib != 0 && pools.size() < huge_page_pools_max)
            pools.push_back({static_cast<std::uint32_t>(kib), as_mib(kib * pages)});
    }
    return pools;
}

}  // namespace

HostMemory host_memory(const std::vector<GuestMemory>& guests, const std::filesystem::path& root) {
    Figures meminfo = figures_in(root / "proc/meminfo");
    std::uint64_t promised_kib = 0;
    for (const GuestMemory& guest : guests)
        promised_kib += excess(guest.max_mib * kibi, resident_kib(root, guest.pid));
    const std::uint64_t total_kib = meminfo["MemTotal:"];
    const std::uint64_t available_kib = meminfo["MemAvailable:"] + shrinkable_arc_kib(root);
    return {.total_mib = as_mib(total_kib),
            .available_mib = as_mib(std::min(available_kib, total_kib)),
            .committed_mib = as_mib(promised_kib),
            .pools = huge_page_pools(root, meminfo)};
}

std::uint32_t default_huge_page_kib(const std::filesystem::path& root) {
    const std::uint64_t kib = figures_in(root / "proc/meminfo")["Hugepagesize:"];
    return kib == 0 ? usual_huge_page_kib : static_cast<std::uint32_t>(kib);
}

}  // namespace inquest::storage
