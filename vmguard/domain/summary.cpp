#include "vmguard/domain/summary.hpp"

#include <sstream>

namespace inquest::domain {
namespace {

constexpr std::string_view uuid_stem = "70726f78-6d6f-4078-8000-";
constexpr std::size_t uuid_digits = 12;

}  // namespace

std::string to_text(const Summary& summary) {
    std::string text = std::string(summary_head) + summary.id + " " +
                       std::to_string(summary.memory_mib) + " " + std::to_string(summary.vcpus) +
                       "\n";
    for (const Disk& disk : summary.disks)
        text += disk.target + " " + disk.cache + " " + text_of(disk.source) + "\n";
    return text;
}

Summary parse_summary(std::string_view text) {
    Summary summary;
    if (!text.starts_with(summary_head)) return summary;
    std::istringstream words{std::string(text.substr(summary_head.size()))};
    words >> summary.id >> summary.memory_mib >> summary.vcpus;
    Disk disk;
    for (std::string kind, name;
         std::getline(words >> disk.target >> disk.cache >> kind >> std::ws, name);) {
        disk.source = parse_source(kind + " " + name);
        if (disk.source == Source{})
            disk.source = {.kind = Source::Kind::network, .protocol = kind, .name = name};
        summary.disks.push_back(disk);
    }
    return summary;
}

bool is_vm_id(std::string_view text) {
    return !text.empty() && text.size() <= 9 && text.front() != '0' &&
           text.find_first_not_of("0123456789") == std::string_view::npos;
}

std::string uuid_of_id(const std::string& id) {
    return std::string(uuid_stem) + std::string(uuid_digits - id.size(), '0') + id;
}

std::string id_of_uuid(const std::string& uuid) {
    const std::size_t first = uuid.find_first_not_of('0', uuid_stem.size());
    const bool is_ours =
        uuid.starts_with(uuid_stem) && first != std::string::npos && is_vm_id(uuid.substr(first));
    return is_ours ? uuid.substr(first) : "";
}

}  // namespace inquest::domain
