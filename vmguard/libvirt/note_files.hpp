// The files of the notes beside a VM's disks (vmguard/rules/disk_note.hpp). A VM without a shared
// disk file has its note in the guard's `shared` folder. Every call may wait for the storage.
#pragma once

#include "heartbeat/base/files/own_file.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <filesystem>

namespace inquest::vmguard {

/// `state`: the guard's own folder. The text is empty if the VM has no note. Pre: the start
/// has a `note_owner`.
files::FileText read_note(const std::filesystem::path& state, const ActionRequest& start);

NoteResult update_note(const std::filesystem::path& state, const NoteUpdate& update);

}  // namespace inquest::vmguard
