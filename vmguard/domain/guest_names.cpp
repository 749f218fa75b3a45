#include "vmguard/domain/guest_names.hpp"

#include "vmguard/domain/summary.hpp"

namespace inquest::domain {
namespace {

bool is_guest_name(std::string_view name) {
    constexpr std::string_view allowed =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
    return !name.empty() && name.size() <= 255 &&
           name.find_first_not_of(allowed) == std::string_view::npos;
}

}  // namespace

std::string guest_names_text(const GuestNames& names) {
    std::string text;
    for (const auto& [id, name] : names) {
        if (is_guest_name(name)) text.append(id).append(" ").append(name).append("\n");
    }
    return text;
}

GuestNames parse_guest_names(std::string_view text) {
    GuestNames names;
    for (auto end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
        const std::string_view line = text.substr(0, end);
        text.remove_prefix(end + 1);
        const std::size_t gap = line.find(' ');
        if (gap == std::string_view::npos) continue;
        const std::string_view id = line.substr(0, gap), name = line.substr(gap + 1);
        if (is_vm_id(id) && is_guest_name(name)) names.emplace(id, name);
    }
    return names;
}

}  // namespace inquest::domain
