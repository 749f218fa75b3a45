#include "dashboards/webd/page_files.hpp"

#include <array>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

namespace inquest::web {
namespace {

struct Type {
    std::string_view ending;
    std::string_view type;
};
constexpr std::array types{
    Type{".html", "text/html; charset=utf-8"}, Type{".css", "text/css; charset=utf-8"},
    Type{".js", "text/javascript; charset=utf-8"}, Type{".svg", "image/svg+xml"}};

}  // namespace

std::map<std::string, PageFile, std::less<>> read_page(const std::filesystem::path& folder) {
    std::map<std::string, PageFile, std::less<>> files;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
        for (const Type& type : types) {
            if (entry.path().extension() != type.ending) continue;
            std::ifstream file(entry.path(), std::ios::binary);
            if (!file) continue;  // 404 is true, an empty script is not
            files[entry.path().filename()] = {
                type.type, std::string(std::istreambuf_iterator<char>(file), {})};
        }
    }
    return files;
}

}  // namespace inquest::web
