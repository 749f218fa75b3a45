#include "vmguard/definition_files.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "vmguard/rules/vm_record.hpp"

namespace inquest::vmguard {

Definitions read_definitions(const std::filesystem::path& state,
                             const std::function<void(const std::string&)>& log) {
    const auto report = [&](const std::string& why) {
        log("definition=unread why=\"" + why + ": edits that were not agreed yet are lost\"");
    };
    Definitions all;
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(state / "definitions", error)) {
        const auto uuid = parse_uuid(file.path().filename().string());
        if (!uuid) continue;
        const files::FileText text = files::read_private(file);
        if (const auto definition = parse_definition(text.value_or("")))
            all[*uuid] = *definition;
        else
            report(text ? file.path().string() + " is damaged" : text.error());
    }
    if (error && error != std::errc::no_such_file_or_directory)
        report((state / "definitions").string() + ": " + error.message());
    return all;
}

std::optional<Error> write_definition(const std::filesystem::path& state, const VmUuid& uuid,
                                      const std::optional<Definition>& definition) {
    const std::filesystem::path file = state / "definitions" / uuid_text(uuid);
    auto error = definition ? files::write_private(file, to_text(*definition)) : std::nullopt;
    // An outdated record would name outdated disks.
    std::error_code ignored;
    if (!definition || error) std::filesystem::remove(file, ignored);
    return error;
}

}  // namespace inquest::vmguard
