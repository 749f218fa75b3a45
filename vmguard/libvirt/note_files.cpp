#include "vmguard/libvirt/note_files.hpp"

#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/storage/as_owner.hpp"
#include "vmguard/storage/disk_read.hpp"
#include "vmguard/storage/presence.hpp"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>

namespace inquest::vmguard {
namespace {

namespace fs = std::filesystem;

/// Runs `work` as the folder's owner where NFS squashes root.
template <typename Work>
auto with_access(const fs::path& folder, const Work& work) {
    const auto is_denied = [](const fs::path& path) {
        return ::access(path.c_str(), W_OK | X_OK) != 0 && errno == EACCES;
    };
    std::optional<storage::AsOwnerOf> owner;
    if (is_denied(folder) || is_denied(folder.parent_path())) owner.emplace(folder);
    return work();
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

files::FileText read_note(const fs::path& state, const ActionRequest& start) {
    const std::string name = note_name(start.note_owner.value());
    fs::path folder = beside_a_disk(start.definition);
    // The VM's own disks do not depend on the guard's folder, so that gets a time limit.
    if (folder.empty()) {
        folder = state / "shared";
        const storage::Presence found =
            storage::presence_of(folder / name, storage::start_patience);
        if (found == storage::Presence::silent && !start.has_seen_last_run)
            return tl::unexpected(folder.string() +
                                  " does not answer, and may tell of a snapshot: repair or "
                                  "unmount it");
        if (found != storage::Presence::there) return "";
    }
    return with_access(folder, [&] { return files::read_private(folder / name); });
}

NoteResult update_note(const fs::path& state, const NoteUpdate& update) {
    std::set<fs::path> done;
    NoteResult result = NoteResult::absent;
    for (const std::string& definition : update.definitions) {
        fs::path folder = beside_a_disk(definition);
        if (folder.empty()) folder = folder_of_copies(state, definition);
        if (folder.empty() || !done.insert(folder).second) continue;
        const NoteResult one = with_access(
            folder, [&] { return update_file(folder / note_name(update.owner), update); });
        if (one == NoteResult::outdated || &definition == &update.definitions.front()) result = one;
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
