// The notes beside the disks of simulated VMs, as vmguard/libvirt/note_files.cpp keeps them.
#include "tests/sim/world/hypervisor.hpp"

namespace inquest::sim {

using vmguard::NoteResult;

std::string Hypervisor::read_note(const vmguard::ActionRequest& start) const {
    const std::string folder = note_folder(images_of(start.definition));
    if (!start.note_owner || folder.empty() || !reaches(folder)) return "";
    const auto note = notes->find(folder + note_name(*start.note_owner));
    return note == notes->end() ? "" : note->second;
}

std::optional<NoteResult> Hypervisor::update_note(const vmguard::NoteUpdate& update,
                                                  Moment now) const {
    NoteResult result = NoteResult::absent;
    for (const std::string& definition : update.definitions) {
        const std::string folder = note_folder(images_of(definition));
        if (folder.empty()) continue;
        if (disks_stall({folder}, now)) return std::nullopt;
        if (!has_disks({folder}, now)) {
            if (&definition == &update.definitions.back()) result = NoteResult::outdated;
            continue;
        }
        std::string& note = (*notes)[folder + note_name(update.owner)];
        if (!update.has_run && binds(note, update.owner)) continue;
        note = update.text;
        if (!note.empty() && &definition == &update.definitions.front())
            result = NoteResult::written;
    }
    return result;
}

}  // namespace inquest::sim
