#include "vmguard/definition_files.hpp"

#include "heartbeat/files/own_file.hpp"
#include "vmguard/rules/note.hpp"

namespace inquest::vmguard {

Definitions read_definitions(const std::filesystem::path& state) {
    Definitions all;
    std::error_code ignored;
    for (const auto& file : std::filesystem::directory_iterator(state / "definitions", ignored)) {
        const auto uuid = parse_uuid(file.path().filename().string());
        const auto definition = parse_definition(files::read_private(file).value_or(""));
        if (uuid && definition) all[*uuid] = *definition;
    }
    return all;
}

std::string write_definition(const std::filesystem::path& state, const VmUuid& uuid,
                             const std::optional<Definition>& definition) {
    const std::filesystem::path file = state / "definitions" / uuid_text(uuid);
    std::string trouble = definition ? files::write_private(file, to_text(*definition)) : "";
    // An outdated record would name outdated disks.
    std::error_code ignored;
    if (!definition || !trouble.empty()) std::filesystem::remove(file, ignored);
    return trouble;
}

}  // namespace inquest::vmguard
