#include "vmguard/libvirt/note_files.hpp"

#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/storage/disk_read.hpp"

#include <algorithm>
#include <set>

namespace inquest::vmguard {
namespace {

namespace fs = std::filesystem;

/// Only some nodes may have mounted the guard's `shared` folder, so both folders get the note.
std::set<fs::path> note_files(const fs::path& state, const NoteOwner& owner,
                              std::string_view definition) {
    std::set<fs::path> files;
    for (const fs::path& folder :
         {folder_of_copies(state, definition), beside_a_disk(definition)}) {
        if (!folder.empty()) files.insert(folder / note_name(owner));
    }
    return files;
}

/// A note that cannot be replaced, as on a full storage, must go.
NoteResult update_file(const fs::path& file, const NoteUpdate& update) {
    const files::FileText before = files::read_private(file);
    if (!update.has_run && !before) return NoteResult::outdated;
    if (!update.has_run && binds(*before, update.owner)) return NoteResult::absent;
    if (!update.text.empty() && !files::write_private(file, update.text))
        return NoteResult::written;
    if (before == "" && update.text.empty()) return NoteResult::absent;
    files::remove_own_file(file);
    return files::read_private(file) == "" ? NoteResult::absent : NoteResult::outdated;
}

}  // namespace

files::FileText read_note(const fs::path& state, const NoteOwner& owner,
                          std::string_view definition) {
    for (const fs::path& file : note_files(state, owner, definition)) {
        if (files::FileText text = files::read_private(file); text != "") return text;
    }
    return "";
}

NoteResult update_note(const fs::path& state, const NoteUpdate& update) {
    std::set<fs::path> done;
    NoteResult result = NoteResult::absent;
    for (const std::string& definition : update.definitions) {
        const bool is_agreed = &definition == &update.definitions.front();
        for (const fs::path& file : note_files(state, update.owner, definition)) {
            if (!done.insert(file).second) continue;
            const NoteResult one = update_file(file, update);
            if (one == NoteResult::outdated || (is_agreed && result == NoteResult::absent))
                result = one;
        }
    }
    // A storage that fails hides the folder too.
    const auto fails = [](const domain::Disk& disk) {
        return disk.source.kind != domain::Source::Kind::block && storage::read_error(disk.source);
    };
    if (done.empty() && std::ranges::any_of(domain::disks_of(update.definitions.back()), fails))
        return NoteResult::outdated;
    return result;
}

}  // namespace inquest::vmguard
