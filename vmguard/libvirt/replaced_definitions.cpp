#include "vmguard/libvirt/replaced_definitions.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/files/reading.hpp"

#include <fmt/format.h>

#include <set>
#include <system_error>

namespace inquest::vmguard {

std::optional<Error> save_replaced_definition(const std::filesystem::path& folder,
                                              const std::string& stem, const std::string& xml,
                                              std::time_t now) {
    namespace fs = std::filesystem;
    std::error_code ignored;
    std::set<fs::path> older;
    for (fs::directory_iterator file(folder, ignored), end; file != end; file.increment(ignored)) {
        if (file->path().stem().stem() == stem) older.insert(file->path());
    }
    if (!older.empty() && files::read_start(*older.rbegin(), xml.size() + 1) == xml)
        return std::nullopt;
    if (auto error = files::write_private(folder / fmt::format("{}.{}.xml", stem, now), xml))
        return error;
    for (; older.size() >= replaced_definitions_max; older.erase(older.begin()))
        fs::remove(*older.begin(), ignored);
    return std::nullopt;
}

}  // namespace inquest::vmguard
