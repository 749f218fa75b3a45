// The files of the notes beside a VM's disks (vmguard/rules/disk_note.hpp). They lie where the
// copies of firmware state do. Every call may wait for the storage.
#pragma once

#include "heartbeat/files/own_file.hpp"
#include "vmguard/rules/disk_note.hpp"

#include <filesystem>
#include <string_view>

namespace inquest::vmguard {

/// `state`: the guard's own folder. The text is empty if the VM has no note.
files::FileText read_note(const std::filesystem::path& state, const NoteOwner& owner,
                          std::string_view definition);

NoteResult update_note(const std::filesystem::path& state, const NoteUpdate& update);

}  // namespace inquest::vmguard
